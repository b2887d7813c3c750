/**
 * A client of a simulated Sentinel group. It asks a Sentinel for the primary, writes each key once,
 * and records which writes were acknowledged.
 */
import type { Prng } from '../../base/prng.ts';
import type { Reply } from '../../resp/reply.ts';
import { type RequestClient, textOf } from '../cluster/request-client.ts';
import type { SentinelMember, Shard } from './group.ts';

const delayMsMax = 100;
/**
 * The maximum delay between writes after the faults are healed. Writes can be less frequent then,
 * because only a late failover remains to be observed.
 */
const calmMsMax = 1000;
const retryMs = 50;

export class Writer {
  /** Keys whose write was answered with OK. */
  readonly acknowledged: string[] = [];
  readonly shard: Shard;
  isDone = false;
  isCalm = false;
  readonly #name: string;
  readonly #requestClient: RequestClient;
  readonly #random: Prng;
  readonly #sentinels: readonly SentinelMember[];
  #host = '';
  #count = 0;

  constructor(
    name: string,
    { requestClient, random, sentinels, shard }: Pick<Writer, 'shard'> & WriterWorld,
  ) {
    this.#name = name;
    this.shard = shard;
    this.#requestClient = requestClient;
    this.#random = random;
    this.#sentinels = sentinels;
  }

  /** Keeps writing until `isDone` is set. */
  next(): void {
    if (this.isDone) return;
    if (this.#host === '') this.#host = this.#askSentinel();
    if (this.#host === '') {
      this.#later(retryMs);
      return;
    }
    const key = `${this.#name}:${++this.#count}`;
    this.#requestClient.ask(this.#host, ['SET', key, 'v'], (reply) => this.#answered(key, reply));
  }

  /** Asks a random running Sentinel for the primary's address. The answer may be stale. */
  #askSentinel(): string {
    const awake = this.#sentinels.filter(({ machine }) => machine.isRunning && !machine.isPaused);
    return (
      awake[this.#random.below(Math.max(1, awake.length))]?.reportedPrimary(this.shard.name) ?? ''
    );
  }

  #answered(key: string, reply: Reply | undefined): void {
    if (textOf(reply) === 'OK') {
      this.acknowledged.push(key);
      this.#later(1 + this.#random.below(this.isCalm ? calmMsMax : delayMsMax));
      return;
    }
    this.#host = '';
    this.#later(retryMs);
  }

  #later(ms: number): void {
    this.#requestClient.platform.clock.after(ms, () => this.next());
  }
}

export interface WriterWorld {
  readonly requestClient: RequestClient;
  readonly random: Prng;
  readonly sentinels: readonly SentinelMember[];
}
