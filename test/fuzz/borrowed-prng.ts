/**
 * A Prng that delegates to another Prng. Replacing the delegate reseeds any long-lived object that
 * holds this one.
 */
import { Prng } from '../../src/common/base/prng.ts';

export class BorrowedPrng extends Prng {
  source: Prng | undefined;

  constructor() {
    super(0);
  }

  override next32(): number {
    return this.source?.next32() ?? super.next32();
  }
}
