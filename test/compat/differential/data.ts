/** Reads all data from two servers and finds the first difference. */
import type { Reply } from '../../../src/common/resp/reply.ts';
import { type Command, canonical, text } from './checks.ts';
import type { Difference } from './comparison.ts';
import { isAvoided, knownAs } from './differences.ts';
import { exact } from './scenarios/draws.ts';
import type { Kind, RunningServer } from './servers.ts';
import type { Received, Wire } from './wire.ts';

const databases = 16;
/** In milliseconds. The two servers are queried at different times. */
const timeTolerance = 600_000;

/** For each type, the commands that return a value's entire contents. */
const contents: Readonly<Record<string, (key: string) => readonly Command[]>> = {
  string: (key) => [exact('GET', key)],
  list: (key) => [exact('LRANGE', key, '0', '-1')],
  hash: (key) => [{ words: ['HGETALL', key], check: 'pairs' }],
  set: (key) => [{ words: ['SMEMBERS', key], check: 'unordered' }],
  zset: (key) => [exact('ZRANGE', key, '0', '-1', 'WITHSCORES')],
  stream: (key) => [
    exact('XRANGE', key, '-', '+'),
    { words: ['XINFO', 'STREAM', key, 'FULL'], check: 'aged' },
  ],
};

/** Which keys to inspect: all keys, or only those whose digests differ between the servers. */
export type Extent = 'all' | 'digested';

export async function firstOfData(
  peer: RunningServer,
  own: RunningServer,
  kind: Kind,
  extent: Extent = 'all',
): Promise<Difference | undefined> {
  const wires = await Promise.all([peer.connect(), own.connect()]);
  try {
    return await new Pair(wires[0], wires[1], kind).first(extent);
  } finally {
    for (const wire of wires) wire.close();
  }
}

/** Deletes these keys in all databases. */
export async function deleteEverywhere(
  server: RunningServer,
  keys: readonly string[],
): Promise<void> {
  const wire = await server.connect();
  const indexes = Array.from({ length: databases }, (_, index) => String(index));
  wire.send(
    indexes.flatMap((index) => [
      ['SELECT', index],
      ['DEL', ...keys],
    ]),
  );
  await wire.take(2 * databases);
  wire.close();
}

/** The names of the streams in any database. */
export async function streamKeys(server: RunningServer): Promise<string[]> {
  const wire = await server.connect();
  const names: string[] = [];
  const scan = ['SCAN', '0', 'COUNT', '100000', 'TYPE', 'stream'];
  wire.send(Array.from({ length: databases }, (_, db) => [['SELECT', `${db}`], scan]).flat());
  for (const { reply } of await wire.take(2 * databases)) {
    if ('items' in reply) names.push(...namesIn(reply.items[1]));
  }
  wire.close();
  return names;
}

interface KeyLocation {
  readonly database: string;
  readonly key: string;
}

/** A command and the database to run it in. */
interface Question extends Command {
  readonly database: string;
}

/** Pipelines commands when possible, because round trips are slow on a busy machine. */
class Pair {
  readonly #peer: Wire;
  readonly #own: Wire;
  readonly #kind: Kind;

  constructor(peer: Wire, own: Wire, kind: Kind) {
    this.#peer = peer;
    this.#own = own;
    this.#kind = kind;
  }

