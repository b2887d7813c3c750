/**
 * One of the two deployments: finds its primaries, scans them, and pipelines the reads of each key
 * to the node that has it.
 *
 * (1) One pipeline is in flight at a time. Its length adapts so that its replies have about
 *     `pipelineBytes`, and the next one waits for the rate limits.
 * (2) A lost connection throws. A scan cannot continue on another server.
 */
import { keySlot } from '../../base/crc16.ts';
import { Info } from '../../replies/info.ts';
import { bytesOf, errorOf, listOf, type Reply, redirectionOf } from '../../replies/reply.ts';
import { isPrimary, readNodes } from '../client/cluster-node.ts';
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

export class Side {
  readonly target: Target;
  readonly #options: SideOptions;
  readonly #clients = new Map<string, Client>();
  /** For each node, its replies to the commands that it lacks. They are not sent again. */
  readonly #lacking = new Map<string, Map<string, Reply>>();
  #layout: Layout = { addresses: [], owners: [] };
  #database = 0;
  #hasDatabase = true;
  #wasRedirected = false;
  #readyMs = 0;

  constructor(target: Target, options: SideOptions) {
    this.target = target;
    this.#options = options;
  }

  async open(): Promise<void> {
    this.#layout = await this.#findLayout();
  }

  close(): void {
    for (const { connection } of this.#clients.values()) connection.close();
    this.#clients.clear();
  }

  /** Returns the INFO of each node that is read. */
  async infos(): Promise<Info[]> {
    const infos: Info[] = [];
    for (const address of this.#layout.addresses) infos.push(await this.#info(address));
    return infos;
  }

  /** True if slots or primaries have changed since `open`, so that a scan may have missed keys. */
  async hasMoved(): Promise<boolean> {
    await this.select(0);
    return (
      this.#wasRedirected ||
      JSON.stringify(await this.#findLayout()) !== JSON.stringify(this.#layout)
    );
  }

  /** A database that this side does not have counts as empty. */
  async select(database: number): Promise<void> {
    const [address] = this.#layout.addresses;
    const [reply] = database === 0 ? [] : await this.#send(address, [['SELECT', String(database)]]);
    this.#hasDatabase = !/out of range|cluster mode/.test(errorOf(reply) ?? '');
    this.#database = this.#hasDatabase ? database : 0;
    this.close();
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

  /** Advances each job by one step; see (1). */
  async #step(address: string, jobs: readonly Job<unknown>[]): Promise<void> {
    const commandsOf = ({ state }: Job<unknown>) => (state.done ? [] : state.value);
    const lengthMax = Math.ceil((this.#options.commandsPerSecond * burstMs) / 1000);
    for (let at = 0, length = pipelineKeysFirst; at < jobs.length; ) {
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
      this.#wasRedirected = true;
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
      const client = this.#clients.get(address) ?? (await this.#connect(address));
      const replies = await client.ask(commands);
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

  async #connect(address: string): Promise<Client> {
    const client = await Client.open(
      address,
      { ...this.target.login, role: address === this.target.address ? 'unknown' : 'server' },
      silenceMsMax,
    );
    this.#clients.set(address, client);
    const select = this.#database === 0 ? [] : [['SELECT', String(this.#database)]];
    // NO-TOUCH keeps the reads from changing what is evicted. Not every server has it.
    const [, ...replies] = await client.ask([
      ['CLIENT', 'NO-TOUCH', 'ON'],
      ...select,
      ...(this.#options.isSingleNode ? [['READONLY']] : []),
    ]);
    const error = replies
      .map(errorOf)
      .find((text) => text !== undefined && !text.includes('cluster support disabled'));
    if (error !== undefined) throw new Error(error);
    return client;
  }

  async #require(address: string, command: Words): Promise<Reply> {
    const [reply] = await this.#send(address, [command]);
    const error = errorOf(reply);
    if (error !== undefined) throw new Error(`${command[0]} failed on ${address}: ${error}`);
    return reply;
  }

  async #info(address: string): Promise<Info> {
    return new Info(bytesOf(await this.#require(address, ['INFO'])));
  }

  async #findLayout(): Promise<Layout> {
    const { address } = this.target;
    const { isSingleNode, sentinelName } = this.#options;
    const info = await this.#info(address);
    if (info.text('sentinel_masters') !== '') {
      const all = [...info.rows('master').values()];
      const row = all.find((one) =>
        sentinelName === undefined ? all.length === 1 : one.get('name') === sentinelName,
      );
      if (row !== undefined) return { addresses: [row.get('address') ?? ''], owners: [] };
      const names = all.map((one) => one.get('name')).join(', ') || 'none';
      throw new Error(`Choose a primary with --sentinel. ${address} monitors: ${names}`);
    }
    if (isSingleNode || info.text('cluster_enabled') !== '1')
      return { addresses: [address], owners: [] };
    const nodes = readNodes(bytesOf(await this.#require(address, ['CLUSTER', 'NODES']))) ?? [];
    const owners: string[] = [];
    for (const { host, port, slots } of nodes.filter(isPrimary)) {
      const owner = host === '' ? address : `${host}:${port}`;
      for (const [first, last] of slots.ranges()) {
        for (let slot = first; slot <= last; slot++) owners[slot] = owner;
      }
    }
    if (owners.length === 0) throw new Error(`The cluster of ${address} has no slots.`);
    return { addresses: [...new Set(Object.values(owners))], owners };
  }
}
