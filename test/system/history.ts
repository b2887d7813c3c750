/**
 * A model of a client's writes, which gives the contents of its database at any time. Writes are
 * grouped into numbered units; a unit is one transaction or one FLUSHALL. The writes of a unit are
 * generated from its number, so the model stores only numbers and times.
 *
 *   unit 1 ◀── 2 ◀── 3 ◀── 4            a failover lost 4 …
 *                    ▲
 *                    └──── 5 ◀── 6      … and 5 continued from 3
 *
 * (1) Each transaction stores its number in a key, so a database shows which unit was applied last.
 * (2) The chain of units that ends with that last unit determines all the data.
 */
import assert from 'node:assert/strict';
import { Prng } from '../../src/common/base/prng.ts';
import type { Reply } from '../../src/common/resp/reply.ts';

/** The key that holds the number of the last unit. It is absent after FLUSHALL. */
export const numberKey = 'number';

/** The contents of a database by key, as `contentsOf` returns them. */
type Contents = Map<string, string>;
type Value = string[] | Set<string> | Map<string, string>;

/** A command and its effect on the model. The key's name determines its type. */
interface Write {
  readonly words: readonly string[];
  readonly apply: (values: Map<string, Value>) => void;
}

const keysPerType = 30;
const domain = 60;
const longest = 50;
/** In the year 2100, so that no test sees a key expire. */
const farMs = 4_102_444_800_000;

function valueAt<V extends Value>(values: Map<string, Value>, key: string, empty: V): V {
  const value = (values.get(key) ?? empty) as V;
  values.set(key, value);
  return value;
}

function drop(values: Map<string, Value>, key: string): void {
  const value = values.get(key);
  const size = Array.isArray(value) ? value.length : value?.size;
  if (size === 0) values.delete(key);
}

type Writer = (key: string, random: Prng, number: number, at: number) => Write;

/** Generators of writes, by key type. The effect of a write depends only on the key's value. */
const writers: Readonly<Record<string, readonly Writer[]>> = {
  string: [
    (key, random) => {
      const text = 'x'.repeat(random.below(200)) + random.next32();
      return { words: ['SET', key, text], apply: (values) => values.set(key, [text]) };
    },
    (key, random, number) => {
      const atMs = farMs + number;
      const text = String(random.next32());
      const words = ['SET', key, text, 'PXAT', String(atMs)];
      return { words, apply: (values) => values.set(key, [text, String(atMs)]) };
    },
  ],
  list: [
    (key, random) => {
      const items = [String(random.next32()), String(random.next32())];
      const apply = (values: Map<string, Value>): void =>
        void valueAt<string[]>(values, key, []).push(...items);
      return { words: ['RPUSH', key, ...items], apply };
    },
    (key) => ({
      words: ['LTRIM', key, String(-longest), '-2'],
      apply: (values) => {
        const list = valueAt<string[]>(values, key, []);
        values.set(key, list.slice(-longest).slice(0, -1));
        drop(values, key);
      },
    }),
  ],
  set: [
    (key, random) => {
      const members = [String(random.below(domain)), `m${random.below(domain)}`];
      const apply = (values: Map<string, Value>): void => {
        const set = valueAt(values, key, new Set<string>());
        for (const member of members) set.add(member);
      };
      return { words: ['SADD', key, ...members], apply };
    },
    (key, random) => {
      const member = String(random.below(domain));
      const apply = (values: Map<string, Value>): void => {
        valueAt(values, key, new Set<string>()).delete(member);
        drop(values, key);
      };
      return { words: ['SREM', key, member], apply };
    },
  ],
  hash: [
    (key, random) => {
      const [field, text] = [`f${random.below(domain)}`, String(random.next32())];
      const apply = (values: Map<string, Value>): void =>
        void valueAt(values, key, new Map<string, string>()).set(field, text);
      return { words: ['HSET', key, field, text], apply };
    },
    (key, random) => {
      const [field, by] = [`n${random.below(domain)}`, random.below(100)];
      const apply = (values: Map<string, Value>): void => {
        const hash = valueAt(values, key, new Map<string, string>());
        hash.set(field, String(Number(hash.get(field) ?? 0) + by));
      };
      return { words: ['HINCRBY', key, field, String(by)], apply };
    },
    (key, random) => {
      const field = `f${random.below(domain)}`;
      const apply = (values: Map<string, Value>): void => {
        valueAt(values, key, new Map<string, string>()).delete(field);
        drop(values, key);
      };
      return { words: ['HDEL', key, field], apply };
    },
  ],
  zset: [
    (key, random) => {
      const [member, by] = [`m${random.below(domain)}`, random.below(100)];
      const apply = (values: Map<string, Value>): void => {
        const zset = valueAt(values, key, new Map<string, string>());
        zset.set(member, String(Number(zset.get(member) ?? 0) + by));
      };
      return { words: ['ZINCRBY', key, String(by), member], apply };
    },
    (key, random) => {
      const member = `m${random.below(domain)}`;
      const apply = (values: Map<string, Value>): void => {
        valueAt(values, key, new Map<string, string>()).delete(member);
        drop(values, key);
      };
      return { words: ['ZREM', key, member], apply };
    },
  ],
  stream: [
    (key, random, number, at) => {
      const text = String(random.next32());
      const id = `${number}-${at + 1}`;
      const words = ['XADD', key, 'MAXLEN', '=', String(longest), id, 'f', text];
      const apply = (values: Map<string, Value>): void => {
        const entries = [...valueAt<string[]>(values, key, []), `${id} f ${text}`];
        values.set(key, entries.slice(-longest));
      };
      return { words, apply };
    },
  ],
  vectors: [
    (key, random) => {
      const [element, text] = [`e${random.below(domain)}`, `{"n":${random.next32()}}`];
      const words = ['VADD', key, 'VALUES', '2', '1', '3', element, 'NOQUANT', 'SETATTR', text];
      const apply = (values: Map<string, Value>): void =>
        void valueAt(values, key, new Map<string, string>()).set(element, text);
      return { words, apply };
    },
  ],
};

