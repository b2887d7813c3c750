/**
 * What the test kit needs to know about the members of a Raft group: who leads, when the group has
 * recovered, and where a new client goes. In-process and simulated groups share this code.
 */
import type { Server } from '../../../server/server.ts';
import type { Member } from './members.ts';

type RaftMember = Member<Server>;

/** Returns true if the server takes its data from a primary or from a Raft leader. */
export function isFollower({ raft, replication }: Server): boolean {
  return raft === undefined ? replication.isReplica : !raft.isLeading;
}

/** Records the server's election wins in its node's event log, which outlives the server. */
export function noteElections({ raft }: Server, node: { note(event: string): void }): void {
  if (raft !== undefined)
    raft.leaderRole.elections.onWon = (term) => node.note(`elected leader in term ${term}`);
}

/** Returns the leader of the latest term. It may have failed without being replaced yet. */
export function leaderAmong<Node extends RaftMember>(nodes: readonly Node[]): Node {
  const termOf = ({ server }: Node): number => server.raft?.consensus.term ?? 0;
  const latestFirst = [...nodes].sort((one, other) => termOf(other) - termOf(one));
  return latestFirst.find(({ server }) => !isFollower(server)) ?? latestFirst[0];
}

/** Returns true if a majority is attached to the leader, and so is every member that can be. */
export function hasLeader(nodes: readonly RaftMember[]): boolean {
  const leader = leaderAmong(nodes);
  const { raft } = leader.server;
  if (!leader.isAwake || raft?.isLeading !== true) return false;
  const reached = followersOf(leader, nodes).filter(canWrite);
  const voters = raft.log.membership.members.filter(({ isVoter }) => isVoter);
  return (
    canWrite(leader) &&
    !raft.leaderRole.transfer.isRunning &&
    2 * (reached.length + 1) > voters.length &&
    reached.every(({ server }) => {
      return (
        server.raft?.router.isCurrent === true && server.raft.consensus.term === raft.consensus.term
      );
    })
  );
}

function canWrite({ server }: RaftMember): boolean {
  return server.raft?.log.files.problem === undefined;
}

/** Returns the other members that are awake, belong to the group and can reach the leader. */
function followersOf(leader: RaftMember, nodes: readonly RaftMember[]): readonly RaftMember[] {
  const { removed = [] } = leader.server.raft?.log.membership ?? {};
  return nodes.filter((node) => {
    const isRemoved = removed.includes(node.server.raft?.state.id ?? '');
    return node !== leader && node.isAwake && !node.isCutFrom(leader) && !isRemoved;
  });
}

/** Returns true if there is a leader, and every awake member is a voter with the leader's data. */
export function areMembersInSync(nodes: readonly RaftMember[]): boolean {
  if (!hasLeader(nodes)) return false;
  const { applier, log } = leaderAmong(nodes).server.raft as NonNullable<Server['raft']>;
  const lastIndex = Math.max(applier.dataIndex, log.membershipIndex);
  return nodes.every(({ isAwake, server: { raft } }) => {
    if (!isAwake || raft === undefined || log.membership.removed.includes(raft.state.id)) {
      return true;
    }
    const isApplied = Math.min(raft.applier.appliedIndex, raft.consensus.commitIndex) >= lastIndex;
    return isApplied && raft.whyUnready === undefined;
  });
}

/** Returns true if the group consists of exactly these members, and all are in sync. */
export function isGroupWhole(nodes: readonly RaftMember[]): boolean {
  if (!nodes.every(({ isAwake }) => isAwake) || !areMembersInSync(nodes)) return false;
  const members = leaderAmong(nodes).server.raft?.log.membership.members ?? [];
  const ids = nodes.map(({ server }) => server.raft?.state.id);
  return members.length === ids.length && members.every(({ id }) => ids.includes(id));
}

/** Distributes new connections over the members, like a load balancer with health checks. */
export class Rotation<Node extends RaftMember> {
  readonly #nodes: readonly Node[];
  #next = 0;

  constructor(nodes: readonly Node[]) {
    this.#nodes = nodes;
  }

  /** Prefers a member that is ready, and then one that can at least reply with an error. */
  choose(): Node {
    const inTurn = [...this.#nodes.slice(this.#next), ...this.#nodes.slice(0, this.#next)];
    const reachable = inTurn.filter((node) => node.isAwake && !node.isCutFrom('clients'));
    const ready = reachable.find(({ server }) => server.raft?.whyUnready === undefined);
    const chosen = ready ?? reachable[0] ?? inTurn[0];
    this.#next = this.#nodes.indexOf(chosen) + 1;
    return chosen;
  }
}
