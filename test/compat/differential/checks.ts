/**
 * The ways to compare two replies. Each converts a reply to a canonical string, and the strings
 * must be equal.
 *
 *     exact        the raw bytes
 *     unordered    elements of an array or a set, in any order
 *     pairs        alternating names and values, or a map, in any order
 *     scan         a cursor, and elements in any order
 *     scan-pairs   a cursor, and pairs in any order
 *     sample       random elements: their count, and that all occur in the previous reply
 *     near         numbers that depend on the clock
 *     aged         exact, except for the times of stream entries and consumers
 *     shape        only the reply type
 *     hello        exact, except for the server's identity
 *     clients      client lines, without addresses, times and byte counts
 *     info         the INFO counters that depend only on the commands sent
 *     described    COMMAND metadata, without prose
 *     slow         slow log entries, without times
 *
 * An EXEC reply is compared element by element, using the check of each queued command.
 */
import type { Reply } from '../../../src/common/resp/reply.ts';
import { clientsText, describedText, infoText, slowText } from './introspection.ts';
import type { Received, Words } from './wire.ts';

export interface Command {
  readonly words: Words;
  readonly check: Check;
}

export type Check =
  | 'exact'
  | 'unordered'
  | 'pairs'
  | 'scan'
  | 'scan-pairs'
  | 'sample'
  | 'near'
  | 'aged'
  | 'shape'
  | 'hello'
  | 'clients'
  | 'info'
  | 'described'
  | 'slow'
  /** For EXEC: the queued commands. */
  | readonly Command[];

/** Clock-dependent numbers are rounded to this unit. */
const nearStep = 60_000;

/** `before` is the reply to the previous command. */
export function canonical(check: Check, received: Received, before: Reply | undefined): string {
  const { reply, raw } = received;
  if (reply.is === 'error') return raw;
  if (typeof check !== 'string') return raw;
  switch (check) {
    case 'exact':
      return raw;
    case 'shape':
      return reply.is;
    case 'unordered':
      return sortedText(reply);
    case 'pairs':
      return pairsText(reply);
    case 'scan':
    case 'scan-pairs':
      return scanText(reply, check === 'scan' ? sortedText : pairsText);
    case 'sample':
      return sampleText(reply, before);
    case 'near':
      return nearText(reply);
    case 'aged':
      return agedText(reply);
    case 'hello':
      return withoutNames(raw);
    case 'clients':
      return clientsText(bytesOf(reply));
    case 'info':
      return infoText(bytesOf(reply));
    case 'described':
      return describedText(reply);
    case 'slow':
      return slowText(reply, text);
  }
}

function bytesOf(reply: Reply): string {
  const hasBytes = reply.is === 'bulk' || reply.is === 'verbatim';
  return hasBytes ? Buffer.from(reply.bytes).toString('latin1') : text(reply);
}

/** Removes server-specific details from a HELLO reply or a MONITOR line. */
export function withoutNames(raw: string): string {
  return raw
    .replace(/(version\r\n)\$\d+\r\n[^\r]*/, '$1')
    .replace(/(id\r\n:)\d+/, '$1')
    .replace(/(modules\r\n)\*\d+\r\n(?:[*%]\d+\r\n\$4\r\nname\r\n[^*]*\*0\r\n)*/g, '$1')
    .replace(/^\+\d+\.\d+ \[(\d+) [^\]]*\]/, '+[$1]');
}

/**
 * Returns the sorted elements of a full scan, or its error. Numbers are normalized for sorting, so
 * that their formatting does not affect the order. `differences.ts` decides whether a difference in
 * formatting is acceptable.
 */
export function scannedText(replies: readonly Received[]): string {
  const found = new Set<string>();
  for (const { reply, raw } of replies) {
    const elements = items(reply)?.[1];
    if (elements === undefined) return raw;
    for (const element of items(elements) ?? []) found.add(text(element));
  }
  return [...found]
    .sort((one, other) => compare(numberIn(one), numberIn(other)) || compare(one, other))
    .join('\n');
}

function numberIn(element: string): string {
  const number = Number(element.replaceAll('"', ''));
  return Number.isNaN(number) ? element : `"${number}"`;
}

function compare(one: string, other: string): number {
  return one < other ? -1 : Number(one > other);
}