  async first(extent: Extent): Promise<Difference | undefined> {
    const indexes = Array.from({ length: databases }, (_, index) => String(index));
    const reported = await this.#both(
      indexes.map((database) => ({ database, ...exact('KEYS', '*') })),
    );
    const [peers, owns] = reported.map((side) => side.map(({ reply }) => namesIn(reply).sort()));
    const at = owns.findIndex((keys, index) => keys.join() !== peers[index].join());
    if (at >= 0) {
      return { words: ['KEYS', String(at)], peer: shown(peers[at]), own: shown(owns[at]) };
    }
    const all = owns.flatMap((keys, index) =>
      keys.map((key): KeyLocation => ({ database: String(index), key })),
    );
    const places = extent === 'all' ? all : await this.#suspicious(all);
    const types = places.map(({ database, key }) => ({ database, ...exact('TYPE', key) }));
    const [, replies] = await this.#both(types);
    const asked = places.flatMap((place, i) => this.#questions(place, replies[i].raw.slice(1, -2)));
    return (
      (await this.#compared(types)) ??
      (await this.#compared(asked)) ??
      (await this.#fieldTimes(asked))
    );
  }

  async #suspicious(places: readonly KeyLocation[]): Promise<KeyLocation[]> {
    const digests = await this.#both(
      places.map(({ database, key }) => ({ database, ...exact('DEBUG', 'DIGEST-VALUE', key) })),
    );
    const [peer, own] = digests.map((side) => side.map(({ raw }) => raw));
    return places.filter((_, i) => peer[i] !== own[i]);
  }

  #questions({ database, key }: KeyLocation, type: string): readonly Question[] {
    const digest = exact('DEBUG', 'DIGEST-VALUE', key);
    // Digests of sorted sets depend on score formatting, and digests of hashes on field TTLs.
    const isSame = !['zset', 'hash'].includes(type) || !isAvoided(digest.words, this.#kind);
    const commands: readonly Command[] = [
      exact('OBJECT', 'ENCODING', key),
      ...(contents[type]?.(key) ?? []),
      ...(isSame ? [digest] : []),
      { words: ['PTTL', key], check: 'near' },
    ];
    return commands.map((command) => ({ database, ...command }));
  }

  /** Compares the field expiry times of these hashes. */
  async #fieldTimes(asked: readonly Question[]): Promise<Difference | undefined> {
    if (!this.#kind.commands.has('hpexpiretime')) return undefined;
    const hashes = asked.filter(({ words }) => words[0] === 'HGETALL');
    const [names] = await this.#both(
      hashes.map(({ database, words }) => ({ database, ...exact('HKEYS', words[1]) })),
    );
    const times = hashes.map(({ database, words: [, key] }, i): Question => {
      const fields = namesIn(names[i].reply);
      const words = ['HPEXPIRETIME', key, 'FIELDS', String(fields.length), ...fields];
      return { database, words, check: 'near' };
    });
    return this.#compared(times);
  }

  async #compared(questions: readonly Question[]): Promise<Difference | undefined> {
    const [peers, owns] = await this.#both(questions);
    for (const [i, { words, check }] of questions.entries()) {
      if (check === 'near' && areNear(peers[i].reply, owns[i].reply)) continue;
      const [peer, own] = [peers[i], owns[i]].map((side) =>
        check === 'near' ? side.raw : canonical(check, side, undefined),
      );
      if (peer === own || knownAs(words, this.#kind, { peer, own }) !== undefined) continue;
      return { words, peer, own };
    }
    return undefined;
  }

  /** Both servers get the same commands, because INFO counts them. */
  #both(questions: readonly Question[]): Promise<[Received[], Received[]]> {
    const ask = async (wire: Wire): Promise<Received[]> => {
      wire.send(questions.flatMap(({ database, words }) => [['SELECT', database], words]));
      const received = await wire.take(2 * questions.length);
      return received.filter((_, i) => i % 2 === 1);
    };
    return Promise.all([ask(this.#peer), ask(this.#own)]);
  }
}

/** Returns true if two times, or arrays of times, are equal within the tolerance. */
function areNear(peer: Reply, own: Reply): boolean {
  if ('items' in peer && 'items' in own) {
    const isEach = peer.items.every((item, i) => areNear(item, own.items[i]));
    return isEach && peer.items.length === own.items.length;
  }
  if (peer.is !== 'integer' || own.is !== 'integer') return false;
  const [one, other] = [Number(peer.value), Number(own.value)];
  return one === other || (one > 0 && other > 0 && Math.abs(one - other) <= timeTolerance);
}

/** Returns the elements of an array as strings. */
function namesIn(reply: Reply): string[] {
  if (!('items' in reply)) throw new Error(text(reply));
  return reply.items.map((item) =>
    item.is === 'bulk' ? Buffer.from(item.bytes).toString('latin1') : text(item),
  );
}

function shown(keys: readonly string[]): string {
  return keys.map((key) => JSON.stringify(key)).join();
}
