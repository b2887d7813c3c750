/**
 * Clients for what the history checker's model lacks: expiry, and waiting across many moves.
 *
 *   E  a key keeps its expiry time wherever it moves. A key that PERSIST has saved stays, even if
 *      the target's clock is ahead, and a key that has expired does not return
 *   B  a client that is blocked on a key follows its slot, and gets an element that is pushed there
 */
import type { Words } from '../../../common/link/link.ts';
import type { Answer } from '../answer.ts';
import type { Stage } from '../harness/stage.ts';
import { Caller, isError, type Setting } from './caller.ts';
import { tags } from './tags.ts';

const dayMs = 86_400_000;
const retryMs = 100;
const leaseMs = 400;
const waitUsMax = 30_000_000;

export class Keepers {
  readonly #stage: Stage;
  readonly #setting: Setting;
  /** What PEXPIRETIME must return in the end, by tag and key. */
  readonly #expected = new Map(tags.map((tag) => [tag, new Map<string, number>()]));
  readonly #waiters = new Map<string, Caller>();
  readonly #leaser: Caller;
  #isLeasing = false;
  #leases = 0;

  /** Writes the first keys. Some of them expire within `spanMs`. */
  constructor(stage: Stage, setting: Setting, spanMs: number) {
    const { random } = setting;
    this.#stage = stage;
    this.#setting = setting;
    this.#leaser = new Caller(setting);
    this.#callEach((tag) => {
      return [dayMs, dayMs, spanMs, spanMs].map((rangeMs, i) => {
        const isLasting = rangeMs === dayMs;
        const atMs = stage.world.wallMs + (isLasting ? dayMs : 1) + random.below(rangeMs);
        this.#expected.get(tag)?.set(`${tag}dated${i}`, isLasting ? atMs : -2);
        return ['SET', `${tag}dated${i}`, 'x'.repeat(random.below(500)), 'PXAT', atMs];
      });
    });
    for (const tag of tags.filter(() => random.chance(0.25))) {
      this.#waiters.set(tag, new Caller(setting, dayMs));
      this.#wait(tag);
    }
  }

  #wait(tag: string): void {
    this.#waiters.get(tag)?.call(tag, [['BLPOP', `${tag}bell`, '0']], (answer) => {
      if (Array.isArray(answer)) this.#waiters.delete(tag);
      else this.#setting.platform.clock.after(retryMs, () => this.#wait(tag));
    });
  }

  /** Called when a host has lost power, which does not close its connections. */
  forget(host: string): void {
    for (const waiter of this.#waiters.values()) waiter.forget(host);
  }

  /** Writes a key that expires soon, and then tries to save it. */
  lease(tag: string): void {
    if (this.#isLeasing) return;
    const { observer, platform, random } = this.#setting;
    const key = `${tag}lease${++this.#leases}`;
    const persist = (): void => {
      this.#leaser.call(tag, [['PERSIST', key]], (answer) => {
        this.#isLeasing = false;
        if (typeof answer !== 'number') return;
        observer.mark(
          answer === 1 ? 'a key was saved from expiry' : 'a key expired before PERSIST',
        );
        this.#expected.get(tag)?.set(key, answer === 1 ? -1 : -2);
      });
    };
    this.#isLeasing = true;
    this.#leaser.call(tag, [['SET', key, 'x', 'PX', leaseMs]], (answer) => {
      if (answer === 'OK') platform.clock.after(1 + random.below(random.pick([5, 150])), persist);
      else this.#isLeasing = false;
    });
  }

  /** Call this when the cluster has settled, and the clocks are right. */
  finish(): void {
    const { observer } = this.#stage;
    const expected = new Map([...this.#expected].map(([tag, times]) => [tag, [...times]]));
    const answers = this.#callEach((tag) => [
      ...(expected.get(tag) ?? []).map(([key]) => ['PEXPIRETIME', key]),
      // A connection that was given up may still be blocked, and take an element.
      ['RPUSH', `${tag}bell`, ...'ring'],
    ]);
    for (const [tag, times] of answers) {
      for (const [i, [key, atMs]] of (expected.get(tag) ?? []).entries()) {
        if (times[i] !== atMs)
          observer.report('E', `PEXPIRETIME ${key} is ${times[i]}, not ${atMs}`);
      }
    }
    const problem = (): string | undefined =>
      this.#waiters.size > 0 ? `clients still wait on ${[...this.#waiters.keys()]}` : undefined;
    this.#stage.expect('B', problem, waitUsMax);
  }

  /** Runs a transaction on each tag until it succeeds, and returns the results. */
  #callEach(commandsOf: (tag: string) => readonly Words[]): Map<string, readonly Answer[]> {
    const results = new Map<string, readonly Answer[]>();
    const caller = new Caller(this.#setting);
    const call = (tag: string, commands: readonly Words[]): void => {
      caller.call(tag, [['MULTI'], ...commands, ['EXEC']], (answer) => {
        if (answer !== undefined && !isError(answer)) results.set(tag, answer as Answer[]);
        else this.#setting.platform.clock.after(retryMs, () => call(tag, commands));
      });
    };
    for (const tag of tags) {
      call(tag, commandsOf(tag));
      const problem = (): string | undefined =>
        results.has(tag) ? undefined : `${tag} is not served`;
      if (!this.#stage.expect('L', problem, waitUsMax)) break;
    }
    return results;
  }
}
