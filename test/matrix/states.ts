/** The states of one primary with a replica, and of one Raft group. */
import { clusterStates, raftGroup } from './cluster-states.ts';
import type { Node } from './stage.ts';
import { type Held, refusals, type Setting, type State } from './state.ts';

const linkIsUp = /master_link_status:up/;

function follow(replica: Node, primary: Node): void {
  replica.order(`REPLICAOF ${primary.machine.address} 6379`);
}

/** A primary with the data, and a server that is not its replica yet. */
function twoServers({ fill, stage }: Setting): [Node, Node] {
  const [primary, replica] = ['primary', 'replica'].map((name) => {
    return stage.add(name, '--appendonly', 'yes').boot();
  });
  fill(primary, replica);
  return [primary, replica];
}

/** The replica has loaded the data, so its encodings differ from the primary's. */
function pair(setting: Setting): [Node, Node] {
  const [primary, replica] = twoServers(setting);
  follow(replica, primary);
  replica.await('INFO replication', linkIsUp);
  return [primary, replica];
}

/** A state of the primary. */
function primaryState(enter: (primary: Node) => Partial<Held>): State {
  return (setting) => {
    const nodes = pair(setting);
    setting.listen(nodes[0]);
    return { subject: nodes[0], owner: nodes[0], shards: [nodes], ...enter(nodes[0]) };
  };
}

/** The delay for each key that makes saving or loading take about 10 seconds. */
function keyDelayUs(node: Node): number {
  return Math.ceil(10_000_000 / Number(node.ask('DBSIZE')));
}

function background(command: string, field: string): State {
  return primaryState((primary) => {
    primary.order(`CONFIG SET rdb-key-save-delay ${keyDelayUs(primary)}`);
    primary.order(command);
    return {
      holds: () => primary.ask('INFO persistence').includes(`${field}:1`),
      leave() {
        primary.order('CONFIG SET rdb-key-save-delay 0');
        primary.await('INFO persistence', new RegExp(`${field}:0`));
      },
    };
  });
}

function paused(mode: string): State {
  return (setting) => {
    const pauseMs = 3000;
    return primaryState((primary) => {
      primary.order(`CLIENT PAUSE ${pauseMs} ${mode}`);
      const leave = (): undefined => {
        setting.stage.wallMs += pauseMs;
      };
      // Queries that have waited run in any order with the writes that have.
      return { mayWait: true, defersExpiry: true, isUnpredictable: () => mode === 'ALL', leave };
    })(setting);
  };
}

function atMaxmemory(policy: string): State {
  return primaryState((primary) => {
    const evicts = policy !== 'noeviction';
    const info = primary.ask('INFO memory');
    const usedBytes =
      Number(/used_memory:(\d+)/.exec(info)?.[1]) - Number(/for_evict:(\d+)/.exec(info)?.[1]);
    primary.order(`CONFIG SET maxmemory-policy ${policy} maxmemory ${evicts ? usedBytes : 1}`);
    return {
      refusals: [refusals.memory],
      isUnpredictable: () => evicts,
      leave: () => void primary.order('CONFIG SET maxmemory 0'),
    };
  });
}

function fullSync(step: 'syncing' | 'loading'): State {
  return (setting) => {
    const [primary, replica] = twoServers(setting);
    const isLoading = step === 'loading';
    const [slow, delay] = isLoading ? [replica, 'key-load-delay'] : [primary, 'rdb-key-save-delay'];
    const sign = isLoading ? /\nloading:1/ : /rdb_bgsave_in_progress:1/;
    setting.listen(primary);
    replica.order(
      'CONFIG SET replica-serve-stale-data no loading-process-events-interval-bytes 1024',
    );
    slow.order(`CONFIG SET ${delay} ${keyDelayUs(primary)}`);
    follow(replica, primary);
    slow.await('INFO persistence', sign);
    if (isLoading) replica.order('CONFIG SET replica-serve-stale-data yes');
    return {
      subject: replica,
      owner: primary,
      shards: [[primary, replica]],
      refusals: [refusals.readOnly, isLoading ? refusals.loading : refusals.stale],
      holds: () => sign.test(slow.ask('INFO persistence')),
      leave() {
        slow.order(`CONFIG SET ${delay} 0`);
        replica.await('INFO replication', linkIsUp);
      },
    };
  };
}

const replica: State = (setting) => {
  const [owner, subject] = pair(setting);
  setting.listen(owner);
  return { subject, owner, shards: [[owner, subject]], refusals: [refusals.readOnly] };
};

const promoted: State = (setting) => {
  const [former, subject] = pair(setting);
  subject.order('REPLICAOF NO ONE');
  follow(former, subject);
  former.await('INFO replication', linkIsUp);
  setting.listen(subject);
  return { subject, owner: subject, shards: [[subject, former]] };
};

function raftFollower(options: { readonly restarts?: true; readonly reads?: true }): State {
  return ({ fill, listen, stage }) => {
    const members = raftGroup(stage, ['m1', 'm2', 'm3']);
    const [owner, subject] = members;
    fill(owner);
    if (options.restarts) {
      subject.order('CONFIG SET raft-log-size 4096');
      subject.await('INFO raft', /raft_snapshot_index:(?![01]\s)/);
      subject.order('CONFIG SET raft-log-size 64mb');
      subject.boot().awaitRaft();
    }
    listen(subject);
    return { subject, owner, shards: [members], prelude: options.reads ? 'READONLY' : '' };
  };
}

export const states: Readonly<Record<string, State>> = {
  saving: background('BGSAVE', 'rdb_bgsave_in_progress'),
  rewriting: background('BGREWRITEAOF', 'aof_rewrite_in_progress'),
  'paused-writes': paused('WRITE'),
  'paused-all': paused('ALL'),
  'maxmemory-refusing': atMaxmemory('noeviction'),
  'maxmemory-evicting': atMaxmemory('allkeys-lru'),
  'replica-syncing': fullSync('syncing'),
  'replica-loading': fullSync('loading'),
  'replica-online': replica,
  'replica-promoted': promoted,
  'raft-follower': raftFollower({}),
  'raft-follower-snapshot': raftFollower({ restarts: true, reads: true }),
  ...clusterStates,
};
