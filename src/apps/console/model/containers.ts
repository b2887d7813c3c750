/**
 * Describes each value type that has elements, such as hashes and lists: how the console reads a
 * page of elements, and which commands change an element.
 *
 * (1) The cost to the server of reading a page does not depend on the size of the value.
 * (2) An element is shown and edited as a list of `parts`, which holds one byte string per column.
 * (3) To rename an element, the console adds the new element before it removes the old one. In the
 *     other order, renaming the only element would delete the key and its TTL.
 */
import { byteText } from '../../../common/base/byte-text.ts';
import {
  bytesOf,
  errorOf,
  isTruncated,
  listOf,
  numberOf,
  pairsOf,
  type Reply,
} from '../../../common/replies/reply.ts';
import { micros, unknown } from '../../../common/replies/units.ts';
import type { Change, Words } from './edits.ts';

export interface Element {
  /** Unique among the elements of a value. */
  readonly id: string;
  readonly parts: readonly string[];
}

export interface Page {
  readonly elements: readonly Element[];
  /** The cursor, index or ID at which the next page begins. Undefined on the last page. */
  readonly next: string | undefined;
}

/** Read-only columns, such as a hash field's TTL, that are fetched with extra commands per page. */
export interface Details {
  read(key: string, elements: readonly Element[]): Words[];
  /** Extracts the values of these columns for the element at `index` from the replies. */
  parts(replies: readonly Reply[], index: number): Words;
}

export interface Container {
  readonly columns: readonly string[];
  /** The word for one element, such as `field`. */
  readonly noun: string;
  readonly sizeCommand: string;
  /** Editing is offered only to users who may run this command. */
  readonly writeCommand: string;
  /** Where the first page begins. */
  readonly start: string;
  /** The number of elements per page, if this type needs smaller pages than the default. */
  readonly pageSize?: number;
  readPage(key: string, at: string, count: number): Words;
  page(reply: Reply, at: string, count: number): Page;
  readonly details?: Details;
  /** The input fields of the dialog that adds an element. Their values are passed to `add`. */
  readonly addFields: readonly string[];
  add(key: string, values: Words): Change;
  /** The columns that can be edited. Their new values are passed to `edit`. */
  readonly editFields: readonly string[];
  /** Absent if elements of this type cannot be edited. */
  readonly edit?: (key: string, old: Element, values: Words) => Change;
  remove(key: string, element: Element): Change;
}

const scanPage = (elements: readonly Element[], cursor: Reply | undefined): Page => {
  const next = bytesOf(cursor);
  return { elements, next: next === '0' || next === '' ? undefined : next };
};

/** A page with fewer elements than requested is the last one, unless the reply was truncated. */
const isShort = (reply: Reply, elements: readonly Element[], count: number): boolean =>
  elements.length === 0 || (elements.length < count && !isTruncated(reply));

const rankedPage = (
  reply: Reply,
  elements: readonly Element[],
  at: string,
  count: number,
): Page => ({
  elements,
  next: isShort(reply, elements, count) ? undefined : String(Number(at) + elements.length),
});

/** Returns only the complete pairs, because the last pair of a truncated reply may be cut off. */
const wholePairs = (reply: Reply): (readonly Reply[])[] =>
  listOf(reply)
    .map(listOf)
    .filter(({ length }) => length === 2);

const rangeEnd = (at: string, count: number): string => String(Number(at) + count - 1);

const hash: Container = {
  columns: ['Field', 'Value', 'TTL'],
  noun: 'field',
  sizeCommand: 'HLEN',
  writeCommand: 'hset',
  start: '0',
  addFields: ['Field', 'Value'],
  editFields: ['Field', 'Value'],
  readPage: (key, at, count) => ['HSCAN', key, at, 'COUNT', String(count)],
  page: (reply) => {
    const [cursor, fields] = listOf(reply);
    const elements = pairsOf(fields).map(([field, value]) => ({
      id: bytesOf(field),
      parts: [bytesOf(field), bytesOf(value)],
    }));
    return scanPage(elements, cursor);
  },
  details: {
    read: (key, fields) => [
      ['HPTTL', key, 'FIELDS', String(fields.length), ...fields.map(({ id }) => id)],
    ],
    parts: ([ttls], index) => {
      const ms = numberOf(listOf(ttls)[index]);
      return [ms === -1 ? 'none' : ms < 0 ? 'expired' : byteText(micros(ms * 1000))];
    },
  },
  add: (key, [field, value]) => ({
    commands: [['HSET', key, field, value]],
    keepsTtl: { from: field, to: field },
  }),
  edit: (key, { parts: [oldField, oldValue] }, [field, value]) => ({
    bases: [{ command: ['HGET', key, oldField], reply: oldValue }],
    commands: [
      ['HSET', key, field, value],
      ...(field === oldField ? [] : [['HDEL', key, oldField]]),
    ],
    keepsTtl: { from: oldField, to: field },
  }),
  remove: (key, { parts: [field] }) => ({ commands: [['HDEL', key, field]] }),
};

