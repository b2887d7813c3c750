/** The actions that a slot migration asks the server to perform. They are performed in order. */
import type { SlotJob } from './job.ts';

export type MigrationStep =
  /** Connects to the target and authenticates (login.ts). */
  | { readonly is: 'connect'; readonly job: SlotJob; readonly host: string; readonly port: number }
  /** Sends a request to the other end, after everything that is already queued. */
  | { readonly is: 'say'; readonly job: SlotJob; readonly words: readonly string[] }
  /** Sends a snapshot of the slots, then streams their changes. */
  | { readonly is: 'copy'; readonly job: SlotJob }
  /** Waits until the target has nearly caught up, then notifies the migration. */
  | { readonly is: 'await'; readonly job: SlotJob }
  /** Stops streaming changes to the target. */
  | { readonly is: 'cut'; readonly job: SlotJob }
  /** Resumes the clients that were waiting for migrating slots. */
  | { readonly is: 'release' }
  | { readonly is: 'close'; readonly job: SlotJob }
  /** Propagates this request to our replicas and the AOF. */
  | { readonly is: 'propagate'; readonly words: readonly string[] }
  /** For each of the job's slots that this node does not own, deletes the keys in that slot. */
  | { readonly is: 'clean'; readonly job: SlotJob }
  /**
   * Refreshes the set of slots that are being imported and that our shard does not own. Keys in
   * those slots are hidden from clients.
   */
  | { readonly is: 'hide' };

/** Builds a request of the protocol between source and target. */
export function syncSlots(...words: string[]): readonly string[] {
  return ['CLUSTER', 'SYNCSLOTS', ...words];
}
