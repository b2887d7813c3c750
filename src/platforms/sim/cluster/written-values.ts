/**
 * The values that a simulated cluster client writes. Each write adds a string key to a slot, or an
 * element to a hash, list, sorted set or stream.
 *
 * (1) Each value is written once, so an acknowledged value must appear exactly once. No value
 *     overwrites another, because that would hide the loss of the earlier one.
 */
import type { Words } from '../../../common/link/link.ts';
import type { Reply } from '../../../common/resp/reply.ts';
import { textOf } from '../answer.ts';
import { blockingMove, undeclared } from '../indirect-writes.ts';

export interface Kind {
  readonly write: (key: string, value: string, count: number) => Words;
  /** A blocking command, which another connection sends first and which the write then serves. */
  readonly waiter?: (key: string) => Words;
  /** If true, the client gives the write up instead of following an ASK redirect. */
  readonly ignoresAsk?: boolean;
  /** Returns true if the value of the client's `count`th write expires before the final check. */
  readonly isPassing?: (count: number) => boolean;
  /** Builds the request that reads the values back. `sent` lists all values sent for `key`. */
  readonly read: (key: string, sent: readonly string[]) => Words;
  readonly values: (reply: Reply | undefined, sent: readonly string[]) => readonly string[];
}

/** An expiry time long after the end of any simulation run. */
const expiryMs = 4_000_000_000_000;
const passingMs = 100;

/** Returns a separate key for `value` in the same slot as `key`. */
export function textKey(key: string, value: string): string {
  return `{${key}}${value}`;
}

export const text: Kind = {
  write: (key, value) => ['SET', textKey(key, value), value],
  read: (key, sent) => ['MGET', ...sent.map((value) => textKey(key, value))],
  values: (reply) => itemsOf(reply).flatMap((item) => (item.is === 'bulk' ? [textOf(item)] : [])),
};

/** Each value is a field name with its own expiry time. */
const hash: Kind = {
  write: (key, value, count) => {
    const time = isPassing(count) ? ['PX', passingMs] : ['PXAT', expiryMs + count];
    return ['HSETEX', key, ...time, 'FIELDS', 1, value, count];
  },
  isPassing,
  read: (key, sent) => ['HPEXPIRETIME', key, 'FIELDS', sent.length, ...sent],
  values: (reply, sent) => {
    const times = itemsOf(reply).map((item) => (item.is === 'integer' ? Number(item.value) : 0));
    return sent.flatMap((value, i) => {
      const time = times[i] ?? -2;
      if (time === -2) return [];
      return time === expiryMs + Number(value.split('.')[1]) ? [value] : [`${value} until ${time}`];
    });
  },
};

const list: Kind = {
  write: (key, value) => ['RPUSH', key, value],
  read: (key) => ['LRANGE', key, 0, -1],
  values: (reply) => itemsOf(reply).map(textOf),
};

const sortedSet: Kind = {
  write: (key, value, count) => ['ZADD', key, count, value],
  read: (key) => ['ZRANGE', key, 0, -1],
  values: (reply) => itemsOf(reply).map(textOf),
};

const stream: Kind = {
  write: (key, value, count) => ['XADD', key, `${count}-1`, 'value', value],
  read: (key) => ['XRANGE', key, '-', '+'],
  values: (reply) => {
    return itemsOf(reply).map((entry) => textOf(itemsOf(itemsOf(entry)[1])[1]));
  },
};

/**
 * A list that a script extends without declaring it. An ASK redirect is about the declared key.
 * Following it could create a second list on the target, in Redis too.
 */
const undeclaredList: Kind = {
  ...list,
  write: (key, value) => undeclared(['RPUSH', key, value], textKey(key, 'declared')),
  ignoresAsk: true,
};

const readBothLists = `return {redis.call('LRANGE', KEYS[1], 0, -1),
  redis.call('LRANGE', KEYS[2], 0, -1)}`;

/**
 * A queue whose elements a blocked client moves to a list. An interrupted MIGRATE leaves a copy of
 * the queue on its target, so an element may be in both.
 */
const servedList: Kind = {
  write: (key, value) => ['RPUSH', textKey(key, 'queue'), value],
  waiter: (key) => blockingMove(textKey(key, 'queue'), key),
  read: (key) => ['EVAL', readBothLists, 2, key, textKey(key, 'queue')],
  values: (reply) => [...new Set(itemsOf(reply).flatMap(itemsOf).map(textOf))],
};

function isPassing(count: number): boolean {
  return count % 4 === 0;
}

/**
 * The value types, which are assigned to keys round-robin. Two thirds are strings, because strings
 * are the cheapest to simulate.
 */
export const kinds: readonly Kind[] = [
  ...[text, text, hash, text, text, list],
  ...[text, text, sortedSet, text, text, stream],
];

/** Like `kinds`, but half of the strings give way to lists that are written indirectly. */
export const indirectKinds: readonly Kind[] = [
  ...[undeclaredList, text, hash, servedList, text, list],
  ...[undeclaredList, text, sortedSet, undeclaredList, text, stream],
];

function itemsOf(reply: Reply | undefined): readonly Reply[] {
  return reply?.is === 'array' ? reply.items : [];
}
