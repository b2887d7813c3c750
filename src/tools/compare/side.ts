/**
 * One of the two deployments: finds its primaries, scans them, and pipelines the reads of each key
 * to the node that has it.
 *
 * (1) One pipeline is in flight at a time. Its length adapts so that its replies have about
 *     `pipelineBytes`, and the next one waits for the rate limits.
 * (2) A scan can continue on a new connection, but only in the same server process.
 */

import { keySlot } from '../../common/base/crc16.ts';
import { Info } from '../../common/replies/info.ts';
import { bytesOf, errorOf, listOf, type Reply, redirectionOf } from '../../common/replies/reply.ts';
import { addressFrom, addressText } from '../client/address.ts';
import { readNodes } from '../client/cluster-node.ts';
import { Deployment, type Primary } from '../client/deployment.ts';
import { Pool } from '../client/pool.ts';
import { Client, type Words } from '../inspection/client.ts';
import type { Target } from '../inspection/command-line.ts';
import { isUnknownCommand, type Steps, sizeOf } from './steps.ts';

export interface SideOptions {
  readonly commandsPerSecond: number;
  readonly bytesPerSecond: number;
  /** Read only the addressed node's own data, even in a cluster or a Raft group. */
  readonly isSingleNode: boolean;
  readonly sentinelName: string | undefined;
}

interface Layout {
  readonly addresses: readonly string[];
  /** The address for each slot. Empty outside a cluster. */
  readonly owners: readonly string[];
  /** The primaries' epochs, which also show a slot that has moved away and back. */
  readonly epochs?: readonly number[];
  /** True if a slot is being migrated, or a primary disagrees about its slots. */
  readonly isMoving?: boolean;
}

interface Job<Result> {
  readonly address: string;
  readonly steps: Steps<Result>;
  state: IteratorResult<readonly Words[], Result>;
}

const silenceMsMax = 30_000;
const scanKeys = 500;
const pipelineBytes = 4 * 2 ** 20;
const pipelineKeysFirst = 8;
const pipelineGrowth = 8;
const redirectionsMax = 5;
/** Unused time is credited up to this much, because timers are not precise. */
const burstMs = 50;

export const pause = (ms: number): Promise<void> => new Promise((done) => setTimeout(done, ms));

/** Waits for both sides even if one fails, so that neither connects again after `close`. */
export async function onBoth<Result>(
  sides: readonly Side[],
  use: (side: Side, index: number) => Promise<Result>,
): Promise<Result[]> {
  const results = sides.map(use);
  await Promise.allSettled(results);
  return Promise.all(results);
}

export class Side {
  readonly target: Target;
  isRaft = false;
  /** The servers on which the reads change what is evicted first. */
  readonly touched = new Set<string>();
  readonly #options: SideOptions;
  readonly #clients = new Pool<Client>();
  /** The process at each address since the last `select`; see (2). */
  readonly #runIds = new Map<string, string>();
  /** For each node, its replies to the commands that it lacks. They are not sent again. */
  readonly #lacking = new Map<string, Map<string, Reply>>();
  #layout: Layout = { addresses: [], owners: [] };
  #database = 0;
  #hasDatabase = true;
  #hasMoved = false;
  #readyMs = 0;

  constructor(target: Target, options: SideOptions) {
    this.target = target;
    this.#options = options;
  }

  async open(): Promise<void> {
    this.#layout = await this.#findLayout();
    this.#hasMoved ||= this.#layout.isMoving === true;
    this.isRaft = (await this.infos()).some((info) => info.text('raft_enabled') === '1');
  }

  /** The servers that are read. */
  get addresses(): readonly string[] {
    return this.#layout.addresses;
  }

  close(): void {
    this.#clients.close();
    this.#runIds.clear();
  }

