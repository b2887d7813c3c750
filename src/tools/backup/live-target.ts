/**
 * The running server or cluster that `restore --into` writes to.
 *
 * (1) A request is repeated if the target refuses it only for the moment, as a cluster does while
 *     it forms. Such a refusal means that nothing of the request has run.
 */

import { setTimeout as delay } from 'node:timers/promises';
import { slotCount } from '../../common/base/crc16.ts';
import type { Reply } from '../../common/resp/reply.ts';
import { backLengthOf } from '../../database/persistence/back-length.ts';
import { type RdbVersion, rdbVersions } from '../../database/persistence/rdb/types.ts';
import type { BackLengthForm } from '../../storage/structures/listpack-boundary.ts';
import { replyText } from '../cli/format.ts';
import { addressText } from '../client/address.ts';
import type { Primary } from '../client/deployment.ts';
import { errorOf, infoOf, NodeClient, numberOf, textsOf } from '../client/node-client.ts';
import { refusal } from '../client/refusal.ts';
import { openDeployment } from './context.ts';
import { slotOf } from './key-selection.ts';
import type { Options } from './options.ts';
import type { Definition, Entry, TargetLimits } from './staging-server.ts';

interface Node extends Primary {
  readonly link: NodeClient;
  /** Set once an outage has lasted too long, so that later requests fail without waiting. */
  isDown?: boolean;
}

type Request = readonly (string | number)[];

const defaultDatabases = 16;
const retryMs = 100;
/** The time for which a node may refuse requests before the restore fails; see (1). */
const outageMsMax = 60_000;

export type LiveKey = Pick<Entry, 'payload' | 'expiryMs'>;

/** Live keys are read in pipelined batches of about this size. */
const readBytes = 8 * 1024 * 1024;
const readsMax = 256;

export class LiveTarget implements TargetLimits {
  databases = defaultDatabases;
  rdbVersion: RdbVersion = rdbVersions.redis72;
  backLength: BackLengthForm = 'long';
  readonly #nodes: Node[] = [];
  /** The node that owns each slot, indexed by slot. */
  readonly #owners: Node[] = [];
  #database = 0;
  #readsAtOnce = 4;

  static async open(options: Options): Promise<LiveTarget> {
    const deployment = await openDeployment([options.into], options);
    const target = new LiveTarget();
    try {
      for (const primary of await deployment.confirmedPrimaries()) {
        const link = await NodeClient.open(primary, deployment.login);
        if (typeof link === 'string') throw refusal(link);
        target.#nodes.push({ ...primary, link });
      }
      await target.#inspect();
      return target;
    } catch (error) {
      target.close();
      throw error;
    } finally {
      deployment.close();
    }
  }

