/**
 * Checksums of a stream, in parts: for each group its consumers and its pending entries, and then
 * the entries of the stream.
 *
 *   position = section | group | consumer, or the four words of an ID
 *
 * (1) Two things follow each member's own clock and are left out: when a consumer was last seen or
 *     active, and which messages of idempotent producers are still remembered.
 */
import type { Arena } from '../../../storage/memory/arena.ts';
import { Element } from '../../../storage/structures/element.ts';
import { Id } from '../../../storage/structures/id.ts';
import { IdCursor } from '../../../storage/structures/id-tree.ts';
import { blockCount, blockIn, isNameless, readName } from '../../../storage/values/named-blocks.ts';
import {
  greatestId,
  StreamCursor,
  streamLength,
  streamWords,
} from '../../../storage/values/stream/stream-cursor.ts';
import { pendingWords } from '../../../storage/values/stream/stream-deliveries.ts';
import { groupWords, pendingCount } from '../../../storage/values/stream/stream-groups.ts';
import type { StreamProducers } from '../../../storage/values/stream/stream-producers.ts';
import { type ElementSum, partElements } from './element-sum.ts';

const sections = { consumers: 0, pending: 1, entries: 2 } as const;
const idWords = 4;
const int64Words = 2;

type Position = readonly number[];

export class StreamSums {
  readonly #arena: Arena;
  readonly #producers: StreamProducers;
  readonly #sum: ElementSum;
  readonly #entries: StreamCursor;
  readonly #pending: IdCursor;
  readonly #id = new Id();
  readonly #name = new Element();

  constructor(arena: Arena, producers: StreamProducers, sum: ElementSum) {
    this.#producers = producers;
    this.#arena = arena;
    this.#sum = sum;
    this.#entries = new StreamCursor(arena);
    this.#pending = new IdCursor(arena);
  }

  /** Adds the stream's own numbers. Returns how many parts it has at most. */
  head(root: number): number {
    const arena = this.#arena;
    const groups = arena.i32(root, streamWords.groups);
    const groupCount = blockCount(arena, groups);
    let elements = streamLength(arena, root);
    this.#sum.number(elements).word(groupCount);
    this.#addWords(root, streamWords.lastId, idWords);
    this.#addWords(root, streamWords.deletedId, idWords);
    this.#addWords(root, streamWords.entriesAdded, int64Words);
    const { most, seconds } = this.#producers.settingsOf(root);
    this.#sum.word(most).word(seconds);
    for (let i = 0; i < groupCount; i++) {
      const group = blockIn(arena, groups, i);
      elements += pendingCount(arena, group);
      elements += blockCount(arena, arena.i32(group, groupWords.consumers));
    }
    return 2 * groupCount + 1 + Math.ceil(elements / partElements);
  }

  /** Adds one part. Returns the position of the next, if there is one. */
  part(
    root: number,
    [section = sections.consumers, index = 0, ...rest]: Position,
  ): Position | undefined {
    const groups = this.#arena.i32(root, streamWords.groups);
    const [high = 0, highLow = 0, low = 0, lowLow = 0] = rest;
    this.#id.set(high | 0, highLow | 0, low | 0, lowLow | 0);
    if (section === sections.entries) return this.#addEntries(root);
    if (index >= blockCount(this.#arena, groups)) {
      this.#id.set(0, 0, 0, 0);
      return this.#addEntries(root);
    }
    const group = blockIn(this.#arena, groups, index);
    if (section === sections.pending) return this.#addPending(group, index);
    return this.#addConsumers(group, index, high);
  }

  #addConsumers(group: number, index: number, from: number): Position {
    const arena = this.#arena;
    const consumers = arena.i32(group, groupWords.consumers);
    const count = blockCount(arena, consumers);
    const end = Math.min(count, from + partElements);
    this.#addName(group);
    this.#addWords(group, groupWords.lastId, idWords);
    this.#addWords(group, groupWords.entriesRead, int64Words);
    // The hidden owner of released entries comes first. It may exist without any.
    const hidden = count > 0 && isNameless(arena, blockIn(arena, consumers, 0)) ? 1 : 0;
    for (let i = from + hidden; i < Math.min(count, end + hidden); i++) {
      this.#addName(blockIn(arena, consumers, i));
    }
    return end < count ? [sections.consumers, index, end] : [sections.pending, index];
  }

  #addPending(group: number, index: number): Position {
    const cursor = this.#pending;
    const { consumer, deliveries, time } = pendingWords;
    let isMore = cursor.seek(this.#arena.i32(group, groupWords.pending), this.#id);
    for (let i = 0; isMore && i < partElements; i++, isMore = cursor.next()) {
      const owner = cursor.word(consumer);
      this.#addId(cursor.readId(this.#id));
      this.#addName(owner);
      this.#sum.word(cursor.word(deliveries)).word(cursor.word(deliveries + 1));
      // A released entry has a queue position instead of a time, and loading renumbers those.
      if (isNameless(this.#arena, owner)) continue;
      this.#sum.word(cursor.word(time)).word(cursor.word(time + 1));
    }
    if (!isMore) return [sections.consumers, index + 1];
    return [sections.pending, index, ...wordsOf(cursor.readId(this.#id))];
  }

  #addEntries(root: number): Position | undefined {
    const cursor = this.#entries;
    cursor.begin(root, this.#id, greatestId, true);
    for (let i = 0; cursor.next(); i++) {
      if (i === partElements) return [sections.entries, 0, ...wordsOf(cursor.id)];
      this.#addId(cursor.id);
      while (cursor.pairs > 0) {
        cursor.readPair();
        this.#sum.element(cursor.field).element(cursor.value);
      }
    }
    return undefined;
  }

  #addName(block: number): void {
    readName(this.#arena, block, this.#name);
    this.#sum.element(this.#name);
  }

  #addId({ high, highLow, low, lowLow }: Id): void {
    this.#sum.word(high).word(highLow).word(low).word(lowLow);
  }

  #addWords(block: number, first: number, count: number): void {
    for (let i = 0; i < count; i++) this.#sum.word(this.#arena.i32(block, first + i));
  }
}

function wordsOf({ high, highLow, low, lowLow }: Id): number[] {
  return [high >>> 0, highLow >>> 0, low >>> 0, lowLow >>> 0];
}
