/**
 * Describes each value type that has elements, such as hashes and lists: how the console reads a
 * page of elements, and which commands change an element.
 *
 * (1) The cost to the server of reading a page does not depend on the size of the value.
 * (2) An element is shown and edited as a list of `parts`, which holds one byte string per column.
 * (3) To rename an element, the console adds the new element before it removes the old one. In the
 *     other order, renaming the only element would delete the key and its TTL.
 * (4) An edit or a removal requires that the element is as it was shown. An addition or a rename
 *     requires that the new name is free.
 */
import { byteText } from '../../../common/base/byte-text.ts';
import {
  bytesOf,
  errorOf,
  isTruncated,
  lengthOf,
  listOf,
  numberOf,
  pairsOf,
  type Reply,
} from '../../../common/replies/reply.ts';
import { micros, unknown } from '../../../common/replies/units.ts';
import type { Basis, Change, Words } from './edits.ts';

export interface Element {
  /** Unique among the elements of a value. */
  readonly id: string;
  readonly parts: readonly string[];
  /** The full length of each part. Set only if a part is too long, and holds only its start. */
  readonly lengths?: readonly number[];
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
  /** Each action is offered only to users who may run its command on the key. */
  readonly needs: { readonly add: string; readonly edit?: string; readonly remove: string };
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
  /** The preconditions that an element is as it was shown. */
  unchanged(key: string, element: Element): Basis[];
  remove(key: string, element: Element): Change;
}

const scanPage = (elements: readonly Element[], cursor: Reply | undefined): Page => {
  const next = bytesOf(cursor);
  return { elements, next: next === '0' || next === '' ? undefined : next };
};

function elementOf(cells: readonly Reply[]): Element {
  const parts = cells.map(bytesOf);
  if (!cells.some(isTruncated)) return { id: parts[0], parts };
  const lengths = cells.map(lengthOf);
  return { id: isTruncated(cells[0]) ? `${parts[0]} ${lengths[0]}` : parts[0], parts, lengths };
}

const rankedPage = (elements: readonly Element[], at: string, count: number): Page => ({
  elements,
  next: elements.length < count ? undefined : String(Number(at) + elements.length),
});

/** Requires that the command still returns the element's second part. */
const sameValue = (command: Words, { lengths, parts }: Element): Basis => ({
  command,
  reply: parts[1],
  length: lengths?.[1],
});

const free = (command: Words, reply: string | null, what: string): Basis => ({
  command,
  reply,
  problem: `${what} already exists.`,
});

const rangeEnd = (at: string, count: number): string => String(Number(at) + count - 1);

const freeField = (key: string, field: string): Basis =>
  free(['HEXISTS', key, field], '0', 'A field with this name');

const hash: Container = {
  columns: ['Field', 'Value', 'TTL'],
  noun: 'field',
  sizeCommand: 'HLEN',
  needs: { add: 'hset', edit: 'hset', remove: 'hdel' },
  start: '0',
  addFields: ['Field', 'Value'],
  editFields: ['Field', 'Value'],
  readPage: (key, at, count) => ['HSCAN', key, at, 'COUNT', String(count)],
  page: (reply) => {
    const [cursor, fields] = listOf(reply);
    return scanPage(pairsOf(fields).map(elementOf), cursor);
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
    bases: [freeField(key, field)],
    commands: [['HSET', key, field, value]],
  }),
  edit: (key, old, [field, value]) => ({
    bases: [...hash.unchanged(key, old), ...(field === old.id ? [] : [freeField(key, field)])],
    commands: [['HSET', key, field, value], ...(field === old.id ? [] : [['HDEL', key, old.id]])],
    keepsTtl: { from: old.id, to: field },
  }),
  unchanged: (key, old) => [sameValue(['HGET', key, old.id], old)],
  remove: (key, old) => ({ bases: hash.unchanged(key, old), commands: [['HDEL', key, old.id]] }),
};

/**
 * LREM removes by value, not by index. To remove any list element, the console overwrites it with
 * this placeholder and then removes the placeholder.
 */
const removed = `\0removed by the console ${Math.random()}\0`;
const searchedBytesMax = 64 * 1024;
const searchedElementsMax = '100000';

/** LREM alone removes the first or the last occurrence of a value, and needs no free memory. */
function removalsByValue(key: string, { id, lengths, parts: [, value] }: Element): Change[] {
  if (lengths !== undefined || value.length > searchedBytesMax) return [];
  return ['1', '-1'].map((rank) => ({
    bases: [
      { command: ['LPOS', key, value, 'RANK', rank, 'MAXLEN', searchedElementsMax], reply: id },
    ],
    commands: [['LREM', key, rank, value]],
  }));
}

