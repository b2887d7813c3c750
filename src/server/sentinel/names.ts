/**
 * The addresses of names, for the Sentinel state machine, which cannot wait. `resolve` returns the
 * last known address, even of a name that no longer exists, and starts a refresh in the background.
 */
import type { Done } from '../../common/platform/failure.ts';
import { Failure } from '../../common/platform/failure.ts';
import type { Platform } from '../../common/platform/platform.ts';

const freshMs = 1000;
/** Bounds the cache, because other servers can announce arbitrary names. */
const namesMax = 1024;

interface Known {
  ip: string | undefined;
  /** When the refresh began, or when it ended. */
  askedMs: number;
  isAsked: boolean;
}

export class Names {
  readonly #platform: Platform;
  readonly #known = new Map<string, Known>();

  constructor(platform: Platform) {
    this.#platform = platform;
  }

  resolve(name: string): string | undefined {
    const nowMs = this.#nowMs;
    const known = this.#known.get(name) ?? { ip: undefined, askedMs: -freshMs, isAsked: false };
    if (!known.isAsked && nowMs - known.askedMs >= freshMs) {
      if (!this.#known.has(name)) this.#keep(name, known);
      known.askedMs = nowMs;
      known.isAsked = true;
      this.lookUp(name, () => {
        known.isAsked = false;
        known.askedMs = this.#nowMs;
      });
    }
    return known.ip;
  }

  /** Returns true if a refresh is in flight, and began less than `ms` ago. */
  isResolving(name: string, ms: number): boolean {
    const known = this.#known.get(name);
    return known?.isAsked === true && this.#nowMs - known.askedMs < ms;
  }

  get #nowMs(): number {
    return this.#platform.clock.monotonicUs() / 1000;
  }

  /** Looks the name up and caches the result for `resolve`. */
  lookUp(name: string, done: Done<string>): void {
    this.#platform.network.resolve(name, (result) => {
      const known = this.#known.get(name);
      // A failed lookup keeps the previous address.
      if (!(result instanceof Failure)) {
        if (known === undefined) this.#keep(name, { ip: result, askedMs: 0, isAsked: false });
        else known.ip = result;
      }
      done(result);
    });
  }

  #keep(name: string, known: Known): void {
    if (this.#known.size >= namesMax) this.#known.clear();
    this.#known.set(name, known);
  }
}
