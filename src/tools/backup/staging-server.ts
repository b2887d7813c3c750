/**
 * A private server in this process that loads a restored backup. The restore reads keys from this
 * server and copies them into the live server.
 *
 * (1) Nothing expires on this server, so the data stays as it was at the recovery point.
 * (2) Hash field TTLs are removed from the DUMP payload and returned separately, because Redis and
 *     Valkey serialize them differently and refuse each other's format.
 */
import { randomBytes } from 'node:crypto';
import { latin1, latin1Bytes } from '../../common/base/bytes.ts';
import type { Reply } from '../../common/resp/reply.ts';
import { PayloadWriter } from '../../database/persistence/rdb/payload.ts';
import { type RdbVersion, valueTypes } from '../../database/persistence/rdb/types.ts';
import type { BackLengthForm } from '../../storage/structures/listpack-boundary.ts';
import { expiryOf, isNoEvict } from '../../storage/values/value.ts';
import { replyText } from '../cli/format.ts';
import { errorOf, NodeClient, numberOf, textsOf } from '../client/node-client.ts';
import { refusal } from '../client/refusal.ts';
import type { Context, LocalServer } from './context.ts';

/** A key with its value, ready for RESTORE. */
export interface Entry {
  readonly key: string;
  readonly payload: string;
  /** In Unix milliseconds; 0 without a TTL. */
  readonly expiryMs: number;
  /** The expiry times of hash fields; see (2). */
  readonly fieldExpiries: ReadonlyMap<string, number>;
  /** `fieldExpiries` holds the members of a set. */
  readonly isSet: boolean;
  /** The mark of BLESS, which is not part of the payload. */
  readonly isNoEvict: boolean;
}

export interface Definition {
  readonly database: number;
  readonly words: readonly string[];
}

/**
 * Maps an expiry time in the backup to the expiry time to restore. Returns 0 for no TTL, or
 * undefined to drop the key or field.
 */
export type ExpiryRule = (expiryMs: number) => number | undefined;

/** The number of databases and the RDB version that the live server supports. */
export interface TargetLimits {
  readonly databases: number;
  readonly rdbVersion: RdbVersion;
  readonly backLength: BackLengthForm;
}

const keysPerScan = 1000;
const fieldsPerCommand = 1000;
const noFields: ReadonlyMap<string, number> = new Map();
/**
 * Types for which DEBUG DIGEST-VALUE covers the whole value. Streams are not among them, because a
 * stream's digest leaves out its consumer groups.
 */
const digestedTypes = new Set(['string', 'list', 'set', 'zset', 'hash']);

export class StagingServer {
  /** The commands that recreate data other than keys, such as search indexes. */
  readonly definitions: readonly Definition[];
  readonly #local: LocalServer;
  readonly #link: NodeClient;
  readonly #writer: PayloadWriter;
  #database = 0;

  private constructor(
    local: LocalServer,
    link: NodeClient,
    { backLength, rdbVersion }: TargetLimits,
  ) {
    this.#local = local;
    this.#link = link;
    const { keyspace } = local.server.engine;
    this.#writer = new PayloadWriter(keyspace, rdbVersion, backLength);
    this.definitions = definitionsOf(keyspace.auxiliary.commands());
    // Nothing queries this server, so it need not build the indexes.
    keyspace.auxiliary.clear();
  }

  /** `directory` is the parent of the append-only directory to load. */
  static async start(
    { startServer }: Context,
    directory: string,
    limits: TargetLimits,
  ): Promise<StagingServer> {
    const password = randomBytes(20).toString('hex');
    const local = await startServer({
      directives: {
        dir: directory,
        appendonly: 'yes',
        appendfsync: 'no',
        'auto-aof-rewrite-percentage': '0',
        // One extra database holds values from the live server while they are compared.
        databases: String(limits.databases + 1),
        'enable-debug-command': 'yes',
        requirepass: password,
      },
      listens: true,
      prepare: ({ loading }) => {
        loading.expiryMode = 'off';
      },
    });
    const link = await NodeClient.open(
      { host: '127.0.0.1', port: local.port },
      { user: undefined, password },
    );
    if (typeof link !== 'string') return new StagingServer(local, link, limits);
    await local.close();
    throw refusal(link);
  }

  /** The number of keys in each database that has any. */
  get keyCounts(): ReadonlyMap<number, number> {
    const { databases } = this.#local.server.engine.keyspace;
    return new Map(databases.flatMap(({ size }, index) => (size > 0 ? [[index, size]] : [])));
  }

  async select(database: number): Promise<void> {
    await this.#ask('SELECT', database);
    this.#database = database;
  }

  /** The keys of the selected database, in pages. */
  async *scan(): AsyncGenerator<readonly string[]> {
    let cursor = '0';
    do {
      const page = await this.#ask('SCAN', cursor, 'COUNT', keysPerScan);
      const [next, keys] = page.is === 'array' ? page.items : [];
      cursor = replyText(next) ?? '0';
      yield textsOf(keys);
    } while (cursor !== '0');
  }

  has(key: string): boolean {
    return this.#find(key) !== 0;
  }

