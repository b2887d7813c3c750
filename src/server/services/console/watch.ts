/**
 * Records the commands of one client, or of all clients, for a limited time, like a filtered
 * MONITOR.
 *
 * (1) Recording stops automatically, and the latest `keptMax` commands are kept. At most
 *     `perSecondMax` commands are recorded per second. Commands above that rate are only counted as
 *     missed.
 */

import type { Timer } from '../../../common/platform/clock.ts';
import type { Session } from '../../../database/engine/session.ts';
import { shownWords } from '../../../database/engine/stats/command-log.ts';
import type { Shown } from '../../../database/engine/stats/monitor.ts';
import type { ConsoleHost } from './host.ts';
import type { Json } from './json.ts';

const secondsMax = 60;
const keptMax = 2000;
const answeredMax = 1000;
const perSecondMax = 1000;
const secondMs = 1000;

interface Seen {
  readonly number: number;
  readonly json: Json;
}

export class Watch {
  readonly #host: ConsoleHost;
  #untilMs = 0;
  #client: number | undefined;
  #own: Session | undefined;
  #timer: Timer | undefined;
  #seen: Seen[] = [];
  #number = 0;
  #missed = 0;
  /** The start of the current second, and the number of commands seen in it. */
  #second = { sinceMs: 0, count: 0 };

  constructor(host: ConsoleHost) {
    this.#host = host;
  }

  /**
   * Starts watching `client`, or all clients if it is undefined. Commands of `own`, the watcher's
   * session, are left out.
   */
  begin(client: number | undefined, seconds: number, own: Session | undefined): void {
    const { engine, platform } = this.#host;
    this.end();
    this.#seen = [];
    this.#missed = 0;
    this.#client = client;
    this.#own = own;
    const ms = Math.min(seconds, secondsMax) * secondMs;
    this.#untilMs = platform.clock.nowMs() + ms;
    if (ms === 0) return;
    engine.monitors.addObserver(this.#take);
    this.#timer = platform.clock.after(ms, () => this.end());
  }

  end(): void {
    this.#timer?.cancel();
    this.#host.engine.monitors.removeObserver(this.#take);
  }

  json(after: number): Json {
    const commands = this.#seen.filter(({ number }) => number > after).slice(0, answeredMax);
    return {
      until: this.#untilMs,
      commands: commands.map(({ json }) => json),
      missed: this.#missed,
    };
  }

  readonly #take = ({ args, database, nowMs, session }: Shown): void => {
    if (session === this.#own || (this.#client ?? session.id) !== session.id) return;
    if (nowMs - this.#second.sinceMs >= secondMs) this.#second = { sinceMs: nowMs, count: 0 };
    if (++this.#second.count > perSecondMax) {
      this.#missed++;
      return;
    }
    const number = ++this.#number;
    const { remoteAddress: address } = session.carrier;
    const words = shownWords(args);
    const json = { number, at: nowMs, client: session.id, address, database, words };
    this.#seen.push({ number, json });
    if (this.#seen.length > 2 * keptMax) this.#seen = this.#seen.slice(-keptMax);
  };
}