  async #inspect(): Promise<void> {
    for (const node of this.#nodes) {
      const slots = node.slots ?? Array.from({ length: slotCount }, (_, slot) => slot);
      for (const slot of slots) this.#owners[slot] = node;
      const info = infoOf(await ask(node, 'INFO'));
      if (info.text('role') !== 'master') {
        throw refusal(`${addressText(node)} is a replica. Nothing was restored.`);
      }
      const version = info.text('redis_version');
      if (version.startsWith('7.0.')) this.rdbVersion = rdbVersions.redis70;
      const valkey = info.text('valkey_version');
      if (info.text('starling_version') === '') {
        this.backLength = backLengthOf(valkey === '' ? 'redis' : 'valkey', valkey || version);
      }
      // This request can fail, because CONFIG may be denied or renamed on the target.
      const [, databases] = textsOf(await node.link.ask('CONFIG', 'GET', 'databases'));
      this.databases = Math.max(this.databases, Number(databases) || 0);
    }
    if (this.#owners.filter(() => true).length < slotCount) {
      throw refusal('Not all slots of the cluster are served. Nothing was restored.');
    }
  }

  async requireEmpty(): Promise<void> {
    for (const node of this.#nodes) {
      if (infoOf(await ask(node, 'INFO', 'keyspace')).keyCount === 0) continue;
      const hint = 'Use --only or --match to restore keys into a server that has data.';
      throw refusal(`${addressText(node)} is not empty. Nothing was restored. ${hint}`);
    }
  }

  async select(database: number): Promise<void> {
    if (database === this.#database) return;
    for (const node of this.#nodes) await ask(node, 'SELECT', database);
    this.#database = database;
  }

  async loadLibraries(codes: readonly string[]): Promise<void> {
    for (const node of this.#nodes) {
      for (const code of codes) await ask(node, 'FUNCTION', 'LOAD', 'REPLACE', code);
    }
  }

  /**
   * Recreates a search index, and returns the error if that fails. In a cluster, the command is
   * sent to only one node, which passes the index definition on to the other nodes.
   */
  async define({ database, words }: Definition): Promise<string | undefined> {
    await this.select(database);
    return errorOf(await replyTo(this.#owners[0], words));
  }

  /** Yields each key's DUMP payload and expiry time, or undefined if the key does not exist. */
  async *readEach(keys: readonly string[]): AsyncGenerator<LiveKey | undefined, undefined> {
    for (let at = 0; at < keys.length;) {
      const some = keys.slice(at, at + this.#readsAtOnce);
      const found = await Promise.all(some.map((key) => this.#read(key)));
      const largestBytes = Math.max(1, ...found.map((one) => one?.payload.length ?? 0));
      this.#readsAtOnce = Math.min(
        readsMax,
        2 * this.#readsAtOnce,
        Math.ceil(readBytes / largestBytes),
      );
      at += some.length;
      yield* found;
    }
  }

  async #read(key: string): Promise<LiveKey | undefined> {
    const node = this.#owners[slotOf(key)];
    const [value, expiry] = await Promise.all([
      ask(node, 'DUMP', key),
      ask(node, 'PEXPIRETIME', key),
    ]);
    const payload = replyText(value);
    return payload === undefined ? undefined : { payload, expiryMs: Math.max(0, numberOf(expiry)) };
  }

  /** Writes the entries and returns the error for each that failed. */
  async write(entries: readonly Entry[], replaces: boolean): Promise<ReadonlyMap<Entry, string>> {
    const errors = new Map<Entry, string>();
    const owners = entries.map(({ key }) => this.#owners[slotOf(key)]);
    const writeTo = async (node: Node): Promise<void> => {
      const own = entries.filter((_, i) => owners[i] === node);
      const requests = own.map((entry) => requestsFor(entry, replaces));
      for (const [i, replies] of (await repliesTo(node, requests)).entries()) {
        const error = firstError(replies);
        if (error !== undefined) errors.set(own[i], error);
      }
    };
    await Promise.all(this.#nodes.map(writeTo));
    return errors;
  }

  /** Sets the NO-EVICT mark of a key. Returns the error of a server that does not support it. */
  async bless(key: string): Promise<string | undefined> {
    return errorOf(await replyTo(this.#owners[slotOf(key)], ['BLESS', 'SET', key, 'NO-EVICT']));
  }

  close(): void {
    for (const { link } of this.#nodes) link.close();
  }
}

/**
 * Returns the commands that restore one key. They use absolute expiry times, so the time spent
 * copying does not extend the TTLs.
 */
function requestsFor(
  { expiryMs, fieldExpiries, isSet, key, payload }: Entry,
  replaces: boolean,
): Request[] {
  const restore = ['RESTORE', key, expiryMs, payload, 'ABSTTL', ...(replaces ? ['REPLACE'] : [])];
  if (fieldExpiries.size === 0) return [restore];
  const expiries = [...fieldExpiries].map(([field, atMs]) => [
    isSet ? 'SPEXPIREAT' : 'HPEXPIREAT',
    key,
    atMs,
    isSet ? 'MEMBERS' : 'FIELDS',
    1,
    field,
  ]);
  // Use a transaction. Otherwise a server that does not support field TTLs would accept the RESTORE
  // and keep the fields forever.
  return [['MULTI'], restore, ...expiries, ['EXEC']];
}

function firstError(replies: readonly Reply[]): string | undefined {
  for (const reply of replies) {
    const error = reply.is === 'array' ? firstError(reply.items) : errorOf(reply);
    if (error !== undefined) return error;
  }
  return undefined;
}

/** Returns the replies to each unit: a single request or a transaction. See (1). */
async function repliesTo(node: Node, units: readonly (readonly Request[])[]): Promise<Reply[][]> {
  const results: Reply[][] = [];
  let pending = [...units.keys()];
  for (let waitedMs = 0; ; waitedMs += retryMs) {
    const replies = await node.link.askAll(pending.flatMap((i) => units[i]));
    let at = 0;
    for (const i of pending) {
      results[i] = replies.slice(at, at + units[i].length);
      at += units[i].length;
    }
    pending = pending.filter((i) => isTemporary(firstError(results[i])));
    if (pending.length === 0) return results;
    node.isDown ||= waitedMs >= outageMsMax;
    if (node.isDown) return results;
    await delay(retryMs);
  }
}

function isTemporary(error = ''): boolean {
  return /^(CLUSTERDOWN|TRYAGAIN|LOADING) /.test(error);
}

async function replyTo(node: Node, request: Request): Promise<Reply> {
  const [[reply]] = await repliesTo(node, [[request]]);
  return reply;
}

async function ask(node: Node, ...words: Request): Promise<Reply> {
  const reply = await replyTo(node, words);
  const error = errorOf(reply);
  if (error !== undefined) throw refusal(`${words[0]} failed on ${addressText(node)}: ${error}`);
  return reply;
}