const types = Object.keys(writers);

/** Returns the writes of a unit, except the one that stores its number. */
function writesOf(client: number, number: number): Write[] {
  const random = new Prng(client * 2 ** 32 + number);
  return Array.from({ length: 1 + random.below(3) }, (_, at) => {
    const type = types[random.below(types.length)];
    const choice = writers[type];
    const key = `${type}:${random.below(keysPerType)}`;
    if (random.chance(0.02)) {
      return { words: ['DEL', key], apply: (values: Map<string, Value>) => values.delete(key) };
    }
    return choice[random.below(choice.length)](key, random, number, at);
  });
}

export class History {
  readonly client: number;
  /** These arrays are indexed by unit number. Unit 0 has no parent. */
  readonly #parents = [0];
  readonly #sentMs = [0];
  /** The time at which all servers were known to have each unit. */
  readonly #sureMs = [0];
  /** The FLUSHALL units, and unit 0. */
  readonly #flushes = [0];
  #last = 0;

  constructor(client: number) {
    this.client = client;
  }

  /** The last unit of the current chain. */
  get last(): number {
    return this.#last;
  }

  /** Starts a unit and returns its commands. */
  begin(nowMs: number): (readonly string[])[] {
    const number = this.#add(nowMs);
    const writes = writesOf(this.client, number).map(({ words }) => words);
    return [['MULTI'], ...writes, ['SET', numberKey, String(number)], ['EXEC']];
  }

  /** Records that a FLUSHALL is being sent. */
  flush(nowMs: number): void {
    this.#flushes.push(this.#add(nowMs));
  }

