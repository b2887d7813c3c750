/** Hooks for components that need to know that a write happened, but not its content. */
import type { Session } from './session.ts';

/** A listener that is notified of each reply that belongs to a write. */
export interface WriteWatch {
  /**
   * A command or transaction changed data. `mark` is the start of its reply, or -1 if the reply is
   * suppressed.
   */
  wrote(session: Session, mark: number): void;
}
