/**
 * Decides about a key that was not proven equal at first, from one sample in each round.
 *
 * (1) The key is equal only if a sample proves it. Repeated agreement is no proof: a steady lag of
 *     one write hides a lost one.
 * (2) It is different if the readings stay the same for `roundsPerSettle` further rounds, or if as
 *     many samples of linked sides prove it. Otherwise it is undecided.
 */
import type { Mismatch } from './reading.ts';
import type { Pair, Sample, Sampler } from './sampler.ts';

export type Reason = Mismatch | 'changing' | 'lagging';

export const roundsPerSettle = 8;
/** Only a key whose readings have agreed gets more rounds than this. */
const roundsUsual = 16;
const roundsMax = 48;

export const isProof = ({ worth }: Sample): boolean => worth !== 'nothing';

export class Suspect {
  readonly #mismatchOf: (pair: Pair) => Mismatch | undefined;
  /** The first of the equal readings is kept, so that a TTL cannot creep within the tolerance. */
  #stable: { pair: Pair; round: number; sinceMs: number } | undefined;
  #round = -1;
  #hasAgreed = false;
  #provenMismatches = 0;

  constructor(mismatchOf: (pair: Pair) => Mismatch | undefined) {
    this.#mismatchOf = mismatchOf;
  }

  /** Returns undefined if another round is needed. */
  judge(sample: Sample, { horizonMs, isLinked }: Sampler): Reason | 'equal' | undefined {
    const { pair, worth } = sample;
    const round = ++this.#round;
    const mismatch = this.#mismatchOf(pair);
    if (mismatch === undefined && isProof(sample)) return 'equal';
    this.#hasAgreed ||= mismatch === undefined;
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
    if (round < (this.#hasAgreed ? roundsMax : roundsUsual)) return undefined;
    if (mismatch === 'unreadable') return mismatch;
    return isStable && isLagging ? 'lagging' : 'changing';
  }
}
