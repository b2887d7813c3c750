/** Hooks for components that need to know that a write happened, but not what was written. */
import type { Session } from './session.ts';

/** A listener that is notified of each client write and of the position of its reply. */
export interface WriteWatch {
  /**
   * Called after a command or transaction has changed data. `mark` is the offset of its reply in
   * the session's output, or -1 if the reply is suppressed.
   */
  wrote(session: Session, mark: number): void;
}
