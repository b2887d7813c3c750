/**
 * Decides about a key that was not proven equal at first, from one sample in each round.
 *
 * (1) The key is equal if a sample proves it, or if nearly all of many votes say so.
 * (2) It is different if the readings stay the same for `roundsPerSettle` further rounds, or if as
 *     many samples of linked sides prove it. Otherwise it is undecided.
 */
import type { Mismatch } from './reading.ts';
import type { Pair, Sample, Sampler } from './sampler.ts';

export type Reason = Mismatch | 'changing' | 'lagging';

export const roundsPerSettle = 8;
/** Only a key with a positive score gets more rounds than this. */
const roundsUsual = 16;
const roundsMax = 48;
const scoreMin = 16;
/** If half of a key's votes agree by chance, it reaches `scoreMin` once in 17,000 times. */
const disagreementCost = 3;

export const isProof = ({ worth }: Sample): boolean =>
  worth === 'quiet' || worth === 'simultaneous';

export class Suspect {
  readonly #mismatchOf: (pair: Pair) => Mismatch | undefined;
  /** The first of the equal readings is kept, so that a TTL cannot creep within the tolerance. */
  #stable: { pair: Pair; round: number; sinceMs: number } | undefined;
  #round = -1;
  #score = 0;
  #provenMismatches = 0;

  constructor(mismatchOf: (pair: Pair) => Mismatch | undefined) {
    this.#mismatchOf = mismatchOf;
  }

  /** Returns undefined if another round is needed. */
  judge(sample: Sample, { horizonMs, isLinked }: Sampler): Reason | 'equal' | undefined {
    const { pair, worth } = sample;
    const round = ++this.#round;
    const mismatch = this.#mismatchOf(pair);
    if (worth !== 'nothing') this.#score += mismatch === undefined ? 1 : -disagreementCost;
    if (mismatch === undefined && (isProof(sample) || this.#score >= scoreMin)) return 'equal';
    if (
      !this.#stable?.pair.every((before, i) => this.#mismatchOf([before, pair[i]]) === undefined)
    ) {
      this.#stable = { pair, round, sinceMs: performance.now() };
    }
    const isStable = round - this.#stable.round >= roundsPerSettle;
    const isLagging = isLinked && horizonMs < this.#stable.sinceMs;
    // Servers send no invalidations for changes to a consumer group.
    if (isLinked && worth === 'quiet' && pair[0].type !== 'stream') this.#provenMismatches++;
    const isCertain = (isStable && !isLagging) || this.#provenMismatches > roundsPerSettle;
    if (mismatch !== undefined && isCertain) return mismatch;
    if (round < (this.#score > 0 ? roundsMax : roundsUsual)) return undefined;
    if (mismatch === 'unreadable') return mismatch;
    return isStable && isLagging ? 'lagging' : 'changing';
  }
}