const list: Container = {
  columns: ['Index', 'Value'],
  noun: 'element',
  sizeCommand: 'LLEN',
  needs: { add: 'rpush', edit: 'lset', remove: 'lrem' },
  start: '0',
  addFields: ['Value'],
  editFields: ['Value'],
  readPage: (key, at, count) => ['LRANGE', key, at, rangeEnd(at, count)],
  page: (reply, at, count) => {
    const elements = listOf(reply).map((value, i) => elementOf([Number(at) + i, value]));
    return rankedPage(elements, at, count);
  },
  add: (key, [value]) => ({ commands: [['RPUSH', key, value]] }),
  edit: (key, old, [value]) => ({
    bases: list.unchanged(key, old),
    commands: [['LSET', key, old.id, value]],
  }),
  unchanged: (key, old) => [sameValue(['LINDEX', key, old.id], old)],
  remove: (key, old) => ({
    bases: list.unchanged(key, old),
    shortcuts: removalsByValue(key, old),
    freesMemory: true,
    commands: [
      ['LSET', key, old.id, removed],
      ['LREM', key, '1', removed],
    ],
  }),
};

const isMember = (key: string, member: string): Basis => ({
  command: ['SISMEMBER', key, member],
  reply: '1',
});
const freeMember = (key: string, member: string): Basis =>
  free(['SISMEMBER', key, member], '0', 'This member');