/**
 * LREM removes by value, not by index. To remove one particular list element, the console first
 * overwrites it with this placeholder and then removes the placeholder.
 */
const removed = '\0removed by the console\0';

const list: Container = {
  columns: ['Index', 'Value'],
  noun: 'element',
  sizeCommand: 'LLEN',
  writeCommand: 'lset',
  start: '0',
  addFields: ['Value'],
  editFields: ['Value'],
  readPage: (key, at, count) => ['LRANGE', key, at, rangeEnd(at, count)],
  page: (reply, at, count) => {
    const elements = listOf(reply).map((value, i) => {
      const position = String(Number(at) + i);
      return { id: position, parts: [position, bytesOf(value)] };
    });
    return rankedPage(reply, elements, at, count);
  },
  add: (key, [value]) => ({ commands: [['RPUSH', key, value]] }),
  edit: (key, { parts: [position, old] }, [value]) => ({
    bases: [{ command: ['LINDEX', key, position], reply: old }],
    commands: [['LSET', key, position, value]],
  }),
  remove: (key, { parts: [position, old] }) => ({
    bases: [{ command: ['LINDEX', key, position], reply: old }],
    commands: [
      ['LSET', key, position, removed],
      ['LREM', key, '1', removed],
    ],
  }),
};

const set: Container = {
  columns: ['Member'],
  noun: 'member',
  sizeCommand: 'SCARD',
  writeCommand: 'sadd',
  start: '0',
  addFields: ['Member'],
  editFields: ['Member'],
  readPage: (key, at, count) => ['SSCAN', key, at, 'COUNT', String(count)],
  page: (reply) => {
    const [cursor, members] = listOf(reply);
    const elements = listOf(members).map((member) => ({
      id: bytesOf(member),
      parts: [bytesOf(member)],
    }));
    return scanPage(elements, cursor);
  },
  add: (key, [member]) => ({ commands: [['SADD', key, member]] }),
  edit: (key, { parts: [old] }, [member]) => ({
    commands: [['SADD', key, member], ...(old === member ? [] : [['SREM', key, old]])],
  }),
  remove: (key, { parts: [member] }) => ({ commands: [['SREM', key, member]] }),
};

/**
 * Validates a score before the edit is sent. If ZADD rejected the score during a rename, the
 * transaction would still remove the old member.
 */
function checkedScore(score: string): string {
  if (/^[+-]?inf$/i.test(score)) return score;
  const value = score.trim() === '' ? Number.NaN : Number(score);
  if (!Number.isFinite(value)) throw new Error('The score must be a number.');
  return String(value);
}

const sortedSet: Container = {
  columns: ['Member', 'Score'],
  noun: 'member',
  sizeCommand: 'ZCARD',
  writeCommand: 'zadd',
  start: '0',
  addFields: ['Member', 'Score'],
  editFields: ['Member', 'Score'],
  readPage: (key, at, count) => ['ZRANGE', key, at, rangeEnd(at, count), 'WITHSCORES'],
  page: (reply, at, count) => {
    const elements = wholePairs(reply).map(([member, score]) => ({
      id: bytesOf(member),
      parts: [bytesOf(member), bytesOf(score)],
    }));
    return rankedPage(reply, elements, at, count);
  },
  add: (key, [member, score]) => ({ commands: [['ZADD', key, score, member]] }),
  edit: (key, { parts: [old] }, [member, score]) => ({
    commands: [
      ['ZADD', key, checkedScore(score), member],
      ...(old === member ? [] : [['ZREM', key, old]]),
    ],
  }),
  remove: (key, { parts: [member] }) => ({ commands: [['ZREM', key, member]] }),
};

