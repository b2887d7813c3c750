/**
 * What a group knows about the server that it replicates from. The state is a shared setting, so it
 * is in the same log entry as the changes that it describes, and a new leader continues from it.
 */

/** A position in the source's replication stream. */
export interface SourcePosition {
  readonly id: string;
  readonly offset: number;
  /** The database that the stream has selected there. */
  readonly database: number;
}

export interface SourceState {
  readonly host: string;
  readonly port: number;
  /** Absent unless the group's data set equals the source's at a known position. */
  readonly position?: SourcePosition | undefined;
  /** True if the data set is part of a full sync or of a transaction, and must not be used. */
  readonly isPartial: boolean;
  readonly isUp: boolean;
  /** Why the latest attempt to sync failed, if it did. */
  readonly failure?: string | undefined;
}
