/**
 * A stream's state for idempotent producers (XADD with IDMP). Each message has a message ID, which
 * the producer chooses and which is separate from the stream's entry ID. The state records each
 * producer's latest message IDs, so that duplicates can be detected. The code calls this state the
 * stream's `memory`. The numbers below are offsets of 32-bit words.
 *
 *   memory     0 retention in seconds | 1 maximum messages per producer
 *              2, 3 messages ever added | 4, 5 duplicates detected | 6 producers
 *              7 entry ID ──▶ message, for all producers
 *   producer   1 its messages | 2 entry ID ──▶ message, for this producer
 *   message    1 its producer | 4-7 entry ID
 *
 * Each producer and each message is a memory block that contains a name: the producer ID or the
 * message ID. These blocks are stored in lists sorted by name (named-blocks.ts). The state is
 * allocated on first use.
 *
 * (1) A producer exists as long as it has at least one message.
 */
import type { Arena } from '../../memory/arena.ts';
import type { View } from '../../memory/view.ts';
import { Element } from '../../structures/element.ts';
import { Id } from '../../structures/id.ts';
import { IdCursor, count as idCount } from '../../structures/id-tree.ts';
import type { IdTrees } from '../../structures/id-tree-editor.ts';
import {
  addBlock,
  blockCount,
  createBlock,
  findBlock,
  listBytes,
  readName,
  removeBlock,
} from '../named-blocks.ts';
import { streamWords } from './stream-cursor.ts';
import { idAt, incrementAt, int64At, setIdAt, setInt64At } from './stream-words.ts';

export const memoryWords = {
  seconds: 0,
  most: 1,
  added: 2,
  recognized: 4,
  producers: 6,
  messages: 7,
} as const;
const memoryBytes = 32;
export const producerWords = { messages: 1, order: 2 } as const;
export const messageWords = { producer: 1, entry: 4 } as const;

/** Upper limits for the retention time and for the messages per producer. */
export const secondsMax = 86_400;
export const limitMax = 10_000;

/** The defaults of `stream-idmp-duration` and `stream-idmp-maxsize`. */
export const defaultSeconds = 100;
export const defaultLimit = 100;

/** Maximum number of expired messages removed per call. */
const forgottenAtOnce = 100;

/** A producer ID or message ID, given as bytes[start, end). */
export interface Name {
  readonly bytes: Uint8Array;
  readonly start: number;
  readonly end: number;
}

export class StreamProducers {
  /** `stream-idmp-duration` and `stream-idmp-maxsize`, for streams without their own settings. */
  secondsDefault = defaultSeconds;
  mostDefault = defaultLimit;
  /** Number of streams that have IDMP state. */
  size = 0;
  readonly #arena: Arena;
  readonly #trees: IdTrees;
  readonly #cursor: IdCursor;
  readonly #id = new Id();

  constructor(arena: Arena, trees: IdTrees) {
    this.#arena = arena;
    this.#trees = trees;
    this.#cursor = new IdCursor(arena);
  }

