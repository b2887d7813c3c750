/**
 * What a client of a simulated cluster writes: one more text in a slot, or one more element of a
 * hash, a list, a sorted set or a stream.
 *
 * (1) Each value is written once, so every one that was acknowledged is there once. None takes the
 *     place of another: that would hide the loss of the earlier one.
 */
import type { Words } from '../../link/link.ts';
import type { Reply } from '../../resp/reply.ts';
import { textOf } from './asker.ts';

export interface Kind {
  readonly write: (key: string, value: string, count: number) => Words;
  /** Whether this one is over before anybody looks for it. */
  readonly isPassing?: (count: number) => boolean;
  /** Asks for the values, of which these were written. */
  readonly read: (key: string, sent: readonly string[]) => Words;
  readonly values: (reply: Reply | undefined, sent: readonly string[]) => readonly string[];
}

/** Far behind the end of a run. */
const expiryMs = 4_000_000_000_000;
const passingMs = 100;

/** A key of its own in the slot of `key`. */
export function textKey(key: string, value: string): string {
  return `{${key}}${value}`;
}

export const text: Kind = {
  write: (key, value) => ['SET', textKey(key, value), value],
  read: (key, sent) => ['MGET', ...sent.map((value) => textKey(key, value))],
  values: (reply) => itemsOf(reply).flatMap((item) => (item.is === 'bulk' ? [textOf(item)] : [])),
};

/** Fields named as the values, each with a time of its own. */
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

function isPassing(count: number): boolean {
  return count % 4 === 0;
}

/** Of keys in turn. Texts take the least time, and two thirds are these. */
export const kinds: readonly Kind[] = [
  ...[text, text, hash, text, text, list],
  ...[text, text, sortedSet, text, text, stream],
];

function itemsOf(reply: Reply | undefined): readonly Reply[] {
  return reply?.is === 'array' ? reply.items : [];
}
