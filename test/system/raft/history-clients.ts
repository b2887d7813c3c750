/**
 * Real clients that run the workload of the simulator's history checker. A client has one operation
 * in flight and never repeats it.
 *
 * Each server has patient clients, which wait for a reply through a failover, and a hasty one,
 * which gives up and reconnects. Only the hasty client can send a read to a paused leader after its
 * successor has accepted a write.
 */
import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { Prng } from '../../../src/common/base/prng.ts';
import { type Answer, answerOf } from '../../../src/platforms/sim/answer.ts';
import { checkHistory, describeAnomaly } from '../../../src/platforms/sim/history/checker.ts';
import type { Operation } from '../../../src/platforms/sim/history/operation.ts';
import {
  commandsToSend,
  type Request,
  Workload,
} from '../../../src/platforms/sim/history/workload.ts';
import { type Connection, ConnectionLost } from '../../../src/tools/client/connection.ts';
import { connectTo, type Endpoint } from './group.ts';

const timeoutsMs = [30_000, 30_000, 400];
const reconnectMs = 50;
/** Clients wake at multiples of this interval, so that their operations overlap. */
const beatMs = 40;

export class HistoryClients {
  readonly #workload = new Workload();
  readonly #random: Prng;
  readonly #running: Promise<void>[] = [];
  readonly #counts = new Map<Endpoint, { completed: number; failed: number }>();
  readonly #served = new Set<Endpoint>();

  constructor(seed: number) {
    this.#random = new Prng(seed);
  }

  add(server: Endpoint): void {
    this.#served.add(server);
    for (const timeoutMs of timeoutsMs) {
      const name = `c${this.#running.length}@${server.host.address}`;
      this.#running.push(this.#run(name, server, timeoutMs));
    }
  }

  remove(server: Endpoint): void {
    this.#served.delete(server);
  }

  /** The numbers of operations that the server has answered with a result and with an error. */
  countsOf(server: Endpoint): { completed: number; failed: number } {
    const counts = this.#counts.get(server) ?? { completed: 0, failed: 0 };
    this.#counts.set(server, counts);
    return counts;
  }

  /** Stops the clients, reads every object once more and checks the history. Returns a summary. */
  async finish(server: Endpoint): Promise<string> {
    const { history } = this.#workload;
    this.#served.clear();
    await Promise.all(this.#running);
    const connection = await connectTo(server);
    for (const request of this.#workload.finalReads()) {
      const { outcome } = await this.#perform('final', connection, request);
      assert.equal(typeof outcome, 'object', 'a final read has a result');
    }
    connection.close();
    const anomalies = checkHistory(history, 2_000_000).map(describeAnomaly);
    assert(anomalies.length === 0, anomalies.slice(0, 3).join('\n'));
    const count = (kind: string): number => history.filter((it) => it.outcome === kind).length;
    return `${history.length} operations: ${count('failed')} failed, ${count('unknown')} unknown`;
  }

  async #run(name: string, server: Endpoint, timeoutMs: number): Promise<void> {
    const counts = this.countsOf(server);
    for (; this.#served.has(server); await sleep(reconnectMs)) {
      const connection = await connectTo(server).catch(() => undefined);
      while (connection !== undefined && !connection.lost && this.#served.has(server)) {
        const timer = setTimeout(() => connection.close(), timeoutMs);
        const request = this.#workload.next(this.#random);
        const { outcome } = await this.#perform(name, connection, request);
        clearTimeout(timer);
        if (typeof outcome === 'object') counts.completed++;
        if (outcome === 'failed') counts.failed++;
        if (this.#random.chance(0.5)) await sleep(beatMs - (performance.now() % beatMs));
      }
      connection?.close();
    }
  }

  async #perform(name: string, connection: Connection, request: Request): Promise<Operation> {
    const operation = this.#workload.invoke(name, request, nowUs());
    const commands = commandsToSend(request);
    let answer: Answer | undefined;
    connection.sendAll(commands);
    try {
      for (const _ of commands) answer = answerOf(await connection.next());
    } catch (error) {
      if (!(error instanceof ConnectionLost)) throw error;
      assert.doesNotMatch(error.message, /Protocol error/);
      answer = undefined;
    }
    this.#workload.complete(operation, answer, nowUs());
    if (operation.outcome === 'failed') assert.match(String(answer), /NOLEADER|^-EXECABORT/);
    return operation;
  }
}

function nowUs(): number {
  return Number(process.hrtime.bigint() / 1000n);
}
