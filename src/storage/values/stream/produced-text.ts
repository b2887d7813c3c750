/**
 * Serializes a stream's idempotent producer (IDMP) state for replicas and files, in a format that
 * other servers ignore (docs/formats/stream.md). A few other changes that no
 * portable command can make use the same format. There are six kinds of payload, with these
 * parts:
 *
 *   message    key, producer, message, entry ID, message, entry ID, …
 *   settings   key, seconds, message limit; optionally the counts of added and duplicate messages
 *   deleted    key, `max-deleted-entry-id` after a trim that was propagated as XDEL
 *   released   key, group, entry ID and delivery count, for XNACK of an entry that was deleted
 *   consumer   key, group, consumer, and the times at which it was last seen and last active
 *   unused     key, of a stream that has no IDMP state and therefore follows the directives
 *
 * In the lists of parts, `message` stands for the ID that the producer chose for a message.
 * `seconds` is how long such IDs are retained.
 *
 * A leading character identifies the kind. Each part is written as its length, a colon, and its
 * content with one character per byte.
 */

import { latin1, latin1Bytes } from '../../../common/base/bytes.ts';
import { parseInt64 } from '../../../common/base/number.ts';
import type { Arena } from '../../memory/arena.ts';
import type { View } from '../../memory/view.ts';
import { Element } from '../../structures/element.ts';
import { Id } from '../../structures/id.ts';
import { IdCursor } from '../../structures/id-tree.ts';
import { readKey } from '../../structures/record.ts';
import { blockCount, blockIn, readName } from '../named-blocks.ts';
import { rootOf } from '../value.ts';
import type { Streams } from './stream.ts';
import { streamWords } from './stream-cursor.ts';
import { consumerWords, groupWords } from './stream-groups.ts';
import { parseStreamId, streamIdText } from './stream-id.ts';
import {
  limitMax,
  memoryWords,
  type Name,
  producerStats,
  producerWords,
  secondsMax,
} from './stream-producers.ts';
import { int64At, setIdAt } from './stream-words.ts';

/**
 * In the replication stream and in AOF commands, a payload is the argument of a PING, after the
 * prefix `producedMark`. In an RDB file, it is stored in the aux field named `producedField`.
 */
export const producedMark = 'starling:produced ';
export const producedField = 'starling-produced';

const kinds = {
  message: 'm',
  settings: 's',
  deleted: 'd',
  released: 'r',
  consumer: 'c',
  unused: 'u',
} as const;

const timeWords = [consumerWords.seen, consumerWords.active];

function joined(kind: keyof typeof kinds, parts: readonly string[]): string {
  return kinds[kind] + parts.map((part) => `${part.length}:${part}`).join('');
}

export function messageText(key: string, producer: string, message: string, entry: Id): string {
  return joined('message', [key, producer, message, streamIdText(entry)]);
}

export function settingsText(key: string, seconds: number, most: number): string {
  return joined('settings', [key, `${seconds}`, `${most}`]);
}

export function deletedIdText(key: string, id: Id): string {
  return joined('deleted', [key, streamIdText(id)]);
}

export function releasedText(key: string, group: string, id: Id, deliveries: number): string {
  return joined('released', [key, group, streamIdText(id), `${deliveries}`]);
}

/** Yields the IDMP state of the stream: its settings and one string per producer. */
export function* producedTexts(view: View, ref: number): Generator<string> {
  const name = new Element();
  readKey(view, ref, name);
  const memory = view.i32(rootOf(view, ref), streamWords.producers);
  if (memory === 0) return;
  const key = latin1(name.bytes, name.start, name.end);
  const { added, most, recognized, seconds } = producerStats(view, memory);
  yield settingsText(key, seconds, most);
  const producers = view.i32(memory, memoryWords.producers);
  const nameOf = (block: number): string => {
    readName(view, block, name);
    return latin1(name.bytes, name.start, name.end);
  };
  const entries = new IdCursor(view);
  const entry = new Id();
  for (let i = 0; i < blockCount(view, producers); i++) {
    const producer = blockIn(view, producers, i);
    const parts = [key, nameOf(producer)];
    let isMore = entries.first(view.i32(producer, producerWords.order));
    for (; isMore; isMore = entries.next()) {
      parts.push(nameOf(entries.word(0)), streamIdText(entries.readId(entry)));
    }
    yield joined('message', parts);
  }
  yield joined('settings', [key, `${seconds}`, `${most}`, `${added}`, `${recognized}`]);
}

/** Yields the IDMP state, and then the times of the stream's consumers. */
export function* textsWithConsumers(view: View, ref: number): Generator<string> {
  yield* producedTexts(view, ref);
  const name = new Element();
  const textOf = (block: number, read = readName): string => {
    read(view, block, name);
    return latin1(name.bytes, name.start, name.end);
  };
  const groups = view.i32(rootOf(view, ref), streamWords.groups);
  for (let i = 0; i < blockCount(view, groups); i++) {
    const group = blockIn(view, groups, i);
    const consumers = view.i32(group, groupWords.consumers);
    for (let j = 0; j < blockCount(view, consumers); j++) {
      const consumer = blockIn(view, consumers, j);
      const times = timeWords.map((word) => `${int64At(view, consumer, word)}`);
      yield joined('consumer', [textOf(ref, readKey), textOf(group), textOf(consumer), ...times]);
    }
  }
}

