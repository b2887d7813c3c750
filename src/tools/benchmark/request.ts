/**
 * A reusable batch of requests, with the offsets of the placeholders that change for each send.
 *
 *   __rand_int__   a new random number of 12 digits
 *   {tag}          a 3-character hash tag that maps the key to the target node
 */
import type { Prng } from '../../common/base/prng.ts';

const numberMark = '__rand_int__';
const tagMark = '{tag}';
const zero = 48;

export interface RequestSettings {
  /** The number of requests per batch. */
  readonly pipeline: number;
  /** The exclusive upper bound of random numbers. If undefined, the placeholder is not replaced. */
  readonly numberMax: number | undefined;
}

export class Request {
  readonly bytes: Buffer;
  readonly #settings: RequestSettings;
  readonly #numbers: readonly number[];
  readonly #tags: readonly number[];

  constructor(one: Uint8Array, settings: RequestSettings) {
    this.bytes = Buffer.concat(Array.from({ length: settings.pipeline }, () => one));
    this.#settings = settings;
    this.#numbers = settings.numberMax === undefined ? [] : placesOf(this.bytes, numberMark);
    this.#tags = placesOf(this.bytes, tagMark);
  }

  /**
   * Returns a copy for one client. Clients cannot share a batch, because placeholders are
   * overwritten in the buffer, which would corrupt another client's unfinished write.
   */
  copy(): Request {
    return new Request(this.bytes, { ...this.#settings, pipeline: 1 });
  }

  get hasTag(): boolean {
    return this.#tags.length > 0;
  }

  drawNumbers(random: Prng): void {
    const { numberMax } = this.#settings;
    for (const start of this.#numbers) {
      let number = numberMax === undefined || numberMax === 0 ? 0 : random.below(numberMax);
      for (let at = start + numberMark.length - 1; at >= start; at--) {
        this.bytes[at] = zero + (number % 10);
        number = Math.floor(number / 10);
      }
    }
  }

  /** `tag` must have 3 characters. */
  setTag(tag: string): void {
    for (const start of this.#tags) this.bytes.write(tag, start + 1, 'latin1');
  }
}

function placesOf(bytes: Buffer, mark: string): number[] {
  const places: number[] = [];
  for (let at = bytes.indexOf(mark); at >= 0; at = bytes.indexOf(mark, at + mark.length)) {
    places.push(at);
  }
  return places;
}
