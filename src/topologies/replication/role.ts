/**
 * A server's replication role, and the transitions between roles. A transition is pure: it returns
 * the new role and the effects that `role-change.ts` performs, in order, once that role is set.
 *
 *   primary    runs writes, which form its replication stream
 *   replica    applies the stream that arrives on the link to its primary
 *   leader     in Raft mode: runs writes; its owner commits the stream
 *   follower   in Raft mode: its owner applies the committed stream
 *
 *   primary ◀──▶ replica          any role ──▶ follower ◀──▶ leader
 *
 * (1) A promoted replica takes a new replication ID, because its former primary may still append
 *     to the old stream. A leader keeps the ID, because a committed stream never forks.
 * (2) A leader or follower never becomes a primary or a replica.
 */
import { assert } from '../../common/base/assert.ts';

export interface PrimaryAddress {
  readonly host: string;
  readonly port: number;
}

export type Role<Link> =
  | { readonly is: 'primary' }
  | { readonly is: 'replica'; readonly link: Link }
  | { readonly is: 'leader' }
  /** `database` is the one that the applied stream has selected. */
  | { readonly is: 'follower'; database: number };

export type RoleEffect<Link> =
  /** Moves all changes into the backlog. The next change, if any, begins with SELECT. */
  | { readonly do: 'closeStream' }
  | { readonly do: 'dropLink'; readonly link: Link }
  | { readonly do: 'connect'; readonly link: Link }
  | { readonly do: 'disconnectBlockedClients' }
  /** Makes the replicas reconnect, so that they learn the new replication ID. */
  | { readonly do: 'disconnectReplicas' }
  | { readonly do: 'setReplicaOf'; readonly primary: PrimaryAddress | undefined }
  | { readonly do: 'openBacklog' }
  /** Makes the current data set authoritative, even if a full sync has emptied it. */
  | { readonly do: 'ownData' }
  /** Continues the history under a new replication ID; see (1). */
  | { readonly do: 'forkHistory'; readonly newId?: string }
  /** Updates everything that depends only on the role, such as expiry and refused commands. */
  | { readonly do: 'applyRole' }
  /** Starts the AOF again if an unfinished full sync has stopped it. */
  | { readonly do: 'restartAof' };

export interface Transition<Link> {
  readonly role: Role<Link>;
  readonly effects: readonly RoleEffect<Link>[];
}

/** Returns true if the server's own changes form the replication stream. */
export function producesStream({ is }: Role<unknown>): boolean {
  return is === 'primary' || is === 'leader';
}

export function isRaftRole({ is }: Role<unknown>): boolean {
  return is === 'leader' || is === 'follower';
}

/** `newId` is the replication ID to continue with. By default, it is random. */
export function becomePrimary<Link>(from: Role<Link>, newId?: string): Transition<Link> {
  assert(!isRaftRole(from), 'role: a Raft member does not become a primary');
  if (from.is !== 'replica') return { role: from, effects: [] };
  return {
    role: { is: 'primary' },
    effects: [
      { do: 'setReplicaOf', primary: undefined },
      { do: 'dropLink', link: from.link },
      { do: 'ownData' },
      { do: 'forkHistory', ...(newId !== undefined && { newId }) },
      { do: 'disconnectReplicas' },
      { do: 'applyRole' },
      { do: 'restartAof' },
    ],
  };
}

export function becomeReplica<Link extends PrimaryAddress>(
  from: Role<Link>,
  link: Link,
): Transition<Link> {
  assert(!isRaftRole(from), 'role: a Raft member does not become a replica');
  return {
    role: { is: 'replica', link },
    effects: [
      ...leave(from),
      { do: 'disconnectBlockedClients' },
      { do: 'setReplicaOf', primary: link },
      { do: 'openBacklog' },
      { do: 'applyRole' },
      { do: 'connect', link },
    ],
  };
}

/** `database` is the one that the stream has selected so far. */
export function becomeFollower<Link>(from: Role<Link>, database: number): Transition<Link> {
  if (from.is === 'follower') return { role: from, effects: [] };
  return {
    role: { is: 'follower', database },
    effects: [...leave(from), { do: 'openBacklog' }, { do: 'applyRole' }],
  };
}

export function becomeLeader<Link>(from: Role<Link>): Transition<Link> {
  return {
    role: { is: 'leader' },
    effects: [...leave(from), { do: 'ownData' }, { do: 'openBacklog' }, { do: 'applyRole' }],
  };
}

/** Stops the source of the old role's stream. */
function leave<Link>(from: Role<Link>): RoleEffect<Link>[] {
  if (from.is === 'replica') return [{ do: 'dropLink', link: from.link }];
  return producesStream(from) ? [{ do: 'closeStream' }] : [];
}
