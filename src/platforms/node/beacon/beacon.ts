/**
 * Implements `Beacon` with a worker thread (`beacon-thread.ts`), which starts with the first plan
 * that has a target. The main thread stores when its next check-in is due, and the worker sleeps
 * until then. The time is the low 32 bits of the wall clock, which all threads share.
 */
import type { Worker } from 'node:worker_threads';
import type { Beacon, BeaconPlan } from '../../../common/platform/beacon.ts';
import { Failure } from '../../../common/platform/failure.ts';
import { attempt } from '../failures.ts';
import { startBeacon } from '../job-code.ts';
import type { Tls } from '../network/tls.ts';
import { threadOptions } from '../thread-options.ts';
import { dateNow, setImmediate } from '../timers.ts';
import type { BeaconOrder } from './beacon-thread.ts';

export class NodeBeacon implements Beacon {
  readonly #dueMs = new Int32Array(new SharedArrayBuffer(4));
  #plan: BeaconPlan | undefined;
  #tls: Tls | undefined;
  #worker: Worker | undefined;
  #hasFailed = false;

  follow(plan: BeaconPlan, failed: (why: Failure) => void): void {
    if (this.#hasFailed || (this.#worker === undefined && plan.targets.length === 0)) return;
    this.#worker ??= this.#start(failed);
    this.#plan = plan;
    this.#post();
  }

  checkIn(nextMs: number): void {
    Atomics.store(this.#dueMs, 0, dateNow() + nextMs);
  }

  /** Sets the TLS settings of later connections. */
  secure(tls: Tls): void {
    this.#tls = tls;
    this.#post();
  }

  #post(): void {
    if (this.#plan === undefined) return;
    const order: BeaconOrder = { plan: this.#plan, tls: this.#tls?.clientOptions };
    this.#worker?.postMessage(order);
  }

  #start(failed: (why: Failure) => void): Worker | undefined {
    const fail = (message: string): void => {
      if (!this.#hasFailed) setImmediate(() => failed(new Failure('EJOB', message)));
      this.#hasFailed = true;
    };
    const workerData = { dueMs: this.#dueMs };
    const worker = attempt(() => startBeacon({ ...threadOptions(), workerData }));
    if (worker instanceof Failure) {
      fail(worker.message);
      return undefined;
    }
    worker.on('error', ({ message }) => fail(message));
    worker.unref();
    return worker;
  }
}
