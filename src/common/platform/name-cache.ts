/**
 * The name lookups of outgoing connections, on the real and the simulated platform. The system's
 * resolver has few threads and cannot cancel a lookup, so retries for one dead name would starve
 * all others.
 *
 * (1) At most one lookup is in flight for each name.
 * (2) An old address may belong to another server by now, so a caller gets the resolver's answer.
 * (3) Only a caller whose peer must prove its identity gets the last good addresses, if the lookup
 *     is slow or fails. It is told if the late answer has none of them. A name that is known not to
 *     exist has no addresses.
 */
import type { Clock } from './clock.ts';
import { type Done, Failure, failure } from './failure.ts';

/** A lookup that takes longer than this is slow. */
const slowMs = 500;
/** Other servers can announce arbitrary names. */
const namesMax = 1024;
const waitersMax = 4096;

type Addresses = readonly string[];
type Resolve = (name: string, done: Done<Addresses>) => void;

interface Name {
  addresses: Addresses | undefined;
  /** Set while a lookup is in flight. */
  waiters: Done<Addresses>[] | undefined;
  /** Until when callers wait for that lookup although there are addresses. */
  awaitedUntilMs: number;
  /** Under (3), a slow answer is reused for as long as it took. */
  freshUntilMs: number;
}

export class NameCache {
  readonly #clock: Clock;
  readonly #resolve: Resolve;
  readonly #names = new Map<string, Name>();

  constructor(clock: Clock, resolve: Resolve) {
    this.#clock = clock;
    this.#resolve = resolve;
  }

  /** Passing `outdated` selects (3). It may be called once after `done`. */
  lookUp(text: string, done: Done<Addresses>, outdated?: () => void): void {
    const name = this.#entryOf(text);
    const addresses = outdated === undefined ? undefined : name.addresses;
    const isFresh = addresses !== undefined && this.#nowMs < name.freshUntilMs;
    if (name.waiters === undefined && !isFresh) this.#ask(text, name);
    const { awaitedUntilMs, waiters } = name;
    if (waiters === undefined || waiters.length >= waitersMax) {
      this.#clock.soon(() => done(addresses ?? failure('ETIMEDOUT')));
      return;
    }
    if (addresses === undefined) {
      waiters.push(done);
      return;
    }
    let isAnswered = false;
    const timer = this.#clock.after(Math.max(0, awaitedUntilMs - this.#nowMs), () => {
      isAnswered = true;
      done(addresses);
    });
    waiters.push((answer) => {
      const result = name.addresses ?? answer;
      timer.cancel();
      if (!isAnswered) done(result);
      else if (result instanceof Failure || !result.some((one) => addresses.includes(one))) {
        outdated?.();
      }
    });
  }

  get #nowMs(): number {
    return this.#clock.monotonicUs() / 1000;
  }

  #entryOf(text: string): Name {
    const names = this.#names;
    const name = names.get(text) ?? {
      addresses: undefined,
      waiters: undefined,
      awaitedUntilMs: 0,
      freshUntilMs: 0,
    };
    // The map is in order of use.
    names.delete(text);
    if (names.size >= namesMax) names.delete(names.keys().next().value as string);
    names.set(text, name);
    return name;
  }

  #ask(text: string, name: Name): void {
    const askedMs = this.#nowMs;
    const waiters: Done<Addresses>[] = [];
    this.#resolve(text, (result) => {
      const tookMs = this.#nowMs - askedMs;
      name.waiters = undefined;
      if (!(result instanceof Failure)) {
        name.addresses = result;
        if (tookMs > slowMs) name.freshUntilMs = this.#nowMs + tookMs;
      } else if (result.code === 'ENOTFOUND') name.addresses = undefined;
      for (const waiter of waiters) waiter(result);
    });
    name.waiters = waiters;
    name.awaitedUntilMs = askedMs + slowMs;
  }
}
