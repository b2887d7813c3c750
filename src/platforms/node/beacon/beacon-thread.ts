/**
 * The program of the beacon's thread; see `beacon.ts`. It is separate from that of the jobs, whose
 * loading would take CPU time from a member that has just started.
 *
 * Node cannot report the CPU time of another thread, so that of the whole process decides whether
 * the main thread is computing.
 */
import { connect, type Socket } from 'node:net';
import type { SecureContextOptions } from 'node:tls';
import { parentPort, workerData } from 'node:worker_threads';
import type { BeaconPlan, BeaconTarget } from '../../../common/platform/beacon.ts';
import type { TcpEndpoint } from '../../../common/platform/network.ts';
import { clientChecks } from '../network/tls-client.ts';
import { clearTimeout, dateNow, monotonicMs, setTimeout } from '../timers.ts';

export interface BeaconOrder {
  readonly plan: BeaconPlan;
  readonly tls: SecureContextOptions | undefined;
}

type Dial = (to: TcpEndpoint) => Socket;

/** Limits the sleep if the wall clock is set back. */
const sleepPeriodsMax = 5;
/** The share of a core that counts as computing. It is low, because the machine may be busy. */
const computingShare = 0.05;

function runBeacon(dueMs: Int32Array): void {
  const watch = new StallWatch(dueMs);
  const signalers = new Map<BeaconTarget, Signaler>();
  let timer: NodeJS.Timeout | undefined;
  const stop = (): void => {
    for (const signaler of signalers.values()) signaler.close();
    signalers.clear();
  };
  parentPort?.on('message', (order: BeaconOrder) => {
    const { busyMsMax, periodMs, targets } = order.plan;
    const dial = dialer(order);
    stop();
    clearTimeout(timer);
    const check = (): void => {
      const { isComputing, sleepMs, stalledMs } = watch.sample(periodMs);
      timer = setTimeout(check, sleepMs);
      if (stalledMs === 0 || stalledMs > busyMsMax) stop();
      else if (isComputing) {
        for (const target of targets) {
          const signaler = signalers.get(target) ?? new Signaler(target, dial);
          signalers.set(target, signaler);
          signaler.signal();
        }
      }
    };
    timer = setTimeout(check, periodMs);
  });
}

class StallWatch {
  readonly #dueMs: Int32Array;
  #seenDueMs = 0;
  /** When the check-in was found to be late, if it is. */
  #lateSinceMs: number | undefined;
  #sampledMs = 0;
  #cpuMs = 0;

  constructor(dueMs: Int32Array) {
    this.#dueMs = dueMs;
  }

  /** Returns for how long a check-in has been missed, and whether the last period used the CPU. */
  sample(periodMs: number): { isComputing: boolean; sleepMs: number; stalledMs: number } {
    const dueMs = Atomics.load(this.#dueMs, 0);
    if (dueMs !== this.#seenDueMs) {
      const leftMs = ((dueMs - dateNow()) | 0) + periodMs / 2;
      const sleepMs = Math.min(Math.max(leftMs, periodMs), sleepPeriodsMax * periodMs);
      this.#seenDueMs = dueMs;
      this.#lateSinceMs = undefined;
      if (leftMs > 0) return { isComputing: false, sleepMs, stalledMs: 0 };
    }
    const nowMs = monotonicMs();
    const { system, user } = process.cpuUsage();
    const cpuMs = (system + user) / 1000;
    const isComputing = cpuMs - this.#cpuMs >= computingShare * (nowMs - this.#sampledMs);
    this.#lateSinceMs ??= nowMs;
    this.#sampledMs = nowMs;
    this.#cpuMs = cpuMs;
    return { isComputing, sleepMs: periodMs, stalledMs: nowMs - this.#lateSinceMs };
  }
}

/**
 * The connection to one target. It is not opened again during the same stall, because the
 * handshakes would use enough CPU time to pass for computing.
 */
class Signaler {
  readonly #socket: Socket;
  readonly #signal: Uint8Array;
  #hasReply = false;

  constructor({ greeting, signal, to }: BeaconTarget, dial: Dial) {
    this.#signal = signal;
    this.#socket = dial(to).setNoDelay(true);
    this.#socket.on('error', () => {}).write(greeting);
    this.#socket.once('data', () => {
      this.#hasReply = true;
      this.signal();
    });
  }

  signal(): void {
    if (this.#hasReply && this.#socket.writable) this.#socket.write(this.#signal);
  }

  close(): void {
    this.#socket.destroy();
  }
}

/** Prepares TLS in advance, because that takes longer than a period. */
function dialer({ plan, tls }: BeaconOrder): Dial {
  const usesTls = plan.targets.some(({ to }) => to.isTls === true);
  const secureContext = usesTls
    ? process.getBuiltinModule('node:tls').createSecureContext(tls)
    : undefined;
  return ({ from, host, isTls, port }) => {
    const options = { host, port, ...(from === undefined ? {} : { localAddress: from }) };
    return isTls === true
      ? process.getBuiltinModule('node:tls').connect({ ...options, ...clientChecks, secureContext })
      : connect(options);
  };
}

runBeacon(workerData.dueMs);
