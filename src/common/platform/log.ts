/** The log output. The caller formats each line, with one character per byte (latin1). */
import type { Failure } from './failure.ts';

export interface Log {
  /**
   * Appends all further lines to this file, or writes them to standard output if `path` is ''. The
   * file is reopened for each line, so it can be rotated at any time. If it cannot be opened,
   * returns the Failure and keeps the previous destination.
   */
  toFile(path: string): Failure | undefined;

  /** Writes the line and a line feed. A line that cannot be written is dropped. */
  write(line: string): void;
}
