/**
 * Shared code for API calls that change a server's data without a client connection. Each change
 * runs as a server *event*: one call into the server, like the call that is made when bytes arrive
 * or a timer fires.
 */
import { Prng } from '../../../common/base/prng.ts';
import { monotonicMs, setImmediate } from '../../../platforms/node/timers.ts';
import type { Server } from '../../../server/server.ts';
import { Keyspace } from '../../../storage/keyspace/keyspace.ts';
import type { Arena } from '../../../storage/memory/arena.ts';
import type { Raft } from '../../../topologies/raft/raft.ts';
import type { ArenaSource } from './spare-memory.ts';

/**
 * Lets a data operation yield to the server while it waits. This is an interface because the server
 * can run either on Node's event loop or in the simulator.
 */
export interface Turns {
  /** Resolves after other pending work has had a chance to run. */
  next(): Promise<void>;
  readonly nowMs: number;
}

export const nodeTurns: Turns = {
  next: () => new Promise((resolve) => setImmediate(resolve)),
  get nowMs() {
    return monotonicMs();
  },
};

/** A server whose data a test changes. */
export interface Holder {
  readonly server: Server;
  readonly turns: Turns;
  readonly arenas: ArenaSource;
}

/** Limits the wait for replicas that do not acknowledge, for example during a partition. */
const syncWaitMsMax = 1000;
const commitWaitMsMax = 10_000;

/** Creates an empty keyspace with the same layout as the server's. */
export function keyspaceFor(
  { engine, platform }: Server,
  arena: Arena,
  random = new Prng(platform.random.next32()),
): Keyspace {
  const { databases, knowsSlots } = engine.keyspace;
  const keyspace = new Keyspace({ databases: databases.length, knowsSlots, random, arena });
  keyspace.setTime(platform.clock.nowMs());
  return keyspace;
}

/** Resolves when the server is neither loading nor running a script. */
export async function settled({ server, turns }: Holder): Promise<void> {
  const { engine } = server;
  while (engine.isLoading || engine.gates.busy !== undefined) await turns.next();
  // An empty event makes the server run the requests that have already arrived.
  server.event(() => {});
}

/**
 * Runs `change` as a separate server event, then waits for the replicas to acknowledge the change.
 */
export async function changed(holder: Holder, change: () => void): Promise<void> {
  const { server, turns } = holder;
  const { replication } = server;
  refuseReplica(server);
  await settled(holder);
  if (server.raft !== undefined) return committed(holder, server.raft, change);
  inEvent(server, change);
  const { offset, replicas } = replication;
  if (replicas.count === 0) return;
  server.event(() => replication.askForAcks());
  const untilMs = turns.nowMs + syncWaitMsMax;
  while (replicas.countAt(offset) < replicas.count && turns.nowMs < untilMs) {
    await turns.next();
  }
}

/** Runs `change` on a Raft leader, and waits until the group has committed it. */
async function committed({ server, turns }: Holder, raft: Raft, change: () => void): Promise<void> {
  const { applier, consensus, leader } = raft;
  if (leader?.isServing !== true) {
    throw new Error('this member is not the leader; call this on the group, after waitForLeader()');
  }
  inEvent(server, change);
  const untilMs = turns.nowMs + commitWaitMsMax;
  while (raft.hasChanges || applier.dataIndex > consensus.commitIndex) {
    if (raft.leader !== leader || turns.nowMs > untilMs) {
      throw new Error('the change has not reached a majority of the Raft group');
    }
    await turns.next();
  }
  raft.event(() => raft.leaderRole.announceCommit());
}

export function refuseRaftMember({ raft }: Server): void {
  if (raft !== undefined) throw new Error('reset: call this on the Raft group, not on a member');
}

export function refuseReplica({ replication }: Server): void {
  if (replication.isReplica) {
    throw new Error('a replica has the data of its primary; call this on the primary or the group');
  }
}

/**
 * Runs `work` as a server event. If `work` throws, the exception is rethrown after the event has
 * ended.
 */
export function inEvent(server: Server, work: () => void): void {
  const thrown: unknown[] = [];
  server.event(() => {
    try {
      work();
    } catch (error) {
      thrown.push(error);
    }
  });
  if (thrown.length > 0) throw thrown[0];
}
