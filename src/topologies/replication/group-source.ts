/**
 * The server that a Raft group replicates from. The group then behaves like a read-only replica,
 * although its members keep their roles: the leader runs the source's writes as its own.
 */

export const groupReplicaOfRefusal =
  'ERR REPLICAOF not allowed in Raft mode for a Sentinel or a replica.';

export interface GroupSource {
  readonly isFollowed: boolean;
  /** True while the data set is incomplete, as during a full sync. */
  readonly isPartial: boolean;
  /** On the leader. Returns false if the group already replicates from there. */
  follow(host: string, port: number): boolean;
  /** On the leader. Closes the link and accepts writes again. */
  stop(): void;
}
