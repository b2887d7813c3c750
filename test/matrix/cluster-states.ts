/**
 * The source and the target at each step of a move. A step is defined by the message that the
 * source has not delivered, or whose reply it has not read, so it does not depend on internals.
 */
import { keyIn } from '../../src/platforms/sim/shards/cluster.ts';
import { slot, tag } from './data.ts';
import type { Node, Stage, Stall } from './stage.ts';
import { type Held, refusals, type Setting, type State } from './state.ts';
import { isLocal } from './traffic.ts';

type Shards = readonly [source: readonly Node[], target: readonly Node[]];
type Side = 'source' | 'target';

interface Step extends Stall {
  /** The source holds commands back. */
  readonly mayWait?: true;
  /** The target has taken the slot, and the source does not know it. */
  readonly isTaken?: true;
}

interface ClusterKind {
  form(stage: Stage): Shards;
  move(shards: Shards): void;
  readonly steps: Readonly<Record<string, Step>>;
}

const inCluster = [refusals.cluster, refusals.oneDatabase, refusals.movingSlots];
const lastToMove = keyIn(8192, 8300);
const probe = `EXISTS ${tag}`;

/** Starts a group. The leader comes first in the result. */
export function raftGroup(stage: Stage, names: readonly string[], ...args: string[]): Node[] {
  const addresses = names.map((name) => `${name}:6379`);
  const members = names.map((name) =>
    stage.add(name, ...args, '--raft-stale-reads', 'yes', '--raft-members', ...addresses),
  );
  for (const member of members) member.boot();
  for (const member of members) member.awaitRaft();
  const leaders = members.filter((member) => member.ask('INFO raft').includes('raft_role:leader'));
  return [...new Set([...leaders, ...members])];
}

const gossip: ClusterKind = {
  form(stage) {
    const args = ['--cluster-enabled', 'yes', '--appendonly', 'yes'];
    const nodes = ['a1', 'a2', 'b1', 'b2'].map((name) => stage.add(name, ...args).boot());
    const shards = [nodes.slice(0, 2), nodes.slice(2)] as const;
    nodes[0].order(`CLUSTER ADDSLOTSRANGE 1 ${slot}`);
    nodes[2].order('CLUSTER ADDSLOTS 0');
    for (const [i, node] of nodes.entries()) node.order(`CLUSTER SET-CONFIG-EPOCH ${i + 1}`);
    for (const [i, node] of nodes.entries()) {
      for (const { machine } of nodes.slice(0, i))
        node.order(`CLUSTER MEET ${machine.address} 6379`);
    }
    for (const [primary, replica] of shards) {
      replica.await(`CLUSTER REPLICATE ${primary.ask('CLUSTER MYID')}`, /OK/);
      replica.await('INFO replication', /link_status:up/);
    }
    for (const node of nodes) node.await(probe, /^0|MOVED/);
    return shards;
  },
  move([[source], [target]]) {
    const id = target.ask('CLUSTER MYID');
    source.order(`CLUSTER MIGRATESLOTS SLOTSRANGE ${slot} ${slot} NODE ${id}`);
  },
  steps: {
    asking: { text: 'ESTABLISH', before: 'reply' },
    copying: { text: 'PEXPIREAT', before: 'request' },
    copied: { text: 'SNAPSHOT-EOF', before: 'request' },
    streaming: { text: 'SNAPSHOT-EOF', before: 'reply' },
    paused: { text: 'PAUSED', before: 'reply', mayWait: true },
    granted: { text: 'FAILOVER-GRANTED', before: 'request', mayWait: true },
    taken: { text: 'FAILOVER-GRANTED', before: 'reply', mayWait: true, isTaken: true },
  },
};

const raft: ClusterKind = {
  form(stage) {
    const args = ['--cluster-enabled', 'yes'];
    const source = raftGroup(stage, ['a1', 'a2'], ...args);
    source[0].await('SHARD CREATE', /OK/);
    source[0].await('SHARD PAUSE', /OK/);
    const target = raftGroup(stage, ['b1', 'b2'], ...args, '--cluster-join', 'a1:6379');
    target[0].await(probe, /MOVED/);
    return [source, target];
  },
  move: ([[source]]) => source.order('SHARD RESUME'),
  steps: {
    asking: { text: '\nIMPORT\r', before: 'reply' },
    copying: { text: '\nDATA\r', before: 'request' },
    copied: { text: '\nDATA\r', before: 'reply' },
    frozen: { text: '\nTAKE\r', before: 'request', mayWait: true },
    taken: { text: '\nTAKE\r', before: 'reply', mayWait: true, isTaken: true },
  },
};

