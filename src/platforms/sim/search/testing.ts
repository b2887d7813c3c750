/**
 * A naive model of an indexed keyspace. It generates writes, and checks the replies to random
 * queries against a scan of its documents.
 *
 * The model reaches the servers only through an `Ask` function, and none of its commands uses keys
 * from more than one slot. It can therefore drive a single server, a replica or a cluster.
 *
 * Every expiry time that the model sets is a whole second. The caller must make sure that the
 * servers' clocks are not near a second boundary during any call to the model. The model and the
 * servers then agree on which keys have expired.
 */
import { latin1, latin1Bytes } from '../../../common/base/bytes.ts';
import type { Prng } from '../../../common/base/prng.ts';
import type { RequestWord } from '../../../common/resp/request-writer.ts';
import type { Answer } from '../answer.ts';
import { type Document, pick, randomQuery, tags, words } from './queries.ts';

export type Ask = (...words: RequestWord[]) => Answer;

export const createIndex = [
  ...'FT.CREATE idx ON HASH PREFIX 1 doc: SCHEMA title TEXT WEIGHT 2 body TEXT tags TAG'.split(' '),
  ...'n NUMERIC INDEXMISSING v VECTOR FLAT 6 TYPE INT8 DIM 2 DISTANCE_METRIC L2'.split(' '),
];

/**
 * A command that creates a user who is allowed to read only some of the documents. `isForReader`
 * returns true for the keys of those documents.
 */
export const createReader = 'ACL SETUSER reader on nopass +@all ~doc:*a'.split(' ');
export const isForReader = (key: string): boolean => key.endsWith('a');

const slotCount = 60;
const fieldNames = ['title', 'body', 'tags', 'n', 'v'] as const;

interface Entry {
  readonly document: Document;
  expiresAtMs: number;
}

export class SearchModel {
  readonly #random: Prng;
  readonly #entries = new Map<string, Entry>();

  constructor(random: Prng) {
    this.#random = random;
  }

  /** Sends one random write. `nowMs` is the servers' time. */
  change(ask: Ask, nowMs: number): void {
    const random = this.#random;
    const entries = this.#entries;
    this.#expire(nowMs);
    const slot = random.below(slotCount);
    const someKey = () =>
      `${random.chance(0.9) ? 'doc' : 'other'}:{${slot}}${pick(random, ['a', 'b'])}`;
    const key = someKey();
    const entry = entries.get(key);
    const choice = random.below(10);
    if (entry === undefined || choice < 5) this.#set(ask, key);
    else if (choice === 5) {
      send(ask, 'DEL', key);
      entries.delete(key);
    } else if (choice === 6) {
      const name = pick(random, fieldNames);
      send(ask, 'HDEL', key, name);
      delete entry.document[name];
      if (Object.keys(entry.document).length === 0) entries.delete(key);
    } else if (choice === 7) {
      const target = someKey();
      send(ask, 'RENAME', key, target);
      entries.delete(key);
      entries.set(target, entry);
    } else {
      entry.expiresAtMs = (Math.floor(nowMs / 1000) + 1 + random.below(3)) * 1000;
      send(ask, 'PEXPIREAT', key, entry.expiresAtMs);
    }
  }