const stream: Container = {
  columns: ['ID', 'Fields'],
  noun: 'entry',
  sizeCommand: 'XLEN',
  writeCommand: 'xadd',
  start: '+',
  addFields: ['Field', 'Value'],
  editFields: [],
  readPage: (key, at, count) => ['XREVRANGE', key, at, '-', 'COUNT', String(count)],
  page: (reply, _, count) => {
    const elements = listOf(reply).map((entry) => {
      const [id, fields] = listOf(entry);
      return { id: bytesOf(id), parts: [bytesOf(id), ...listOf(fields).map(bytesOf)] };
    });
    const last = elements.at(-1)?.id;
    return { elements, next: isShort(reply, elements, count) ? undefined : `(${last}` };
  },
  add: (key, fields) => ({ commands: [['XADD', key, '*', ...fields]] }),
  remove: (key, { id }) => ({ commands: [['XDEL', key, id]] }),
};

const arrayIndexMax = 2n ** 64n - 2n;

const array: Container = {
  columns: ['Index', 'Value'],
  noun: 'element',
  sizeCommand: 'ARCOUNT',
  writeCommand: 'arset',
  start: '0',
  addFields: ['Index', 'Value'],
  editFields: ['Value'],
  readPage: (key, at, count) => ['ARSCAN', key, at, String(arrayIndexMax), 'LIMIT', String(count)],
  page: (reply, _, count) => {
    const elements = wholePairs(reply).map(([index, value]) => ({
      id: bytesOf(index),
      parts: [bytesOf(index), bytesOf(value)],
    }));
    const next = BigInt(elements.at(-1)?.id ?? 0) + 1n;
    const isLast = isShort(reply, elements, count) || next > arrayIndexMax;
    return { elements, next: isLast ? undefined : String(next) };
  },
  add: (key, [index, value]) => ({ commands: [['ARSET', key, index, value]] }),
  edit: (key, { parts: [index, old] }, [value]) => ({
    bases: [{ command: ['ARGET', key, index], reply: old }],
    commands: [['ARSET', key, index, value]],
  }),
  remove: (key, { id }) => ({ commands: [['ARDEL', key, id]] }),
};

const componentsShown = 8;

function vectorText(reply: Reply | undefined): string {
  const components = listOf(reply).map(numberOf);
  const shown = components.slice(0, componentsShown).map((one) => Number(one.toPrecision(4)));
  const more = components.length > componentsShown ? ', ...' : '';
  return components.length === 0 ? byteText(unknown) : shown.join(', ') + more;
}

const vectorSet: Container = {
  columns: ['Element', 'Attributes', 'Vector'],
  noun: 'element',
  sizeCommand: 'VCARD',
  writeCommand: 'vadd',
  start: '-',
  // Use small pages, because VEMB returns whole vectors and the replies to one HTTP request are
  // limited to 2 MiB in total.
  pageSize: 20,
  addFields: ['Element', 'Vector', 'Attributes'],
  editFields: ['Attributes'],
  readPage: (key, at, count) => ['VRANGE', key, at, '+', String(count)],
  page: (reply, _, count) => {
    const elements = listOf(reply).map((name) => ({ id: bytesOf(name), parts: [bytesOf(name)] }));
    return {
      elements,
      next: isShort(reply, elements, count) ? undefined : `(${elements.at(-1)?.id}`,
    };
  },
  details: {
    read: (key, elements) =>
      ['VGETATTR', 'VEMB'].flatMap((name) => elements.map(({ id }) => [name, key, id])),
    parts: (replies, index) => [
      errorOf(replies[index]) === undefined ? bytesOf(replies[index]) : byteText(unknown),
      vectorText(replies[replies.length / 2 + index]),
    ],
  },
  add: (key, [element, vector, attributes]) => {
    const values = vector.match(/[^\s,[\]]+/g) ?? [];
    const more = attributes === '' ? [] : ['SETATTR', attributes];
    return {
      commands: [['VADD', key, 'VALUES', String(values.length), ...values, element, ...more]],
    };
  },
  edit: (key, { parts: [element, old] }, [attributes]) => ({
    bases: [{ command: ['VGETATTR', key, element], reply: old }],
    commands: [['VSETATTR', key, element, attributes]],
  }),
  remove: (key, { id }) => ({ commands: [['VREM', key, id]] }),
};

/** Keyed by the reply of TYPE. */
export const containers: Readonly<Record<string, Container>> = {
  hash,
  list,
  set,
  zset: sortedSet,
  stream,
  array,
  vectorset: vectorSet,
};
