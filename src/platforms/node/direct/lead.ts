/**
 * Lets the sockets' epoll set take the lead over Node's event loop while most events are theirs
 * (docs/decisions/network.md).
 *
 *     following    libuv waits ──▶ callback ──▶ poll the set ──▶ serve ──▶ return to libuv
 *     leading      wait on the set ──▶ serve ──▶ wait again, unless libuv has work
 *
 * A leading set contains libuv's own epoll set, instead of being part of it. A lone request then
 * costs neither a second `epoll_wait` nor a pass through libuv and Node's callback machinery.
 *
 * (1) Nothing of Node's is delayed. A wait ends when libuv's set is ready or its next timer is due,
 *     and does not begin if an immediate is pending. Ticks and promise jobs run after each poll.
 * (2) Each return to libuv costs as much as leading saves on a poll. If there are too many returns,
 *     as with TLS clients or on an idle server, the set follows again.
 * (3) The kernel visits every socket when the sets change places, so a set must have followed for a
 *     number of polls that is proportional to its size.
 * (4) The set never leads in a process that also runs other code (own-process.ts).
 */
import { isMainThread } from 'node:worker_threads';
import { monotonicUs, setImmediate } from '../timers.ts';
import { runsOnlyOurCode } from './own-process.ts';
import type { Poller, Watched } from './poller.ts';
import type { EventLoop, System } from './system.ts';

/** See (2). A poll earns 1. */
const returnCost = 2;
/** With its maximum, the set keeps leading through an idle minute. */
const credit = { first: 128, max: 2048 };
/** See (3). */
const followedPolls = { min: 256, perSocket: 16 };

/**
 * Polls, waiting for at most `waitMs` unless that is -1. `nowUs` is the monotonic time. Returns
 * false if libuv must run next.
 */
type Serve = (waitMs: number, nowUs: number) => boolean;

export class Lead {
  readonly #loop: EventLoop;
  readonly #poller: Poller<Watched>;
  readonly #serve: Serve;
  readonly #runTicks: () => void;
  #followed = 0;
  #credit = 0;
  /** See (4). It is decided late, so that it costs nothing at start-up. */
  #mayLead: boolean | undefined;

  /** Returns undefined if this thread's event loop is not accessible. */
  static of(system: System, poller: Poller<Watched>, serve: Serve): Lead | undefined {
    const runTicks = Reflect.get(process, '_tickCallback');
    // With `--pending-deprecation`, Node replaces the function with one that warns or throws.
    const isUsable = isMainThread && runTicks?.name === 'runNextTicks';
    const loop = isUsable ? system.mainLoop() : undefined;
    return loop && new Lead({ loop, poller, runTicks, serve });
  }

  private constructor(parts: {
    loop: EventLoop;
    poller: Poller<Watched>;
    runTicks: () => void;
    serve: Serve;
  }) {
    this.#loop = parts.loop;
    this.#poller = parts.poller;
    this.#runTicks = parts.runTicks;
    this.#serve = parts.serve;
  }

  /** Must be called after libuv has reported the set as ready. */
  followed(): void {
    const poller = this.#poller;
    if (++this.#followed < followedPolls.min + followedPolls.perSocket * poller.size) return;
    this.#followed = 0;
    this.#mayLead ??= runsOnlyOurCode();
    if (!this.#mayLead || poller.isLeading || !poller.lead(this.#loop.fd)) return;
    this.#credit = credit.first;
    setImmediate(this.#run);
  }

  readonly #run = (): void => {
    if (this.#credit <= 0 && this.#poller.follow()) return;
    this.#credit = Math.max(0, this.#credit - returnCost);
    // A referenced immediate keeps libuv from waiting, and would also keep this thread from it.
    const next = setImmediate(this.#run).unref();
    try {
      this.#serveUntilLoopIsDue();
    } finally {
      next.ref();
    }
  };

  /** See (1). libuv counts its timeout from its own last reading of the clock. */
  #serveUntilLoopIsDue(): void {
    const loop = this.#loop;
    loop.readClock();
    const startUs = monotonicUs();
    for (let nowUs = startUs; ; nowUs = monotonicUs()) {
      const timeoutMs = loop.timeoutMs();
      const passedMs = Math.floor((nowUs - startUs) / 1000);
      const waitMs = timeoutMs < 0 ? -1 : Math.max(0, timeoutMs - passedMs);
      if (!this.#serve(waitMs, nowUs) || waitMs === 0) return;
      if (this.#credit < credit.max) this.#credit++;
      this.#runTicks();
    }
  }
}
