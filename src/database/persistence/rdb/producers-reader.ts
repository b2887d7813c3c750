/**
 * Reads a stream's idempotent producer (IDMP) state, which Redis 8.6 and later write after the
 * consumer groups (docs/formats/rdb.md).
 *
 * Each call of `step` reads one unit of input. A unit is the header, a producer's name, one
 * message, or the final counters.
 *
 * No state is allocated for a stream that never had a producer and uses the default settings.
 */
import { bigintOf } from '../../../common/base/number.ts';
import { Id } from '../../../storage/structures/id.ts';
import { limitMax, secondsMax } from '../../../storage/values/stream/stream-producers.ts';
import { rootOf } from '../../../storage/values/value.ts';
import { type RdbInput, RdbString } from './rdb-input.ts';
import { more, type ValueBuilder, whole } from './value-builder.ts';

export class ProducersReader {
  readonly #builder: ValueBuilder;
  readonly #input: RdbInput;
  readonly #text = new RdbString();
  readonly #producer = new RdbString();
  readonly #entry = new Id();
  /** Remaining producers; -1 before the count is read. */
  #producers = -1;
  /** Remaining messages of the current producer. */
  #messages = 0;
  /** The stream's IDMP state, or 0 if none is needed. */
  #memory = 0;

  constructor(builder: ValueBuilder, input: RdbInput) {
    this.#builder = builder;
    this.#input = input;
  }

  begin(): void {
    this.#producers = -1;
    this.#messages = 0;
    this.#memory = 0;
  }

  /**
   * Reads one unit. Returns `more` (further units follow), `whole` (finished), `missing` (more
   * input is needed) or `broken` (invalid input).
   */
  step(): number {
    if (this.#producers < 0) return this.#head();
    if (this.#messages > 0) return this.#message();
    return this.#producers > 0 ? this.#name() : this.#figures();
  }

  #head(): number {
    const input = this.#input;
    const { producers } = this.#builder.host.values.streams;
    const seconds = input.length();
    if (seconds < 0) return seconds;
    const most = input.length();
    if (most < 0) return most;
    const count = input.length();
    if (count < 0) return count;
    this.#producers = count;
    const isOwn = seconds !== producers.secondsDefault || most !== producers.mostDefault;
    if (count === 0 && !isOwn) return more;
    this.#remember();
    const isGood = seconds > 0 && seconds <= secondsMax && most > 0 && most <= limitMax;
    if (isGood) producers.configure(this.#memory, seconds, most);
    return more;
  }

  #remember(): void {
    const { arena, values } = this.#builder.host;
    this.#memory = values.streams.producers.memoryOf(rootOf(arena, this.#builder.ref));
  }

  #name(): number {
    const name = this.#text;
    const outcome = this.#input.string(name);
    if (outcome < 0) return outcome;
    const messages = this.#input.length();
    if (messages < 0) return messages;
    // Copy the name, because the input buffer may be replaced before the last message is read.
    this.#producer.copy(name.bytes, name.start, name.end);
    this.#messages = messages;
    this.#producers--;
    return more;
  }

  #message(): number {
    const input = this.#input;
    const entry = this.#entry;
    let outcome = input.string(this.#text);
    if (outcome >= 0) outcome = input.unsigned();
    if (outcome < 0) return outcome;
    const { high, low } = input;
    outcome = input.unsigned();
    if (outcome < 0) return outcome;
    entry.set(high, low, input.high, input.low);
    const { producers } = this.#builder.host.values.streams;
    producers.remember(this.#memory, this.#producer, this.#text, entry);
    this.#messages--;
    return more;
  }

  /** Reads the counters of added and duplicate messages. */
  #figures(): number {
    const input = this.#input;
    let outcome = input.unsigned();
    if (outcome < 0) return outcome;
    const added = bigintOf(input.low, input.high);
    outcome = input.unsigned();
    if (outcome < 0) return outcome;
    const recognized = bigintOf(input.low, input.high);
    if (this.#memory === 0 && added !== 0n) this.#remember();
    const { producers } = this.#builder.host.values.streams;
    if (this.#memory !== 0) producers.setCounts(this.#memory, added, recognized);
    return whole;
  }
}