  /** Returns the INFO of each node that is read. */
  async infos(...sections: Words): Promise<Info[]> {
    const infos: Info[] = [];
    for (const address of this.#layout.addresses) infos.push(await this.#info(address, sections));
    return infos;
  }

  /** True if slots or primaries have changed since `open`, so that a scan may have missed keys. */
  async hasMoved(): Promise<boolean> {
    await this.select(0);
    return (
      this.#hasMoved || JSON.stringify(await this.#findLayout()) !== JSON.stringify(this.#layout)
    );
  }

  /** Returns false if this side does not have the database, which then counts as empty. */
  async select(database: number): Promise<boolean> {
    const [address] = this.#layout.addresses;
    const [reply] = database === 0 ? [] : await this.#send(address, [['SELECT', String(database)]]);
    this.#hasDatabase = !/out of range|cluster mode/.test(errorOf(reply) ?? '');
    this.#database = this.#hasDatabase ? database : 0;
    this.close();
    return this.#hasDatabase;
  }

  async *scan(pattern: string): AsyncGenerator<string[]> {
    for (const address of this.#hasDatabase ? this.#layout.addresses : []) {
      let cursor = '0';
      do {
        const command = ['SCAN', cursor, 'MATCH', pattern, 'COUNT', String(scanKeys)];
        const [next, keys] = listOf(await this.#require(address, command));
        cursor = bytesOf(next);
        yield listOf(keys).map(bytesOf);
      } while (cursor !== '0');
    }
  }

  /** Runs `read` for each key. If the database does not exist, each result is `otherwise`. */
  async read<Result>(
    keys: readonly string[],
    read: (key: string) => Steps<Result>,
    otherwise: Result,
  ): Promise<Result[]> {
    if (!this.#hasDatabase) return keys.map(() => otherwise);
    const { addresses, owners } = this.#layout;
    const jobs = keys.map((key): Job<Result> => {
      const slot = owners.length === 0 ? 0 : keySlot(Buffer.from(key, 'latin1'), 0, key.length);
      const steps = read(key);
      return { address: owners[slot] ?? addresses[0], steps, state: steps.next() };
    });
    for (const address of new Set(jobs.map((job) => job.address))) {
      let open = jobs.filter((job) => job.address === address);
      while (open.length > 0) {
        await this.#step(address, open);
        open = open.filter(({ state }) => !state.done);
      }
    }
    return jobs.map(({ state }) => state.value as Result);
  }

  async readEachNode<Result>(read: () => Steps<Result>): Promise<Result[]> {
    const results: Result[] = [];
    for (const address of this.addresses) {
      const steps = read();
      let state = steps.next();
      while (!state.done) state = steps.next(await this.#sendKnown(address, state.value));
      results.push(state.value);
    }
    return results;
  }

  /** Advances each job by one step; see (1). */
  async #step(address: string, jobs: readonly Job<unknown>[]): Promise<void> {
    const commandsOf = ({ state }: Job<unknown>) => (state.done ? [] : state.value);
    const lengthMax = Math.ceil((this.#options.commandsPerSecond * burstMs) / 1000);
    for (let at = 0, length = pipelineKeysFirst; at < jobs.length;) {
      const some = jobs.slice(at, at + Math.min(length, lengthMax));
      const commands = some.flatMap(commandsOf);
      const replies = await this.#sendKnown(address, commands);
      for (const [i, reply] of replies.entries()) {
        if (errorOf(reply) !== undefined) replies[i] = await this.#follow(reply, commands[i]);
      }
      let taken = 0;
      for (const job of some) {
        const count = commandsOf(job).length;
        job.state = job.steps.next(replies.slice(taken, taken + count));
        taken += count;
      }
      at += some.length;
      length = Math.ceil(some.length * Math.min(pipelineGrowth, pipelineBytes / sizeOf(replies)));
    }
  }

  async #follow(first: Reply, command: Words): Promise<Reply> {
    let reply = first;
    for (let i = 0; i < redirectionsMax && !this.#options.isSingleNode; i++) {
      const to = redirectionOf(reply);
      if (to === undefined) break;
      this.#hasMoved = true;
      reply = (await this.#send(to.node, [...to.before, command]))[to.before.length];
    }
    return reply;
  }

  async #sendKnown(address: string, commands: readonly Words[]): Promise<Reply[]> {
    const lacking = this.#lacking.get(address) ?? new Map<string, Reply>();
    this.#lacking.set(address, lacking);
    const received = await this.#send(
      address,
      commands.filter(([name]) => !lacking.has(name)),
    );
    let at = 0;
    const replies = commands.map(([name]) => lacking.get(name) ?? received[at++]);
    return replies.map((reply, i) => {
      if (!isUnknownCommand(reply)) return reply;
      const [name] = commands[i];
      // The server's own text quotes the arguments, which can be parts of a value.
      const error = { error: `ERR unknown command '${name}'` };
      lacking.set(name, error);
      return error;
    });
  }

  async #send(address: string, commands: readonly Words[]): Promise<Reply[]> {
    const waitMs = this.#readyMs - performance.now();
    if (waitMs > 0) await pause(waitMs);
    const startMs = Math.max(this.#readyMs, performance.now() - burstMs);
    try {
      const open = () => this.#connectForReads(address);
      const replies = await this.#clients.use(address, open, (client) => client.ask(commands));
      const { bytesPerSecond, commandsPerSecond } = this.#options;
      const seconds = Math.max(
        commands.length / commandsPerSecond,
        sizeOf(replies) / bytesPerSecond,
      );
      this.#readyMs = startMs + 1000 * seconds;
      return replies;
    } catch (error) {
      throw error instanceof Error ? new Error(`Cannot read ${address}: ${error.message}`) : error;
    }
  }

  /** Opens a connection that the caller must close. */
  async connect(address: string, first: readonly Words[] = []): Promise<Client> {
    const role = address === this.target.address ? 'unknown' : 'server';
    const client = await Client.open(address, { ...this.target.login, role }, silenceMsMax);
    const replies = await client.ask([
      ...first,
      ...(this.#options.isSingleNode ? [['READONLY']] : []),
    ]);
    const error = replies
      .map(errorOf)
      .find((text) => text !== undefined && !text.includes('cluster support disabled'));
    if (error === undefined) return client;
    client.connection.close();
    throw new Error(error);
  }

  async #connectForReads(address: string): Promise<Client> {
    const select = this.#database === 0 ? [] : [['SELECT', String(this.#database)]];
    const client = await this.connect(address, select);
    const [noTouch, reply] = await client.ask([['CLIENT', 'NO-TOUCH', 'ON'], ['INFO']]);
    const info = new Info(bytesOf(reply));
    if (this.#options.isSingleNode && info.text('raft_enabled') === '1') {
      const error = errorOf((await client.ask([['RAFT', 'STALEREADS']]))[0]);
      if (error !== undefined) {
        client.connection.close();
        throw new Error(error);
      }
    }
    if (errorOf(noTouch) && /lru|lfu/.test(info.text('maxmemory_policy')))
      this.touched.add(address);
    const runId = info.text('run_id');
    this.#hasMoved ||= runId !== (this.#runIds.get(address) ?? runId);
    this.#runIds.set(address, runId);
    return client;
  }

  async #require(address: string, command: Words): Promise<Reply> {
    const [reply] = await this.#send(address, [command]);
    const error = errorOf(reply);
    if (error !== undefined) throw new Error(`${command[0]} failed on ${address}: ${error}`);
    return reply;
  }

  async #info(address: string, sections: Words = []): Promise<Info> {
    return new Info(bytesOf(await this.#require(address, ['INFO', ...sections])));
  }

  async #findLayout(): Promise<Layout> {
    const { address, login } = this.target;
    const { isSingleNode, sentinelName } = this.#options;
    const isSentinel = (await this.#info(address)).text('sentinel_masters') !== '';
    if (isSingleNode) return { addresses: [address], owners: [] };
    const group = isSentinel ? sentinelName : undefined;
    const deployment = await Deployment.open(
      [addressFrom(address)],
      { ...login, isOptional: true },
      group,
    );
    const primaries = await deployment.confirmedPrimaries().finally(() => deployment.close());
    if (deployment.kind === 'cluster') return this.#clusterLayout(primaries);
    return { addresses: primaries.map(addressText), owners: [] };
  }

  async #clusterLayout(primaries: readonly Primary[]): Promise<Layout> {
    const owners: string[] = [];
    for (const primary of primaries) {
      for (const slot of primary.slots ?? []) owners[slot] = addressText(primary);
    }
    const addresses = [...new Set(Object.values(owners))];
    const epochs: number[] = [];
    let isMoving = false;
    for (const address of addresses) {
      // Only the node itself lists its migrations.
      const nodes = readNodes(bytesOf(await this.#require(address, ['CLUSTER', 'NODES'])));
      const own = nodes?.find(({ flags }) => flags.includes('myself'));
      if (own === undefined) continue;
      epochs.push(own.epoch);
      isMoving ||=
        own.migrating.size + own.importing.size > 0 ||
        owners.some((owner, slot) => own.slots.has(slot) !== (owner === address));
    }
    return { addresses, owners, epochs, isMoving };
  }
}