/** Returns the elements of an EXEC reply, if there is one for each command. */
export function transactionReplies(
  commands: readonly Command[],
  { reply }: Received,
): readonly Received[] | undefined {
  if (reply.is !== 'array' || reply.items.length !== commands.length) return undefined;
  return reply.items.map((item) => ({ reply: item, raw: text(item) }));
}

/** Serializes a reply. Different replies give different strings. */
export function text(reply: Reply): string {
  switch (reply.is) {
    case 'simple':
    case 'error':
    case 'bignumber':
      return `${reply.is} ${reply.text}`;
    case 'double':
      return `double ${reply.text}`;
    case 'integer':
    case 'boolean':
      return `${reply.is} ${reply.value}`;
    case 'bulk':
      return JSON.stringify(Buffer.from(reply.bytes).toString('latin1'));
    case 'verbatim':
      return `${reply.format} ${JSON.stringify(Buffer.from(reply.bytes).toString('latin1'))}`;
    case 'null':
      return 'null';
    case 'map':
      return `map {${reply.entries.map(([key, value]) => `${text(key)}: ${text(value)}`).join()}}`;
    case 'attribute':
      return `attribute ${reply.entries.length} ${text(reply.reply)}`;
    default:
      return `${reply.is} [${reply.items.map(text).join()}]`;
  }
}

/** The elements of an aggregate; undefined for anything else. */
function items(reply: Reply): readonly Reply[] | undefined {
  return 'items' in reply ? reply.items : undefined;
}

function sortedText(reply: Reply): string {
  const elements = items(reply);
  if (elements === undefined) return text(reply);
  return `${reply.is} [${elements.map(text).sort().join()}]`;
}

function pairsText(reply: Reply): string {
  if (reply.is === 'map') {
    const entries = reply.entries.map(([key, value]) => `${text(key)}: ${text(value)}`);
    return `map {${entries.sort().join()}}`;
  }
  const elements = items(reply);
  if (elements === undefined || elements.length % 2 !== 0) return text(reply);
  const pairs: string[] = [];
  for (let i = 0; i < elements.length; i += 2) {
    pairs.push(`${text(elements[i])}: ${text(elements[i + 1])}`);
  }
  return `${reply.is} {${pairs.sort().join()}}`;
}

function scanText(reply: Reply, rest: (reply: Reply) => string): string {
  const elements = items(reply);
  if (elements?.length !== 2) return text(reply);
  return `${text(elements[0])} ${rest(elements[1])}`;
}

function sampleText(reply: Reply, before: Reply | undefined): string {
  const elements = items(reply) ?? [reply];
  const known = new Set(before === undefined ? [] : leaves(before));
  const drawn = leaves(reply);
  const foreign = drawn.filter((leaf) => leaf !== 'null' && !known.has(leaf));
  const isNull = reply.is === 'null';
  return `${isNull ? 'null' : reply.is} of ${elements.length}, foreign: ${foreign.join()}`;
}

function leaves(reply: Reply): string[] {
  if (reply.is === 'map') return reply.entries.flatMap(([key, value]) => [text(key), text(value)]);
  const elements = items(reply);
  return elements === undefined ? [text(reply)] : elements.flatMap(leaves);
}

/** XINFO fields that hold a time or an age. */
const ages = /^"(idle|inactive|seen-time|active-time)"$/;
const streamId = /^"\d+-\d+"$/;

/**
 * Returns the reply as a string, with times masked. A pending entry is recognized by its elements:
 * an ID, an optional consumer, a time or age, and a delivery count.
 */
function agedText(reply: Reply): string {
  if (reply.is === 'map') {
    const entries = reply.entries.map(([key, value]) => {
      return `${text(key)}: ${ages.test(text(key)) ? value.is : agedText(value)}`;
    });
    return entries.join();
  }
  const elements = items(reply);
  if (elements === undefined) return text(reply);
  const last = elements.length - 1;
  const isPending =
    last >= 2 && streamId.test(text(elements[0])) && elements[last].is === 'integer';
  const texts = elements.map((element, i) => {
    const isAge = (isPending && i === last - 1) || (i > 0 && ages.test(text(elements[i - 1])));
    return isAge ? element.is : agedText(element);
  });
  return `${reply.is} [${texts.join()}]`;
}

function nearText(reply: Reply): string {
  const elements = items(reply);
  if (elements !== undefined) return `${reply.is} [${elements.map(nearText).join()}]`;
  if (reply.is !== 'integer' || reply.value < nearStep) return text(reply);
  return 'a time';
}
