/** Writes a stream's idempotent producer (IDMP) state; the counterpart of producers-reader.ts. */
import type { View } from '../../../storage/memory/view.ts';
import { Element } from '../../../storage/structures/element.ts';
import { Id } from '../../../storage/structures/id.ts';
import { IdCursor, count as idCount } from '../../../storage/structures/id-tree.ts';
import { blockCount, blockIn, readName } from '../../../storage/values/named-blocks.ts';
import { streamWords } from '../../../storage/values/stream/stream-cursor.ts';
import {
  defaultLimit,
  defaultSeconds,
  memoryWords,
  producerWords,
} from '../../../storage/values/stream/stream-producers.ts';
import type { RdbOutput } from './rdb-output.ts';

export class ProducersWriter {
  readonly #view: View;
  readonly #output: RdbOutput;
  readonly #messages: IdCursor;
  readonly #name = new Element();
  readonly #entry = new Id();
  /** The stream's IDMP state, or 0 if the stream has never used IDMP. */
  #memory = 0;
  #producers = 0;
  #nextProducer = 0;
  #hasMessage = false;

  constructor(view: View, output: RdbOutput) {
    this.#view = view;
    this.#output = output;
    this.#messages = new IdCursor(view);
  }

  begin(root: number): void {
    this.#memory = this.#view.i32(root, streamWords.producers);
    this.#producers = this.#word(memoryWords.producers);
    this.#nextProducer = 0;
    this.#hasMessage = false;
    this.#output.length(this.#word(memoryWords.seconds) || defaultSeconds);
    this.#output.length(this.#word(memoryWords.most) || defaultLimit);
    this.#output.length(blockCount(this.#view, this.#producers));
  }

  /**
   * Writes the next item: a producer's name, one of the messages recorded for that producer, or the
   * counters that follow the last producer. Returns false once it has written the counters.
   */
  next(): boolean {
    if (this.#hasMessage) this.#message();
    else if (this.#nextProducer < blockCount(this.#view, this.#producers)) this.#producer();
    else {
      for (const word of [memoryWords.added, memoryWords.recognized]) {
        this.#output.unsigned(this.#word(word), this.#word(word + 1));
      }
      return false;
    }
    return true;
  }

  #producer(): void {
    const producer = blockIn(this.#view, this.#producers, this.#nextProducer++);
    const order = this.#view.i32(producer, producerWords.order);
    this.#nameOf(producer);
    this.#output.length(idCount(this.#view, order));
    this.#hasMessage = this.#messages.first(order);
  }

  #message(): void {
    const { high, highLow, low, lowLow } = this.#messages.readId(this.#entry);
    this.#nameOf(this.#messages.word(0));
    this.#output.unsigned(highLow, high);
    this.#output.unsigned(lowLow, low);
    this.#hasMessage = this.#messages.next();
  }

  #nameOf(block: number): void {
    const name = this.#name;
    readName(this.#view, block, name);
    this.#output.string(name.bytes, name.start, name.end);
  }

  #word(word: number): number {
    return this.#memory === 0 ? 0 : this.#view.i32(this.#memory, word);
  }
}
