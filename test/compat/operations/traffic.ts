/**
 * A client that writes and deletes on the primary throughout a step. How far it gets depends on
 * timing, so its keys are checked against its own replies, and not against Redis's.
 */
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { answerOf } from '../../../src/platforms/sim/answer.ts';
import { password } from '../../../src/platforms/sim/operations/configuration.ts';
import { type Deployment, isLinked } from '../../../src/platforms/sim/operations/deployment.ts';
import { Wire } from '../differential/wire.ts';

export const trafficPrefix = 'traffic{k}';
const pauseMs = 200;
/** Short enough to reach a restarted primary before its replicas do. */
const reconnectMs = 20;
/** A key is deleted when so many newer ones exist. */
const liveKeys = 2;

export class Traffic {
  /** The last command for each key in the latest step, if it was acknowledged. */
  readonly acknowledged = new Map<string, 'SET' | 'DEL'>();
  /** The longest time for which a running primary accepted no write in the latest step. */
  refusedMs = 0;
  readonly #deployment: Deployment;
  readonly #live: string[] = [];
  #keys = 0;
  #wire: Wire | undefined;

  constructor(deployment: Deployment) {
    this.#deployment = deployment;
  }

  async during(work: () => Promise<unknown>): Promise<void> {
    const end = new AbortController();
    this.acknowledged.clear();
    this.refusedMs = 0;
    const writing = this.#run(end.signal);
    try {
      await work();
    } finally {
      end.abort();
      await writing;
    }
  }

  async #run(signal: AbortSignal): Promise<void> {
    const { site } = this.#deployment;
    for (let acceptedMs = site.nowMs; !signal.aborted;) {
      const isAccepted = await this.#write().catch(() => undefined);
      this.#wire?.close();
      if (isAccepted !== undefined)
        this.refusedMs = Math.max(this.refusedMs, site.nowMs - acceptedMs);
      if (isAccepted !== false) acceptedMs = site.nowMs;
      await sleep(isAccepted === undefined ? reconnectMs : pauseMs, 0, { signal }).catch(() => {});
    }
  }

  /** Returns whether the server accepted the writes, or undefined if it is loading. */
  async #write(): Promise<boolean | undefined> {
    const { primary, running, settings, site } = this.#deployment;
    this.#wire = await Wire.open(join(site.rootOf(primary.machine), 'socket'));
    const key = `${trafficPrefix}${++this.#keys}`;
    const old = this.#live.slice(0, -liveKeys);
    const writes = [['SET', key, '1'], ...old.map((it) => ['DEL', it])];
    const login = settings.login === 'none' ? [] : [['AUTH', password]];
    // Without a replica, each step would wait for the whole timeout.
    const isAlone = !running.some((it) => it.upstream === primary && isLinked(it));
    const timeout = isAlone ? [['CONFIG', 'SET', 'repl-sync-timeout-ms', '100']] : [];
    const commands = [
      ...login,
      ...(settings.isSemiSync ? timeout : []),
      ['MULTI'],
      ...writes,
      ['EXEC'],
    ];
    for (const it of old) this.acknowledged.delete(it);
    this.#wire.send(commands);
    const answers = (await this.#wire.take(commands.length)).map(({ reply }) => answerOf(reply));
    if (!Array.isArray(answers.at(-1)))
      return `${answers}`.includes('-LOADING') ? undefined : false;
    this.#live.splice(0, old.length);
    this.#live.push(key);
    this.acknowledged.set(key, 'SET');
    for (const it of old) this.acknowledged.set(it, 'DEL');
    return true;
  }
}
