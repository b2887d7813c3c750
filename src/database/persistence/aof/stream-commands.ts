/**
 * Writes the commands that recreate a stream: an XADD per entry, XSETID for the metadata, then the
 * groups with their consumers and pending entries.
 *
 *   begin(ref) ──▶ write(key) until it returns false
 */

import { unreachable } from '../../../common/base/assert.ts';
import { bigintOf } from '../../../common/base/number.ts';
import type { View } from '../../../storage/memory/view.ts';
import { Element } from '../../../storage/structures/element.ts';
import { Id } from '../../../storage/structures/id.ts';
import { IdCursor, count as idCount } from '../../../storage/structures/id-tree.ts';
import { byteLength } from '../../../storage/structures/listpack.ts';
import { blockCount, blockIn, readName } from '../../../storage/values/named-blocks.ts';
import {
  greatestId,
  StreamCursor,
  smallestId,
  streamLength,
  streamWords,
} from '../../../storage/values/stream/stream-cursor.ts';
import { pendingWords } from '../../../storage/values/stream/stream-deliveries.ts';
import {
  consumerWords,
  groupWords,
  isKeeper,
  pendingCount,
} from '../../../storage/values/stream/stream-groups.ts';
import { streamIdText } from '../../../storage/values/stream/stream-id.ts';
import { idAt, int64At } from '../../../storage/values/stream/stream-words.ts';
import { rootOf } from '../../../storage/values/value.ts';
import type { RequestOutput } from './request-output.ts';
import { Placeholders } from './stream-placeholders.ts';
import { type StateCommand, stateCommands } from './stream-state-commands.ts';

type Part = 'entries' | 'groups' | 'consumers' | 'pending' | 'state';

/** The approximate size of a consumer or a pending entry in a DUMP payload. */
const groupItemBytes = 48;

/** Returns true if the stream has consumer groups, and a size of at most about `bytesMax`. */
export function hasGroupsWithin(view: View, ref: number, bytesMax: number): boolean {
  const root = rootOf(view, ref);
  const groups = view.i32(root, streamWords.groups);
  if (blockCount(view, groups) === 0) return false;
  let bytes = 0;
  for (let i = 0; i < blockCount(view, groups); i++) {
    const group = blockIn(view, groups, i);
    bytes += groupItemBytes * blockCount(view, view.i32(group, groupWords.consumers));
    bytes += groupItemBytes * idCount(view, view.i32(group, groupWords.pending));
  }
  const nodes = new IdCursor(view);
  let isMore = nodes.first(view.i32(root, streamWords.nodes));
  for (; isMore && bytes <= bytesMax; isMore = nodes.next())
    bytes += byteLength(view, nodes.word(0));
  return bytes <= bytesMax;
}

export class StreamCommands {
  readonly #view: View;
  readonly #output: RequestOutput;
  readonly #entries: StreamCursor;
  readonly #group = new Element();
  readonly #consumer = new Element();
  readonly #id = new Id();
  readonly #pending: IdCursor;
  readonly #all: IdCursor;
  #part: Part = 'entries';
  #root = 0;
  #placeholders!: Placeholders;
  #isMore = false;
  #groupRef = 0;
  #consumerRef = 0;
  #nextGroup = 0;
  #nextConsumer = 0;
  readonly #usesRedis88: boolean;
  #state: Iterator<StateCommand> | undefined;

  constructor(view: View, output: RequestOutput, usesRedis88: boolean) {
    this.#usesRedis88 = usesRedis88;
    this.#view = view;
    this.#output = output;
    this.#entries = new StreamCursor(view);
    this.#pending = new IdCursor(view);
    this.#all = new IdCursor(view);
  }

  begin(ref: number): void {
    const view = this.#view;
    const root = rootOf(view, ref);
    this.#root = root;
    this.#placeholders = new Placeholders(view, root);
    this.#nextGroup = 0;
    this.#entries.begin(root, smallestId, greatestId, true);
    this.#isMore = this.#entries.next();
    this.#part = 'entries';
  }

  /** Writes the next command for the stream `key`. Returns false if none is left. */
  write(key: Element): boolean {
    switch (this.#part) {
      case 'entries':
        this.#entry(key);
        return true;
      case 'groups':
        return this.#createGroup(key);
      case 'consumers':
        return this.#createConsumer(key);
      case 'pending':
        this.#claim(key);
        return true;
      case 'state':
        return this.#writeState(key);
      default:
        return unreachable(this.#part);
    }
  }

  #text(...words: readonly string[]): void {
    for (const word of words) this.#output.text(word);
  }