  #set(ask: Ask, key: string): void {
    const random = this.#random;
    const list = (count: number, from: readonly string[]) =>
      Array.from({ length: 1 + random.below(count) }, () => pick(random, from));
    const values: Required<Document> = {
      title: list(3, words).join(' '),
      body: list(9, [...words, 'the', 'Oak']).join(' '),
      tags: list(2, tags).join(','),
      n: String((random.below(80) - 40) / 2),
      v: this.#vector(),
    };
    const entry = this.#entries.get(key) ?? { document: {}, expiresAtMs: Number.POSITIVE_INFINITY };
    const chosen = fieldNames.filter(() => random.chance(0.75));
    const names = chosen.length > 0 ? chosen : fieldNames;
    for (const name of names) entry.document[name] = values[name];
    this.#entries.set(key, entry);
    send(ask, 'HSET', key, ...names.flatMap((name) => [name, latin1Bytes(values[name])]));
  }

  #vector(): string {
    return latin1(Uint8Array.of(this.#random.below(100), this.#random.below(100)), 0, 2);
  }

  #expire(nowMs: number): void {
    for (const [key, { expiresAtMs }] of this.#entries) {
      if (expiresAtMs < nowMs) this.#entries.delete(key);
    }
  }

  /**
   * Sends one random query with several sets of options, and throws if a reply is wrong. `mayRead`
   * returns true for the keys that the user is allowed to read. Returns the number of matches.
   */
  check(ask: Ask, nowMs: number, mayRead = (_key: string) => true): number {
    const random = this.#random;
    this.#expire(nowMs);
    const dialect = 1 + random.below(3);
    const query = randomQuery(random, dialect);
    const matches = [...this.#entries]
      .filter(
        ([key, { document }]) => key.startsWith('doc:') && mayRead(key) && query.matches(document),
      )
      .map(([key, { document }]) => ({ key, ...document }));
    const search = (text: string, ...options: RequestWord[]) =>
      send(ask, 'FT.SEARCH', 'idx', text, 'DIALECT', dialect, ...options) as readonly Answer[];
    const expect = (what: string, actual: unknown, expected: unknown) => {
      const [got, wanted] = [JSON.stringify(actual), JSON.stringify(expected)];
      if (got === wanted) return;
      throw new Error(`${what} of ${query.text} in dialect ${dialect}: ${got}, not ${wanted}`);
    };
    const ranked = ['NOCONTENT', 'WITHSCORES', 'SCORER', pick(random, ['BM25STD', 'TFIDF'])];
    const all = search(query.text, ...ranked, 'LIMIT', 0, 1000);
    expect('count', all[0], matches.length);
    expect('keys', column(all, 0).sort(), matches.map(({ key }) => key).sort());
    const scores = column(all, 1).map(Number);
    expect(
      'order',
      scores,
      scores.toSorted((a, b) => b - a),
    );
    const [offset, count] = [random.below(4), 1 + random.below(5)];
    const page = search(query.text, ...ranked, 'LIMIT', offset, count);
    // Scores change when the index entries of deleted documents are reclaimed. That may have
    // happened since the first query, so check the page only if the scores are unchanged.
    const again = column(search(query.text, ...ranked, 'LIMIT', 0, 1000), 1).map(Number);
    if (again.every((score, i) => score === scores[i])) {
      expect('page', column(page, 1).map(Number), scores.slice(offset, offset + count));
    }

    const sign = pick(random, [1, -1]);
    const order = ['SORTBY', 'n', sign > 0 ? 'ASC' : 'DESC', 'LIMIT', offset, count];
    const numbers = matches.flatMap(({ n }) => (n === undefined ? [] : Number(n)));
    numbers.sort((a, b) => sign * (a - b));
    const sortKeys = matches.map((_, i) => (i < numbers.length ? `#${numbers[i]}` : null));
    const sorted = search(query.text, 'NOCONTENT', 'WITHSORTKEYS', ...order);
    expect('sort keys', column(sorted, 1), sortKeys.slice(offset, offset + count));

    if (dialect === 1) return matches.length;
    const target = this.#vector();
    const distances = matches.flatMap(({ v }) => (v === undefined ? [] : distance(v, target)));
    const nearest = distances.sort((a, b) => a - b).slice(0, count);
    const knn = `(${query.text})=>[KNN ${count} @v $v AS d]`;
    const found = search(
      knn,
      'SORTBY',
      'd',
      'RETURN',
      1,
      'd',
      'PARAMS',
      2,
      'v',
      latin1Bytes(target),
    );
    expect(
      'neighbors',
      [found[0], column(found, 1)],
      [nearest.length, nearest.map((d) => ['d', `${d}`])],
    );
    return matches.length;
  }
}

function send(ask: Ask, ...request: RequestWord[]): Answer {
  const reply = ask(...request);
  if (typeof reply === 'string' && reply.startsWith('-')) {
    throw new Error(`${request.join(' ')}: ${reply}`);
  }
  return reply;
}

/**
 * Each result in these FT.SEARCH replies has two elements: the key and one more value. Returns
 * element `part` of every result.
 */
function column(reply: readonly Answer[], part: number): Answer[] {
  return reply.slice(1).filter((_, i) => i % 2 === part);
}

function distance(a: string, b: string): number {
  return (a.charCodeAt(0) - b.charCodeAt(0)) ** 2 + (a.charCodeAt(1) - b.charCodeAt(1)) ** 2;
}
