/**
 * Gives the calls to a backup directory a timeout.
 *
 * (1) The timeout grows with the bytes in transit, and doubles whenever it expires. A destination
 *     that is merely slow therefore gets its backups in the end.
 * (2) A timeout resets the mount, so stuck calls do not accumulate, and a file system that has been
 *     mounted again is found. A mount that cannot be reset has no timeout.
 */
import type { Clock } from '../../../../common/platform/clock.ts';
import { type Done, Failure } from '../../../../common/platform/failure.ts';
import type {
  Mount,
  MountCall,
  MountRequest,
  MountResult,
} from '../../../../common/platform/mount.ts';
import { Silence } from './silence.ts';

const timeoutMsMin = 30_000;
const timeoutMsMax = 480_000;
const slowBytesPerMs = 256;
/** The timeout returns to its minimum if it has not expired for a day. */
const calmUs = 86_400_000_000;

export class TimedMount {
  readonly silence: Silence;
  readonly #mount: Mount;
  readonly #clock: Clock;
  #timeoutMs = timeoutMsMin;
  #expiredUs = 0;
  #transitBytes = 0;
  #latestTimeout: Failure | undefined;

  constructor(mount: Mount, clock: Clock) {
    this.#mount = mount;
    this.#clock = clock;
    this.silence = new Silence(clock);
  }

  /** `transitBytes` is the amount of data that the call may have to transfer. */
  call<Name extends MountCall>(
    name: Name,
    request: MountRequest<Name> & { readonly transitBytes?: number },
    done: Done<MountResult<Name>>,
  ): void {
    const clock = this.#clock;
    const { transitBytes = 0 } = request;
    if (clock.monotonicUs() - this.#expiredUs > calmUs) this.#timeoutMs = timeoutMsMin;
    this.#transitBytes += transitBytes;
    const baseMs = this.#timeoutMs;
    const limitMs = baseMs + Math.floor(this.#transitBytes / slowBytesPerMs);
    const answered = this.silence.awaiting(done);
    const earlierTimeout = this.#latestTimeout;
    let isOver = false;
    const end: typeof done = (result) => {
      if (isOver) return;
      isOver = true;
      timer.cancel();
      this.#transitBytes -= transitBytes;
      // The reset after another call's timeout fails this call too.
      const timeout = this.#latestTimeout === earlierTimeout ? undefined : this.#latestTimeout;
      answered(result instanceof Failure ? (timeout ?? result) : result);
    };
    const expire = (): void => {
      if (this.#mount.reset === undefined) return;
      this.#timeoutMs = Math.min(timeoutMsMax, 2 * baseMs);
      this.#expiredUs = clock.monotonicUs();
      this.#mount.reset();
      const seconds = Math.floor(limitMs / 1000);
      const why = `The backup directory did not respond for ${seconds} seconds`;
      this.#latestTimeout = new Failure('ETIMEDOUT', why);
      end(this.#latestTimeout);
    };
    let timer = clock.after(limitMs, expire);
    const progressed = (): void => {
      if (isOver) return;
      this.silence.end();
      timer.cancel();
      timer = clock.after(limitMs, expire);
    };
    this.#mount.call(name, request, { done: end, progressed });
  }
}
