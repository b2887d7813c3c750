/** The interface of one stage of a running aggregation pipeline. */
import type { Row } from '../expression/value.ts';

export interface Processor {
  /** Takes ownership of the row. Returns false if no further row is needed. */
  push(row: Row): boolean;
  /** Called after the last row. Emits the rows that the stage has buffered. */
  finish?(): void;
}

export type Emit = (row: Row) => boolean;
