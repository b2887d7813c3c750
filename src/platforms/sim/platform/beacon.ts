/**
 * The simulated `Beacon`. Commands take no virtual time, so it signals only during
 * `Machine.compute`, from a `SimProcess` of its own that the pause does not hold.
 */
import type { Beacon, BeaconPlan, BeaconTarget } from '../../../common/platform/beacon.ts';
import { Failure } from '../../../common/platform/failure.ts';
import type { Connection } from '../../../common/platform/network.ts';
import type { SimProcess } from '../machine.ts';

export class SimBeacon implements Beacon {
  #plan: BeaconPlan | undefined;

  follow(plan: BeaconPlan): void {
    this.#plan = plan;
  }

  /** The machine knows when it computes. */
  checkIn(): void {}

  /** Signals until `thread` ends. */
  run(thread: SimProcess): void {
    if (this.#plan === undefined) return;
    const { busyMsMax, periodMs, targets } = this.#plan;
    thread.after(1000 * busyMsMax, () => thread.end());
    thread.after(2000 * periodMs, () => {
      for (const target of targets) signal(thread, target, periodMs);
    });
  }
}

function signal(thread: SimProcess, target: BeaconTarget, periodMs: number): void {
  let connection: Connection | undefined;
  let hasReply = false;
  const repeat = (): void => {
    connection?.write(target.signal, 0, target.signal.length);
    thread.after(1000 * periodMs, repeat);
  };
  const received = (): void => {
    if (!hasReply) repeat();
    hasReply = true;
  };
  const handler = { received, drained() {}, closed() {} };
  thread.machine.world.wire.networkOf(thread).connect(target.to, handler, (result) => {
    if (result instanceof Failure) return;
    connection = result;
    result.write(target.greeting, 0, target.greeting.length);
  });
}