  /** The key's expiry time in Unix milliseconds; 0 without a TTL. */
  expiryOf(key: string): number {
    return Math.max(0, expiryOf(this.#local.server.engine.keyspace.arena, this.#find(key)));
  }

  /**
   * Reads an existing key. Call this method only once per key, because it removes the key's field
   * TTLs. Returns undefined if `rule` drops the key or all of its fields.
   */
  async read(key: string, rule: ExpiryRule): Promise<Entry | undefined> {
    const storedMs = this.expiryOf(key);
    const expiryMs = storedMs === 0 ? 0 : rule(storedMs);
    if (expiryMs === undefined) return undefined;
    const payload = this.#dump(key);
    const isSet = payload.charCodeAt(0) === valueTypes.setTimed;
    const isMarked = isNoEvict(this.#local.server.engine.keyspace.arena, this.#find(key));
    const entry = { key, payload, expiryMs, isSet, isNoEvict: isMarked, fieldExpiries: noFields };
    if (!isSet && payload.charCodeAt(0) !== valueTypes.hashTimed) return entry;
    const fieldExpiries = await this.#takeFieldExpiries(entry, rule);
    return fieldExpiries && { ...entry, payload: this.#dump(key), fieldExpiries };
  }

  /**
   * Removes the TTLs from a hash's fields or a set's members and returns their expiry times.
   * Returns undefined if `rule` drops all of them.
   */
  async #takeFieldExpiries(
    { isSet, key }: Entry,
    rule: ExpiryRule,
  ): Promise<Map<string, number> | undefined> {
    const expiries = new Map<string, number>();
    const [list, timesOf, persist, remove, keyword] = isSet
      ? ['SMEMBERS', 'SPEXPIRETIME', 'SPERSIST', 'SREM', 'MEMBERS']
      : ['HKEYS', 'HPEXPIRETIME', 'HPERSIST', 'HDEL', 'FIELDS'];
    const fields = textsOf(await this.#ask(list, key));
    const dropped: string[] = [];
    for (const some of slices(fields, fieldsPerCommand)) {
      const times = await this.#ask(timesOf, key, keyword, some.length, ...some);
      for (const [i, time] of (times.is === 'array' ? times.items : []).entries()) {
        const expiryMs = numberOf(time) < 0 ? 0 : rule(numberOf(time));
        if (expiryMs === undefined) dropped.push(some[i]);
        else if (expiryMs > 0) expiries.set(some[i], expiryMs);
      }
      await this.#ask(persist, key, keyword, some.length, ...some);
    }
    // If every field is dropped, leave the hash as it is. Deleting the key could resize the
    // database's hash table and make SCAN return keys twice.
    if (dropped.length === fields.length) return undefined;
    for (const some of slices(dropped, fieldsPerCommand)) await this.#ask(remove, key, ...some);
    return expiries;
  }

  /**
   * Returns true if a key on the live server equals `entry`, which `read` has just returned. `live`
   * holds that key's DUMP payload and expiry time.
   */
  async isSame(entry: Entry, live: Pick<Entry, 'payload' | 'expiryMs'>): Promise<boolean> {
    const { key } = entry;
    if (live.expiryMs !== entry.expiryMs) return false;
    if (live.payload === entry.payload) return entry.fieldExpiries.size === 0;
    await this.#ask('PERSIST', key);
    const digest = await this.#digest(key);
    const database = this.#database;
    await this.select(this.#local.server.engine.keyspace.databases.length - 1);
    try {
      // If this server cannot load the live payload, the live value must differ from the backup's.
      if (errorOf(await this.#link.ask('RESTORE', key, 0, live.payload)) !== undefined)
        return false;
      const copy = await this.read(key, (expiryMs) => expiryMs);
      if (copy === undefined || !isSameMap(copy.fieldExpiries, entry.fieldExpiries)) return false;
      return (
        copy.payload === entry.payload ||
        (digest !== undefined && digest === (await this.#digest(key)))
      );
    } finally {
      await this.#ask('DEL', key);
      await this.select(database);
    }
  }

  async typeOf(key: string): Promise<string> {
    return replyText(await this.#ask('TYPE', key)) ?? '';
  }

  /** The source code of the function libraries. */
  get libraries(): readonly string[] {
    return this.#local.server.scripting.functions.codes;
  }

  async close(): Promise<void> {
    this.#link.close();
    await this.#local.close();
  }

  async #digest(key: string): Promise<string | undefined> {
    if (!digestedTypes.has(await this.typeOf(key))) return undefined;
    return textsOf(await this.#ask('DEBUG', 'DIGEST-VALUE', key))[0];
  }

  #find(key: string): number {
    const { databases } = this.#local.server.engine.keyspace;
    return databases[this.#database].find(latin1Bytes(key), 0, key.length);
  }

  #dump(key: string): string {
    const { databases, values } = this.#local.server.engine.keyspace;
    const ref = this.#find(key);
    // A cluster cannot tell a broken link across slots from a live one, and would refuse the key.
    const store = values.optionalStoreOf(ref);
    if (store?.crossSlotLink?.(ref)) store.dropBrokenLinks?.(ref, databases[this.#database]);
    this.#writer.write(ref);
    return latin1(this.#writer.bytes, 0, this.#writer.length);
  }

  async #ask(...words: readonly (string | number)[]): Promise<Reply> {
    const reply = await this.#link.ask(...words);
    const error = errorOf(reply);
    if (error !== undefined) throw refusal(`Cannot read the restored data: ${words[0]}: ${error}`);
    return reply;
  }
}

function definitionsOf(commands: readonly (readonly string[])[]): Definition[] {
  let database = 0;
  return commands.flatMap((words) => {
    if (words[0] === 'SELECT') database = Number(words[1]);
    // Skip FT._SYNC, because a live cluster assigns its own versions to index definitions.
    return words[0] === 'SELECT' || words[0] === 'FT._SYNC' ? [] : [{ database, words }];
  });
}

function* slices<Item>(items: readonly Item[], size: number): Generator<readonly Item[]> {
  for (let at = 0; at < items.length; at += size) yield items.slice(at, at + size);
}

function isSameMap(one: ReadonlyMap<string, number>, other: ReadonlyMap<string, number>): boolean {
  return one.size === other.size && [...one].every(([field, atMs]) => other.get(field) === atMs);
}