const set: Container = {
  columns: ['Member'],
  noun: 'member',
  sizeCommand: 'SCARD',
  needs: { add: 'sadd', edit: 'sadd', remove: 'srem' },
  start: '0',
  addFields: ['Member'],
  editFields: ['Member'],
  readPage: (key, at, count) => ['SSCAN', key, at, 'COUNT', String(count)],
  page: (reply) => {
    const [cursor, members] = listOf(reply);
    return scanPage(
      listOf(members).map((member) => elementOf([member])),
      cursor,
    );
  },
  add: (key, [member]) => ({ bases: [freeMember(key, member)], commands: [['SADD', key, member]] }),
  edit: (key, { id }, [member]) => ({
    bases: [isMember(key, id), ...(id === member ? [] : [freeMember(key, member)])],
    commands: [['SADD', key, member], ...(id === member ? [] : [['SREM', key, id]])],
  }),
  unchanged: (key, { id }) => [isMember(key, id)],
  remove: (key, { id }) => ({ bases: [isMember(key, id)], commands: [['SREM', key, id]] }),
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

const unscored = (key: string, member: string): Basis =>
  free(['ZSCORE', key, member], null, 'This member');

const sortedSet: Container = {
  columns: ['Member', 'Score'],
  noun: 'member',
  sizeCommand: 'ZCARD',
  needs: { add: 'zadd', edit: 'zadd', remove: 'zrem' },
  start: '0',
  addFields: ['Member', 'Score'],
  editFields: ['Member', 'Score'],
  readPage: (key, at, count) => ['ZRANGE', key, at, rangeEnd(at, count), 'WITHSCORES'],
  page: (reply, at, count) => rankedPage(pairsOf(reply).map(elementOf), at, count),
  add: (key, [member, score]) => ({
    bases: [unscored(key, member)],
    commands: [['ZADD', key, score, member]],
  }),
  edit: (key, old, [member, score]) => ({
    bases: [
      ...sortedSet.unchanged(key, old),
      ...(old.id === member ? [] : [unscored(key, member)]),
    ],
    commands: [
      ['ZADD', key, checkedScore(score), member],
      ...(old.id === member ? [] : [['ZREM', key, old.id]]),
    ],
  }),
  unchanged: (key, old) => [sameValue(['ZSCORE', key, old.id], old)],
  remove: (key, old) => ({
    bases: sortedSet.unchanged(key, old),
    commands: [['ZREM', key, old.id]],
  }),
};

const stream: Container = {
  columns: ['ID', 'Fields'],
  noun: 'entry',
  sizeCommand: 'XLEN',
  needs: { add: 'xadd', remove: 'xdel' },
  start: '+',
  addFields: ['Field', 'Value'],
  editFields: [],
  readPage: (key, at, count) => ['XREVRANGE', key, at, '-', 'COUNT', String(count)],
  page: (reply, _, count) => {
    const elements = listOf(reply).map((entry) => {
      const [id, fields] = listOf(entry);
      return elementOf([id, ...listOf(fields)]);
    });
    const last = elements.at(-1)?.id;
    return { elements, next: elements.length < count ? undefined : `(${last}` };
  },
  add: (key, fields) => ({ commands: [['XADD', key, '*', ...fields]] }),
  unchanged: (key, { id }) => [{ command: ['XRANGE', key, id, id], reply: id }],
  remove: (key, { id }) => ({ commands: [['XDEL', key, id]] }),
};

const arrayIndexMax = 2n ** 64n - 2n;

const array: Container = {
  columns: ['Index', 'Value'],
  noun: 'element',
  sizeCommand: 'ARCOUNT',
  needs: { add: 'arset', edit: 'arset', remove: 'ardel' },
  start: '0',
  addFields: ['Index', 'Value'],
  editFields: ['Value'],
  readPage: (key, at, count) => ['ARSCAN', key, at, String(arrayIndexMax), 'LIMIT', String(count)],
  page: (reply, _, count) => {
    const elements = pairsOf(reply).map(elementOf);
    const next = BigInt(elements.at(-1)?.id ?? 0) + 1n;
    const isLast = elements.length < count || next > arrayIndexMax;
    return { elements, next: isLast ? undefined : String(next) };
  },
  add: (key, [index, value]) => ({
    bases: [free(['ARGET', key, index], null, 'An element with this index')],
    commands: [['ARSET', key, index, value]],
  }),
  edit: (key, old, [value]) => ({
    bases: array.unchanged(key, old),
    commands: [['ARSET', key, old.id, value]],
  }),
  unchanged: (key, old) => [sameValue(['ARGET', key, old.id], old)],
  remove: (key, old) => ({
    bases: array.unchanged(key, old),
    commands: [['ARDEL', key, old.id]],
  }),
};

const componentsShown = 8;

function vectorText(reply: Reply | undefined): string {
  const components = reply === undefined || isTruncated(reply) ? [] : listOf(reply).map(numberOf);
  const shown = components.slice(0, componentsShown).map((one) => Number(one.toPrecision(4)));
  const more = components.length > componentsShown ? ', ...' : '';
  return components.length === 0 ? byteText(unknown) : shown.join(', ') + more;
}

/** An element without attributes has the same reply to VGETATTR as one that is gone. */
function unchangedVector(key: string, { id, parts: [, attributes] }: Element): Basis[] {
  const exists = { command: ['VISMEMBER', key, id], reply: '1' };
  if (attributes === byteText(unknown)) return [exists];
  return [exists, { command: ['VGETATTR', key, id], reply: attributes || null }];
}

const vectorSet: Container = {
  columns: ['Element', 'Attributes', 'Vector'],
  noun: 'element',
  sizeCommand: 'VCARD',
  needs: { add: 'vadd', edit: 'vsetattr', remove: 'vrem' },
  start: '-',
  // Use small pages, because VEMB returns whole vectors and the replies to one HTTP request are
  // limited to 2 MiB in total.
  pageSize: 20,
  addFields: ['Element', 'Vector', 'Attributes'],
  editFields: ['Attributes'],
  readPage: (key, at, count) => ['VRANGE', key, at, '+', String(count)],
  page: (reply, _, count) => {
    const elements = listOf(reply).map((name) => elementOf([name]));
    const last = elements.at(-1);
    // The start of a name sorts before the name, so a page that began there would repeat it.
    const after = `(${last?.parts[0]}${last?.lengths ? '\xff' : ''}`;
    return { elements, next: elements.length < count ? undefined : after };
  },
  details: {
    read: (key, elements) =>
      ['VGETATTR', 'VEMB'].flatMap((name) => elements.map(({ id }) => [name, key, id])),
    parts: (replies, index) => [
      errorOf(replies[index]) === undefined && !isTruncated(replies[index])
        ? bytesOf(replies[index])
        : byteText(unknown),
      vectorText(replies[replies.length / 2 + index]),
    ],
  },
  add: (key, [element, vector, attributes]) => {
    const values = vector.match(/[^\s,[\]]+/g) ?? [];
    const more = attributes === '' ? [] : ['SETATTR', attributes];
    return {
      bases: [free(['VISMEMBER', key, element], '0', 'This element')],
      commands: [['VADD', key, 'VALUES', String(values.length), ...values, element, ...more]],
    };
  },
  edit: (key, old, [attributes]) => ({
    bases: unchangedVector(key, old),
    commands: [['VSETATTR', key, old.id, attributes]],
  }),
  unchanged: unchangedVector,
  remove: (key, old) => ({ bases: unchangedVector(key, old), commands: [['VREM', key, old.id]] }),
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
