/**
 * Seeded disk faults for a server: either one call fails, or the disk is full for a while. The
 * faults also apply to the server's background jobs.
 */
import type { Prng } from '../../../common/base/prng.ts';
import { failure } from '../../../common/platform/failure.ts';
import type { Platform } from '../../../common/platform/platform.ts';
import { type DiskCall, type Fault, FaultyDisk } from '../platform/faulty-disk.ts';

const callsMax = 150;
const fullUsMax = 8_000_000;
/** A partial write stores fewer bytes than this, so it never stores a whole command. */
const doneBytesMax = 9;
/** Calls that need free space. */
const growing: ReadonlySet<DiskCall> = new Set(['write', 'mkdir', 'replace']);

export class DiskFaults {
  faults = 0;
  /** The virtual time of the first failed call. */
  firstUs = Number.POSITIVE_INFINITY;
  readonly #random: Prng;
  readonly #nowUs: () => number;
  /** The number of calls that succeed before one fails, or negative if no failure is scheduled. */
  #callsLeft = -1;
  #fullFromUs = Number.POSITIVE_INFINITY;
  #fullUntilUs = Number.POSITIVE_INFINITY;

  constructor(random: Prng, nowUs: () => number) {
    this.#random = random;
    this.#nowUs = nowUs;
  }

  /** Schedules a fault. No disk call fails before `begin` is called. */
  begin(): void {
    if (this.#random.chance(0.5)) {
      this.#callsLeft = this.#random.below(callsMax);
    } else {
      this.#fullFromUs = this.#nowUs() + this.#random.below(fullUsMax);
      this.#fullUntilUs = this.#fullFromUs + this.#random.below(fullUsMax);
    }
  }

  /** How long the disk has been full, or 0 if it is not full. */
  get fullUs(): number {
    const nowUs = this.#nowUs();
    return nowUs < this.#fullUntilUs ? Math.max(0, nowUs - this.#fullFromUs) : 0;
  }

  /** Wraps the platform so that its disk has these faults. */
  on(platform: Platform): Platform {
    const faultOf = (call: DiskCall): Fault | undefined => this.#faultOf(call);
    const { threads } = platform;
    return {
      ...platform,
      disk: new FaultyDisk(platform.disk, faultOf),
      threads: {
        run: (kind, data, owner, done) =>
          threads.run(
            {
              ...kind,
              begin: (copy, world) =>
                kind.begin(copy, { ...world, disk: new FaultyDisk(platform.disk, faultOf) }),
            },
            data,
            owner,
            done,
          ),
      },
    };
  }

  #faultOf(call: DiskCall): Fault | undefined {
    const isFull = this.fullUs > 0 && growing.has(call);
    if (!isFull && this.#callsLeft-- !== 0) return undefined;
    // Only the first failing write may be partial, since it uses up the remaining space.
    const doneBytes = this.faults++ === 0 ? this.#random.below(doneBytesMax) : 0;
    this.firstUs = Math.min(this.firstUs, this.#nowUs());
    return { failure: failure(isFull ? 'ENOSPC' : 'EIO'), doneBytes };
  }
}
