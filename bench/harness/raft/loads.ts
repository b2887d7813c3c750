/** The loads of the Raft benchmark: a closed loop for throughput, and a probe for outages. */
import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Endpoint } from '../../../test/system/raft/group.ts';
import { Client, type Speaker } from './clients.ts';

/** Clients that each send a batch as soon as the previous one is answered. */
export class Load {
  batches = 0;
  /** Error replies and lost connections. A client stops at its first. */
  errors = 0;
  longestMs = 0;
  #isOver = false;
  readonly #loops: Promise<void>[];

  constructor(at: Endpoint, speaker: Speaker, clients = 50) {
    this.#loops = Array.from({ length: clients }, () => this.#loop(at, speaker));
  }

  async stop(): Promise<void> {
    this.#isOver = true;
    await Promise.all(this.#loops);
  }

  async #loop(at: Endpoint, speaker: Speaker): Promise<void> {
    const client = await Client.open(at, speaker);
    while (!this.#isOver) {
      const sentMs = performance.now();
      if (!(await client.exchange())) {
        this.errors++;
        return;
      }
      this.batches++;
      this.longestMs = Math.max(this.longestMs, performance.now() - sentMs);
    }
    client.close();
  }
}

/** Returns the batches per second of 50 clients. The first fifth of the time is not measured. */
export async function rateOf(at: Endpoint, speaker: Speaker, durationMs: number): Promise<number> {
  const load = new Load(at, speaker);
  await sleep(durationMs * 0.2);
  const [before, startMs] = [load.batches, performance.now()];
  await sleep(durationMs * 0.8);
  const rate = ((load.batches - before) * 1000) / (performance.now() - startMs);
  await load.stop();
  assert.equal(load.errors, 0, `errors from the server on port ${at.port}`);
  return rate;
}

const probePeriodMs = 5;
const writesAround = 20;

/**
 * Returns the longest time without an acknowledged write around a fault. A write starts every 5 ms,
 * on an idle connection or a new one, so the result does not depend on a client's timeout.
 */
export async function outageMs(
  at: Endpoint,
  speaker: Speaker,
  fault: () => unknown,
): Promise<number> {
  const clients: Client[] = [];
  const idle: Client[] = [];
  let [acknowledged, countsFromMs, lastMs, longestMs] = [0, 0, 0, 0];
  let wake = (): void => {};
  // Polling would take a core from the servers just when they elect a leader.
  const enoughWrites = (): Promise<void> =>
    new Promise((resolve) => {
      wake = resolve;
    });
  const timer = setInterval(async () => {
    const sentMs = performance.now();
    const client = idle.pop() ?? (await Client.open(at, speaker));
    if (!clients.includes(client)) clients.push(client);
    if (!(await client.exchange())) return;
    idle.push(client);
    longestMs = Math.max(longestMs, performance.now() - lastMs);
    lastMs = performance.now();
    if (sentMs >= countsFromMs && ++acknowledged >= writesAround) wake();
  }, probePeriodMs);
  await enoughWrites();
  longestMs = 0;
  await fault();
  [acknowledged, countsFromMs] = [0, performance.now()];
  await enoughWrites();
  clearInterval(timer);
  for (const client of clients) client.close();
  return longestMs;
}