  /** Returns the stream's IDMP state, creating it if necessary. */
  memoryOf(root: number): number {
    const arena = this.#arena;
    const known = arena.i32(root, streamWords.producers);
    if (known !== 0) return known;
    const memory = arena.alloc(memoryBytes);
    arena.fill(memory, 0, memoryBytes, 0);
    arena.setI32(memory, memoryWords.seconds, this.secondsDefault);
    arena.setI32(memory, memoryWords.most, this.mostDefault);
    arena.setI32(memory, memoryWords.messages, this.#trees.create(1));
    arena.setI32(root, streamWords.producers, memory);
    this.size++;
    return memory;
  }

  /** Returns the settings that are in effect for a stream, without creating its IDMP state. */
  settingsOf(root: number): { readonly seconds: number; readonly most: number } {
    const memory = this.#arena.i32(root, streamWords.producers);
    if (memory === 0) return { seconds: this.secondsDefault, most: this.mostDefault };
    return producerStats(this.#arena, memory);
  }

  /** Removes a bounded number of expired messages. */
  expire(memory: number, nowMs: number): void {
    const arena = this.#arena;
    const lastMs = nowMs - 1000 * arena.i32(memory, memoryWords.seconds);
    const messages = arena.i32(memory, memoryWords.messages);
    for (let left = forgottenAtOnce; left > 0 && this.#cursor.first(messages); left--) {
      if (this.#cursor.readId(this.#id).first > lastMs) return;
      this.#forget(memory, this.#cursor.word(0));
    }
  }

  /** Returns true if the message is a duplicate, and stores its original entry ID in `entry`. */
  recognize(memory: number, producer: Name, message: Name, nowMs: number, entry: Id): boolean {
    const arena = this.#arena;
    this.expire(memory, nowMs);
    const found = this.#find(memory, producer, message);
    if (found === 0) return false;
    idAt(arena, found, messageWords.entry, entry);
    if (entry.first <= nowMs - 1000 * arena.i32(memory, memoryWords.seconds)) {
      this.#forget(memory, found);
      return false;
    }
    incrementAt(arena, memory, memoryWords.recognized);
    return true;
  }

  /** Like `recognize`, but ignores the message's age and does not count a duplicate. */
  find(memory: number, producer: Name, message: Name, entry: Id): boolean {
    const found = this.#find(memory, producer, message);
    if (found !== 0) idAt(this.#arena, found, messageWords.entry, entry);
    return found !== 0;
  }

  #find(memory: number, producer: Name, message: Name): number {
    const known = findIn(this.#arena, arenaWord(this.#arena, memory, 'producers'), producer);
    if (known === 0) return 0;
    return findIn(this.#arena, this.#arena.i32(known, producerWords.messages), message);
  }

  /**
   * Records the entry ID of a message. If the producer has an earlier message with the same message
   * ID, that message is replaced.
   */
  remember(memory: number, producer: Name, message: Name, entry: Id): void {
    const arena = this.#arena;
    const trees = this.#trees;
    const former = this.#find(memory, producer, message);
    if (former !== 0) this.#forget(memory, former);
    const all = arena.i32(memory, memoryWords.messages);
    // An RDB file may list the same entry ID twice.
    if (!trees.insert(all, entry)) return;
    const added = createBlock(arena, message.bytes, message.start, message.end);
    trees.setWord(0, added);
    const owner = this.#producer(memory, producer);
    arena.setI32(added, messageWords.producer, owner);
    setIdAt(arena, added, messageWords.entry, entry);
    const own = arena.i32(owner, producerWords.order);
    trees.insert(own, entry);
    trees.setWord(0, added);
    const list = addBlock(arena, arena.i32(owner, producerWords.messages), added);
    arena.setI32(owner, producerWords.messages, list);
    incrementAt(arena, memory, memoryWords.added);
    while (idCount(arena, own) > arena.i32(memory, memoryWords.most)) {
      this.#cursor.first(own);
      this.#forget(memory, this.#cursor.word(0));
    }
  }

  #producer(memory: number, name: Name): number {
    const arena = this.#arena;
    const all = arena.i32(memory, memoryWords.producers);
    const known = findIn(arena, all, name);
    if (known !== 0) return known;
    const producer = createBlock(arena, name.bytes, name.start, name.end);
    arena.setI32(producer, producerWords.messages, 0);
    arena.setI32(producer, producerWords.order, this.#trees.create(1));
    arena.setI32(memory, memoryWords.producers, addBlock(arena, all, producer));
    return producer;
  }

  #forget(memory: number, message: number): void {
    const arena = this.#arena;
    const trees = this.#trees;
    const entry = idAt(arena, message, messageWords.entry, this.#id);
    const producer = arena.i32(message, messageWords.producer);
    const own = arena.i32(producer, producerWords.order);
    trees.remove(arena.i32(memory, memoryWords.messages), entry);
    trees.remove(own, entry);
    const list = removeBlock(arena, arena.i32(producer, producerWords.messages), message);
    arena.setI32(producer, producerWords.messages, list);
    arena.free(message);
    if (list !== 0) return;
    const all = removeBlock(arena, arena.i32(memory, memoryWords.producers), producer);
    arena.setI32(memory, memoryWords.producers, all);
    trees.free(own);
    arena.free(producer);
  }

  /**
   * Sets the retention time and the message limit. If either value changes, drops all recorded
   * messages and returns true.
   */
  configure(memory: number, seconds: number, most: number): boolean {
    const arena = this.#arena;
    const isSame =
      seconds === arena.i32(memory, memoryWords.seconds) &&
      most === arena.i32(memory, memoryWords.most);
    if (isSame) return false;
    while (this.#forgetSome(memory));
    arena.setI32(memory, memoryWords.seconds, seconds);
    arena.setI32(memory, memoryWords.most, most);
    return true;
  }

  #forgetSome(memory: number): boolean {
    const messages = this.#arena.i32(memory, memoryWords.messages);
    if (!this.#cursor.first(messages)) return false;
    this.#forget(memory, this.#cursor.word(0));
    return true;
  }

  /** Sets the counters of added and duplicate messages. */
  setCounts(memory: number, added: bigint, recognized: bigint): void {
    setInt64At(this.#arena, memory, memoryWords.added, added);
    setInt64At(this.#arena, memory, memoryWords.recognized, recognized);
  }

  // Operations on whole streams.

  /** Copies the IDMP state of `root` to the stream `copied`, which must have none. */
  copy(root: number, copied: number): void {
    const arena = this.#arena;
    const source = arena.i32(root, streamWords.producers);
    if (source === 0) return;
    const memory = this.memoryOf(copied);
    const { added, most, recognized, seconds } = producerStats(arena, source);
    this.configure(memory, seconds, most);
    const messages = new IdCursor(arena);
    const entry = new Id();
    let isMore = messages.first(arena.i32(source, memoryWords.messages));
    for (; isMore; isMore = messages.next()) {
      const message = messages.word(0);
      const producer = copiedName(arena, arena.i32(message, messageWords.producer));
      this.remember(memory, producer, copiedName(arena, message), messages.readId(entry));
    }
    this.setCounts(memory, added, recognized);
  }

  bytesUsed(root: number, samples: number): number {
    const arena = this.#arena;
    const memory = arena.i32(root, streamWords.producers);
    if (memory === 0) return 0;
    const producers = arena.i32(memory, memoryWords.producers);
    const all = arena.i32(memory, memoryWords.messages);
    const bytes = listBytes(arena, producers, samples, (producer) => {
      const messages = arena.i32(producer, producerWords.messages);
      const order = arena.i32(producer, producerWords.order);
      return listBytes(arena, messages, samples, () => 0) + this.#trees.bytesUsed(order);
    });
    return bytes + arena.sizeOf(memory) + this.#trees.bytesUsed(all);
  }

  /** Frees part of a deleted stream's IDMP state. Returns false if there was nothing to free. */
  freeSome(root: number): boolean {
    const arena = this.#arena;
    const memory = arena.i32(root, streamWords.producers);
    if (memory === 0) return false;
    if (this.#forgetSome(memory)) return true;
    this.#trees.free(arena.i32(memory, memoryWords.messages));
    arena.free(memory);
    this.size--;
    arena.setI32(root, streamWords.producers, 0);
    return true;
  }
}

export interface ProducerStats {
  readonly seconds: number;
  readonly most: number;
  readonly producers: number;
  readonly messages: number;
  readonly added: bigint;
  readonly recognized: bigint;
}

export function producerStats(view: View, memory: number): ProducerStats {
  return {
    seconds: view.i32(memory, memoryWords.seconds),
    most: view.i32(memory, memoryWords.most),
    producers: blockCount(view, view.i32(memory, memoryWords.producers)),
    messages: idCount(view, view.i32(memory, memoryWords.messages)),
    added: int64At(view, memory, memoryWords.added),
    recognized: int64At(view, memory, memoryWords.recognized),
  };
}

function copiedName(view: View, block: number): Name {
  const name = new Element();
  readName(view, block, name);
  return { bytes: name.bytes.slice(name.start, name.end), start: 0, end: name.end - name.start };
}

function arenaWord(arena: Arena, memory: number, word: keyof typeof memoryWords): number {
  return arena.i32(memory, memoryWords[word]);
}

function findIn(arena: Arena, list: number, { bytes, end, start }: Name): number {
  return findBlock(arena, list, bytes, start, end);
}