function formed(kind: ClusterKind, side: Side, { fill, listen, stage }: Setting) {
  const shards = kind.form(stage);
  const [[source], [target]] = shards;
  fill(source, target);
  listen(source, target);
  const subject = side === 'source' ? source : target;
  const held: Held = { subject, owner: source, shards, refusals: inCluster };
  return { held, shards, source, target };
}

/** Waits for the end of the move, and returns the owner. Only Raft groups repeat a failed move. */
function finish(kind: ClusterKind, [[source], [target]]: Shards): Node {
  if (kind === raft) source.await(`EXISTS ${lastToMove}`, /MOVED/);
  else source.await('CLUSTER GETSLOTMIGRATIONS', /success|failed/);
  return source.ask(probe).includes('MOVED') ? target : source;
}

function atStep(kind: ClusterKind, step: Step, side: Side): State {
  return (setting) => {
    const { stage } = setting;
    const { wire } = stage.world;
    const { held, shards, source, target } = formed(kind, side, setting);
    const { isTaken = false, mayWait = false } = step;
    const reached = (): void => {
      stage.setSlow(true);
      for (const from of isTaken ? shards[1] : []) {
        for (const to of shards[0]) wire.cut(from.machine, to.machine);
      }
    };
    source.stall({ ...step, reached });
    kind.move(shards);
    stage.until('the move reaches its step', () => source.release !== undefined, 1);
    stage.world.advance(200);
    return {
      ...held,
      owner: isTaken ? held.subject : source,
      isDisputed: isTaken,
      mayWait,
      holds: () => target.ask(probe).includes('MOVED') !== isTaken,
      leave() {
        wire.healAll();
        source.release?.();
        return finish(kind, shards);
      },
    };
  };
}

function moved(kind: ClusterKind, side: Side): State {
  return (setting) => {
    const { held, shards } = formed(kind, side, setting);
    kind.move(shards);
    return { ...held, owner: finish(kind, shards) };
  };
}

const drained: State = (setting) => {
  const { held, shards, source, target } = formed(raft, 'source', setting);
  const id = source.ask('CLUSTER MYSHARDID');
  source.order(`SHARD REMOVE ${id}`);
  raft.move(shards);
  source.await('FT.SEARCH hashes * LIMIT 0 0', /CLUSTERDOWN/);
  return { ...held, owner: target, refusals: [...inCluster, refusals.removedShard] };
};

/** MIGRATE has moved the keys of half of the requests. */
function keyByKey(side: Side): State {
  return (setting) => {
    const { held, source, target } = formed(gossip, side, setting);
    const id = target.ask('CLUSTER MYID');
    const migrate = (share: number): void => {
      const [keys] = source.askAll([
        ['CLUSTER', 'GETKEYSINSLOT', `${slot}`, '100000'],
      ]) as string[][];
      const some = keys.sort().slice(0, share * keys.length);
      source.askAll([
        ['MIGRATE', target.machine.address, '6379', '', '0', '9000', 'KEYS', ...some],
      ]);
    };
    target.order(`CLUSTER SETSLOT ${slot} IMPORTING ${source.ask('CLUSTER MYID')}`);
    source.order(`CLUSTER SETSLOT ${slot} MIGRATING ${id}`);
    migrate(0.5);
    return {
      ...held,
      refusals: [...inCluster, refusals.splitKeys],
      isUnpredictable: isLocal,
      loses: 'bless|set',
      ownEvents: ['del', 'new', 'restore', 'expired'],
      leave() {
        migrate(1);
        for (const node of [target, source]) node.order(`CLUSTER SETSLOT ${slot} NODE ${id}`);
        return target;
      },
    };
  };
}

/**
 * The states whose subject gets redirects from the other shard. They need no batches of data,
 * because the other shard's state sends those through both.
 */
export const reachedByRedirect = /source-(?!taken|moved|migrate)|target-(moved|migrate)/;

export const clusterStates: Record<string, State> = { 'shard-drained': drained };
for (const side of ['source', 'target'] as const) {
  clusterStates[`cluster-${side}-migrate`] = keyByKey(side);
  for (const [prefix, kind] of Object.entries({ cluster: gossip, shard: raft })) {
    for (const [name, step] of Object.entries(kind.steps)) {
      clusterStates[`${prefix}-${side}-${name}`] = atStep(kind, step, side);
    }
    clusterStates[`${prefix}-${side}-moved`] = moved(kind, side);
  }
}