/**
 * Yields what the RDB format of Redis 8.8 leaves open. It has settings for every stream, and does
 * not say whether one without messages has its own or follows the directives.
 */
export function* ownershipTexts(view: View, ref: number): Generator<string> {
  const name = new Element();
  readKey(view, ref, name);
  const key = latin1(name.bytes, name.start, name.end);
  const memory = view.i32(rootOf(view, ref), streamWords.producers);
  const stats = memory === 0 ? undefined : producerStats(view, memory);
  if (stats === undefined) yield joined('unused', [key]);
  else if (stats.added === 0n) yield settingsText(key, stats.seconds, stats.most);
}

/** Splits a payload into its parts. Returns undefined if it is malformed. */
function partsOf(text: string): string[] | undefined {
  const parts: string[] = [];
  for (let at = 1; at < text.length;) {
    const colon = text.indexOf(':', at);
    const length = Number(colon < 0 ? Number.NaN : text.slice(at, colon));
    const end = colon + 1 + length;
    if (!Number.isSafeInteger(length) || length < 0 || end > text.length) return undefined;
    parts.push(text.slice(colon + 1, end));
    at = end;
  }
  return parts;
}

/** A parsed payload and the key of the stream that it applies to. */
export interface Produced {
  readonly key: Uint8Array;
  /** For a `message` payload, the entry ID of its last message. */
  readonly entry: Id | undefined;
  /** Applies the payload to the stream whose top-level block is `root`. */
  readonly apply: (streams: Streams, root: number, arena: Arena) => void;
}

export function readProduced(text: string): Produced | undefined {
  const [key, ...parts] = partsOf(text) ?? [];
  if (key === undefined) return undefined;
  const read = {
    [kinds.message]: messages,
    [kinds.settings]: settings,
    [kinds.deleted]: deleted,
    [kinds.released]: released,
    [kinds.consumer]: consumerTimes,
    [kinds.unused]: unused,
  };
  const apply = read[text[0] as keyof typeof read]?.(parts);
  const entry = text[0] === kinds.message ? idOf(parts[parts.length - 1] ?? '') : undefined;
  return apply && { key: latin1Bytes(key), entry, apply };
}

function messages([producer, ...parts]: readonly string[]): Produced['apply'] | undefined {
  const produced: { readonly message: Name; readonly entry: Id }[] = [];
  for (let i = 0; i + 1 < parts.length; i += 2) {
    const entry = idOf(parts[i + 1]);
    if (entry === undefined) return undefined;
    produced.push({ message: nameOf(parts[i]), entry });
  }
  if (produced.length === 0) return undefined;
  return ({ producers }, root) => {
    const memory = producers.memoryOf(root);
    for (const { entry, message } of produced) {
      producers.remember(memory, nameOf(producer), message, entry);
    }
  };
}

function settings(parts: readonly string[]): Produced['apply'] | undefined {
  const [seconds, most, added, recognized] = parts.map((part) => {
    const { bytes, end } = nameOf(part);
    return parseInt64(bytes, 0, end) ?? -1n;
  });
  const isGood =
    seconds > 0n && seconds <= secondsMax && most > 0n && most <= limitMax && !(added < 0n);
  if (!isGood || (parts.length !== 2 && parts.length !== 4)) return undefined;
  return ({ producers }, root) => {
    const memory = producers.memoryOf(root);
    producers.configure(memory, Number(seconds), Number(most));
    if (added !== undefined) producers.setCounts(memory, added, recognized);
  };
}

function deleted([text = '']: readonly string[]): Produced['apply'] | undefined {
  const id = idOf(text);
  return id && ((_streams, root, arena) => setIdAt(arena, root, streamWords.deletedId, id));
}

function released([name = '', text = '', count]: readonly string[]): Produced['apply'] | undefined {
  const id = idOf(text);
  const deliveries = Number(count);
  if (id === undefined || !Number.isInteger(deliveries) || deliveries < 0) return undefined;
  return ({ groups }, root) => {
    const { bytes, end } = nameOf(name);
    const group = groups.find(root, bytes, 0, end);
    if (group !== 0 && groups.findPending(group, id) !== 0) groups.release(group, id, deliveries);
  };
}

function consumerTimes(parts: readonly string[]): Produced['apply'] | undefined {
  const [groupName, name] = parts.slice(0, 2).map(nameOf);
  const times = parts.slice(2).map(Number);
  if (times.length !== 2 || !times.every(Number.isSafeInteger)) return undefined;
  return ({ groups }, root) => {
    const group = groups.find(root, groupName.bytes, 0, groupName.end);
    const consumer = group && groups.findConsumer(group, name.bytes, 0, name.end);
    if (consumer === 0) return;
    for (const [i, word] of timeWords.entries()) groups.setTime(consumer, word, times[i]);
  };
}

function unused(): Produced['apply'] {
  return ({ producers }, root) => {
    while (producers.freeSome(root));
  };
}

function idOf(text: string): Id | undefined {
  const id = new Id();
  const { bytes, end } = nameOf(text);
  return parseStreamId(bytes, 0, end, 0, id) === 'whole' ? id : undefined;
}

function nameOf(text: string): Name {
  const bytes = latin1Bytes(text);
  return { bytes, start: 0, end: bytes.length };
}
