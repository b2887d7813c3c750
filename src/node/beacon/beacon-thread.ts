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
import type { BeaconPlan, BeaconTarget } from '../../platform/beacon.ts';
import type { TcpEndpoint } from '../../platform/network.ts';
import { builtin } from '../builtin.ts';
import { clientChecks } from '../network/tls-client.ts';
import { clearInterval, monotonicMs, setInterval } from '../timers.ts';

export interface BeaconOrder {
  readonly plan: BeaconPlan;
  readonly tls: SecureContextOptions | undefined;
}

type Dial = (to: TcpEndpoint) => Socket;

const stalledPeriodsMin = 2;
/** The share of a core that counts as computing. It is low, because the machine may be busy. */
const computingShare = 0.05;

function runBeacon(turns: Int32Array): void {
  const watch = new StallWatch(turns);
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
    clearInterval(timer);
    timer = setInterval(() => {
      const { isComputing, periods, stalledMs } = watch.sample();
      if (periods < stalledPeriodsMin || stalledMs > busyMsMax) stop();
      else if (isComputing) {
        for (const target of targets) {
          const signaler = signalers.get(target) ?? new Signaler(target, dial);
          signalers.set(target, signaler);
          signaler.signal();
        }
      }
    }, periodMs);
  });
}

class StallWatch {
  readonly #turns: Int32Array;
  #seenTurns = 0;
  #periods = 0;
  #movedMs = monotonicMs();
  #sampledMs = 0;
  #cpuMs = 0;

  constructor(turns: Int32Array) {
    this.#turns = turns;
  }

  /** Returns for how long the counter has stood still, and whether the last period used the CPU. */
  sample(): { isComputing: boolean; periods: number; stalledMs: number } {
    const nowMs = monotonicMs();
    const turns = Atomics.load(this.#turns, 0);
    const { system, user } = process.cpuUsage();
    const cpuMs = (system + user) / 1000;
    const isComputing = cpuMs - this.#cpuMs >= computingShare * (nowMs - this.#sampledMs);
    this.#periods = turns === this.#seenTurns ? this.#periods + 1 : 0;
    if (this.#periods === 0) this.#movedMs = nowMs;
    this.#seenTurns = turns;
    this.#sampledMs = nowMs;
    this.#cpuMs = cpuMs;
    return { isComputing, periods: this.#periods, stalledMs: nowMs - this.#movedMs };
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
  const secureContext = usesTls ? builtin('node:tls').createSecureContext(tls) : undefined;
  return ({ from, host, isTls, port }) => {
    const options = { host, port, ...(from === undefined ? {} : { localAddress: from }) };
    return isTls === true
      ? builtin('node:tls').connect({ ...options, ...clientChecks, secureContext })
      : connect(options);
  };
}

runBeacon(workerData.turns);
