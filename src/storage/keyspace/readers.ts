/**
 * What the keyspace reports to the long reads that are in progress
 * (engine/scheduling/long-reads.ts). Each call comes before its change, so that a read can still
 * finish on the data that it began with.
 */
import type { Database } from './database.ts';

export interface KeyspaceReaders {
  /** Returns true if the key's value is being read. Optional work leaves such a key alone. */
  locks(ref: number): boolean;
  /** The key's value is about to change. */
  changing(ref: number): void;
  adding(db: Database, hash: number, ref: number): void;
  removing(db: Database, hash: number, ref: number): void;
  /** The key is about to get this expiry time, or none if it is negative. */
  retiming(db: Database, ref: number, atMs: number): void;
  /** The database is about to lose or exchange all its keys. */
  replacing(db: Database): void;
}
