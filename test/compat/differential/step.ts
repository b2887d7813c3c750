/**
 * The kinds of steps that a differential test consists of. Both servers get the same steps, except
 * that client IDs in the arguments are replaced by each server's own.
 *
 * Each server has seven connections: two for ordinary commands, one subscriber, three for blocking
 * commands and one observer.
 */
import type { Command } from './checks.ts';
import type { Words } from './wire.ts';

/**
 * The indexes of the connections. They are opened in this order, which is also their order in
 * CLIENT LIST.
 */
export const listenerAt = 2;
export const waitersAt = 3;
export const waiterCount = 3;
export const observerAt = waitersAt + waiterCount;

/** Commands pipelined on one of the two connections for ordinary commands. */
export interface Batch {
  readonly is: 'batch';
  readonly connection: 0 | 1;
  readonly commands: readonly Command[];
}

/** Sends commands on the subscriber connection and collects all that it has received. */
export interface Listening {
  readonly is: 'listening';
  readonly commands: readonly Words[];
}

/**
 * Some connections send blocking commands, and another connection then sends `batch`. Finally, the
 * connections that are still blocked are unblocked.
 */
export interface Waiting {
  readonly is: 'waiting';
  readonly waiters: readonly Words[];
  readonly batch: Batch;
  readonly end: 'TIMEOUT' | 'ERROR';
}

/** A full iteration with a SCAN command. The elements are compared in any order. */
export interface Scanning {
  readonly is: 'scanning';
  readonly connection: 0 | 1;
  /** The arguments without the cursor, which is inserted at `cursorAt`. */
  readonly words: Words;
  readonly cursorAt: number;
}

/** Commands on a new connection, without pipelining. */
export interface SideConnection {
  readonly is: 'visit';
  readonly commands: readonly Words[];
}

/** Arbitrary bytes on a new connection. */
export interface Noise {
  readonly is: 'noise';
  readonly bytes: string;
}

export type Step = Batch | Listening | Waiting | Scanning | SideConnection | Noise;

/** Returns a placeholder for the client ID of this connection. */
export function idOf(connection: number | 'visitor'): string {
  return `<id of ${connection}>`;
}
