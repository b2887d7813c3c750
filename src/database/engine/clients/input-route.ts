/**
 * Lets another component decide where a connection's requests run. Raft mode uses this to forward
 * requests to the leader, and to repeat those that an old leader did not run.
 */
import type { Connection } from '../../../common/platform/network.ts';
import type { Carrier, Session } from '../session.ts';

export interface InputRoute {
  /** True while the connection runs all of its requests itself. */
  readonly isDirect: boolean;
  /** True while the session lives on another server, which then applies the idle timeout. */
  readonly isAway: boolean;
  /** Sees all input. Returns true if the connection must not run it. */
  takes(bytes: Uint8Array, start: number, end: number): boolean;
  /** The peer sends no more. Returns true if the route will close the connection. */
  finished(): boolean;
  /** Called when the session is unblocked, and after `resumeSoon`. */
  resumed(): void;
}

/** What a route needs from its connection. */
export interface RoutedConnection extends Carrier {
  readonly session: Session;
  readonly link: Connection;
  route: InputRoute | undefined;
  mayRun(): boolean;
  /** Runs input on this server. What cannot run yet is kept, and counts as `queryBytes`. */
  runInput(bytes: Uint8Array, start: number, end: number): void;
  /** Closes the connection now. The session stays until its received writes have run. */
  closeAfterWrites(): void;
  /** Forgets the input that has not run. */
  dropInput(): void;
  /** Makes the connection call `InputRoute.resumed` at the end of the event. */
  resumeSoon(): void;
  /** Closes the connection once the requests that it has received have run. */
  closeWhenDone(): void;
  /** The client has closed its side on another member, which will close this connection. */
  leftElsewhere(): void;
}