  #add(nowMs: number): number {
    this.#parents.push(this.#last);
    this.#sentMs.push(nowMs);
    this.#sureMs.push(Number.POSITIVE_INFINITY);
    this.#last = this.#parents.length - 1;
    return this.#last;
  }

  /** Records that all servers have the whole chain. */
  isSure(nowMs: number): void {
    for (let at = this.#last; this.#sureMs[at] > nowMs; at = this.#parents[at]) {
      this.#sureMs[at] = nowMs;
    }
  }

  /**
   * Continues from the server's last unit after a reconnect. `text` is the unit number stored on
   * the server. This also works if a former primary has returned with units that the other servers
   * had lost.
   */
  resume(text: string | undefined): void {
    const kept = this.unitOf(text, Number.POSITIVE_INFINITY);
    const wrong = this.#wrongUnit(kept, Number.POSITIVE_INFINITY);
    assert.equal(wrong, undefined, `client ${this.client}`);
    this.#last = kept;
  }

  /**
   * Returns a database's last unit. `text` is the unit number stored in the database. If there is
   * none, the last unit is the latest FLUSHALL that was sent by `untilMs`.
   */
  unitOf(text: string | undefined, untilMs: number): number {
    if (text !== undefined) return Number(text);
    return this.#flushes.findLast((at) => this.#sentMs[at] <= untilMs) ?? 0;
  }

  #chainTo(last: number): number[] {
    const chain = [last];
    for (let at = last; at > 0; at = this.#parents[at]) chain.push(this.#parents[at]);
    return chain.reverse();
  }

  /** The last unit before the latest FLUSHALL. */
  get beforeFlush(): number {
    return this.#parents[this.#flushes.at(-1) ?? 0];
  }

  /**
   * Returns the reason, if any, why a database with the stored number `text` cannot be the state at
   * `endMs`.
   */
  wrongMoment(text: string | undefined, endMs: number): string | undefined {
    const unit = this.unitOf(text, endMs);
    return this.#sentMs[unit] > endMs ? `unit ${unit} is later` : this.#wrongUnit(unit, endMs);
  }

  /** Returns the reason, if any, why `unit` cannot be a server's last unit at `endMs`. */
  #wrongUnit(unit: number, endMs: number): string | undefined {
    if (unit >= this.#parents.length) return `unit ${unit} was never sent`;
    const sure = this.#sureMs.findLastIndex((ms) => ms < endMs);
    if (this.#chainTo(unit).includes(sure)) return undefined;
    return `it ends with unit ${unit}, and all servers had unit ${sure}`;
  }

  /** Returns the data after a unit. */
  contentsAt(unit: number): Contents {
    const values = new Map<string, Value>();
    for (const number of this.#chainTo(unit)) {
      if (this.#flushes.includes(number)) values.clear();
      else for (const { apply } of writesOf(this.client, number)) apply(values);
    }
    const contents: Contents = new Map();
    for (const [key, value] of values) contents.set(key, textOf(value));
    if (!this.#flushes.includes(unit)) contents.set(numberKey, String(unit));
    return contents;
  }
}

/** Serializes a value. Ordered values keep their order, and others are sorted. */
function textOf(value: Value): string {
  if (Array.isArray(value)) return value.join(' ');
  const items = [...value].map((item) => (typeof item === 'string' ? item : item.join(' ')));
  return items.sort().join(' ');
}

/** Reads a database. `ask` sends a batch of commands and returns their replies. */
export async function contentsOf(
  ask: (commands: readonly (readonly string[])[]) => Promise<readonly Reply[]>,
): Promise<Contents> {
  const [all] = await ask([['KEYS', '*']]);
  const contents: Contents = new Map();
  for (const key of wordsOf(all)) contents.set(key, await readText(ask, key));
  return contents;
}

async function readText(ask: Parameters<typeof contentsOf>[0], key: string): Promise<string> {
  const [type] = key.split(':');
  const read = async (...words: string[]): Promise<string[]> => wordsOf((await ask([words]))[0]);
  const pairs = (words: string[]): string =>
    Array.from({ length: words.length / 2 }, (_, i) => `${words[2 * i]} ${words[2 * i + 1]}`)
      .sort()
      .join(' ');
  switch (type) {
    case 'list':
      return (await read('LRANGE', key, '0', '-1')).join(' ');
    case 'set':
      return (await read('SMEMBERS', key)).sort().join(' ');
    case 'hash':
      return pairs(await read('HGETALL', key));
    case 'zset':
      return pairs(await read('ZRANGE', key, '0', '-1', 'WITHSCORES'));
    case 'stream':
      return (await read('XRANGE', key, '-', '+')).join(' ');
    case 'vectors': {
      const elements = await read('VRANGE', key, '-', '+');
      const texts = await ask(elements.map((element) => ['VGETATTR', key, element]));
      return elements.map((element, i) => `${element} ${wordsOf(texts[i])[0]}`).join(' ');
    }
    default: {
      const [text, endMs] = await ask([
        ['GET', key],
        ['PEXPIRETIME', key],
      ]);
      return [...wordsOf(text), ...wordsOf(endMs).filter((word) => word !== '-1')].join(' ');
    }
  }
}

/** Returns all strings in a reply, in order. */
function wordsOf(reply: Reply): string[] {
  switch (reply.is) {
    case 'bulk':
      return [Buffer.from(reply.bytes).toString('latin1')];
    case 'integer':
      return [String(reply.value)];
    case 'array':
      return reply.items.flatMap(wordsOf);
    case 'null':
      return [];
    default:
      throw new Error(`unexpected reply: ${JSON.stringify(reply)}`);
  }
}