  #entry(key: Element): void {
    const output = this.#output;
    const entries = this.#entries;
    const placeholder = this.#placeholders.takeBefore(this.#isMore ? entries.id : undefined);
    if (placeholder !== undefined)
      this.#command(key, ['XADD', streamIdText(placeholder), 'x', 'y']);
    else if (this.#isMore) {
      output.head(3 + 2 * entries.pairs);
      this.#text('XADD');
      output.element(key);
      this.#text(streamIdText(entries.id));
      while (entries.pairs > 0) {
        entries.readPair();
        output.element(entries.field);
        output.element(entries.value);
      }
      this.#isMore = entries.next();
    } else {
      const { count, last } = this.#placeholders;
      const length = streamLength(this.#view, this.#root) + count;
      // Create the empty stream by adding a dummy entry and trimming it in the same command.
      if (length === 0) this.#command(key, ['XADD', 'MAXLEN', '0', '0-1', 'x', 'y']);
      this.#command(key, count === 0 ? this.#facts() : this.#facts(last, BigInt(length)));
      this.#part = 'groups';
    }
  }

  /** While the stream has placeholders, XSETID accepts only values that cover them. */
  #facts(idMin = smallestId, addedMin = 0n): StateCommand {
    const lastId = idAt(this.#view, this.#root, streamWords.lastId, this.#id);
    const added = int64At(this.#view, this.#root, streamWords.entriesAdded);
    return [
      'XSETID',
      streamIdText(lastId.compare(idMin) < 0 ? idMin : lastId),
      'ENTRIESADDED',
      String(added < addedMin ? addedMin : added),
      'MAXDELETEDID',
      this.#idText(this.#root, streamWords.deletedId),
    ];
  }

  *#lastCommands(): Generator<StateCommand> {
    if (this.#usesRedis88) yield* stateCommands(this.#view, this.#root);
    if (this.#placeholders.count === 0) return;
    yield* this.#placeholders.removals();
    yield this.#facts();
  }

  #idText(ref: number, word: number): string {
    return streamIdText(idAt(this.#view, ref, word, this.#id));
  }

  #createGroup(key: Element): boolean {
    const view = this.#view;
    const groups = view.i32(this.#root, streamWords.groups);
    if (this.#nextGroup === blockCount(view, groups)) {
      this.#state = this.#lastCommands();
      this.#part = 'state';
      return this.#writeState(key);
    }
    const group = blockIn(view, groups, this.#nextGroup++);
    this.#groupRef = group;
    this.#nextConsumer = 0;
    this.#part = 'consumers';
    readName(view, group, this.#group);
    this.#output.head(7);
    this.#text('XGROUP', 'CREATE');
    this.#output.element(key);
    this.#output.element(this.#group);
    this.#text(
      this.#idText(group, groupWords.lastId),
      'ENTRIESREAD',
      String(int64At(view, group, groupWords.entriesRead)),
    );
    return true;
  }

  /**
   * Writes the command that creates the next consumer. A consumer with pending entries is created
   * by the XCLAIM for its first entry. Any other consumer is created by XGROUP CREATECONSUMER.
   */
  #createConsumer(key: Element): boolean {
    const view = this.#view;
    const consumers = view.i32(this.#groupRef, groupWords.consumers);
    if (this.#nextConsumer === blockCount(view, consumers)) return this.#createGroup(key);
    const consumer = blockIn(view, consumers, this.#nextConsumer++);
    this.#consumerRef = consumer;
    const isIdle = pendingCount(view, consumer) === 0;
    if ((isIdle || this.#usesRedis88) && isKeeper(view, consumer)) return this.#createConsumer(key);
    if (!isIdle) {
      this.#pending.first(view.i32(consumer, consumerWords.pending));
      this.#part = 'pending';
      this.#claim(key);
      return true;
    }
    this.#readNames();
    this.#output.head(5);
    this.#text('XGROUP', 'CREATECONSUMER');
    this.#output.element(key);
    this.#output.element(this.#group);
    this.#output.element(this.#consumer);
    return true;
  }

  #writeState(key: Element): boolean {
    const next = this.#state?.next();
    if (next === undefined || next.done === true) return false;
    if (next.value.length > 0) this.#command(key, next.value);
    return true;
  }

  #command(key: Element, [name, ...args]: StateCommand): void {
    this.#output.head(2 + args.length);
    this.#text(name);
    this.#output.element(key);
    this.#text(...args);
  }

  /**
   * Reads the group and consumer names again. This is needed before each command, because the names
   * point into the view's memory, and other operations on the view can invalidate them.
   */
  #readNames(): void {
    readName(this.#view, this.#groupRef, this.#group);
    readName(this.#view, this.#consumerRef, this.#consumer);
  }

  #claim(key: Element): void {
    this.#readNames();
    const output = this.#output;
    const all = this.#all;
    const { deliveries, time } = pendingWords;
    const id = this.#pending.readId(this.#id);
    all.find(this.#view.i32(this.#groupRef, groupWords.pending), id);
    output.head(12);
    this.#text('XCLAIM');
    output.element(key);
    output.element(this.#group);
    output.element(this.#consumer);
    this.#text('0', streamIdText(id), 'TIME', wordsText(all, time));
    this.#text('RETRYCOUNT', wordsText(all, deliveries), 'JUSTID', 'FORCE');
    if (!this.#pending.next()) this.#part = 'consumers';
  }
}

/** Formats the int64 stored in two 32-bit words of the cursor's current entry. */
function wordsText(ids: IdCursor, word: number): string {
  return String(bigintOf(ids.word(word), ids.word(word + 1)));
}
