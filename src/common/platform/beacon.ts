/**
 * Tells other servers that this process is alive while its event loop is busy, as during a long
 * command. The beacon runs outside the event loop and opens its own connections.
 *
 * (1) It signals only while the process computes. A process that is suspended, or that waits for
 *     its disk, stays silent.
 * (2) It connects when a check-in is about two periods late, and disconnects when the event loop
 *     continues or `busyMsMax` has passed.
 */
import type { Failure } from './failure.ts';
import type { TcpEndpoint } from './network.ts';

export interface Beacon {
  /** Replaces the plan. `failed` is called at most once per process, if the beacon cannot run. */
  follow(plan: BeaconPlan, failed: (why: Failure) => void): void;
  /** Shows that the event loop is running. The next call is due in `nextMs`. */
  checkIn(nextMs: number): void;
}

export interface BeaconPlan {
  readonly periodMs: number;
  readonly busyMsMax: number;
  readonly targets: readonly BeaconTarget[];
}

export interface BeaconTarget {
  readonly to: TcpEndpoint;
  /** Sent after connecting. */
  readonly greeting: Uint8Array;
  /** Sent when the target first replies, and then once per period. */
  readonly signal: Uint8Array;
}
