/** What replication, Sentinel and Cluster must get done under lasting conditions. */
import { latin1Bytes } from '../../../common/base/bytes.ts';
import { keySlot } from '../../../common/base/crc16.ts';
import { startSentinel } from '../../../server/sentinel/startup.ts';
import { ServerMember } from '../harness/member.ts';
import { RequestClient } from '../request-client.ts';
import { serverPort } from '../simulation.ts';
import { type ConditionsStage, megabyte, type Script } from './stage.ts';

const bytes = 3 * megabyte;
/** Includes `repl-diskless-sync-delay`. */
const fullSync = { ms: 12_000, roundTrips: 15, syncs: 20, lookups: 5, bytes: 1.2 * bytes };
/** The cluster bus spreads news within half of `cluster-node-timeout`. */
const gossip = { ms: 15_000, roundTrips: 20, syncs: 40 };

export const replicationScripts = {
  sentinels(stage) {
    const primary = startServer(stage, 'primary', []);
    const keys = stage.fill(primary, bytes);
    const replicas = ['r1', 'r2'].map((name) =>
      startServer(stage, name, ['--replicaof', primary.name, `${serverPort}`]),
    );
    for (const name of ['s1', 's2', 's3']) startMonitor(stage, name, primary.machine.address);
    stage.within('the full sync', fullSync, () => replicas.every(isSynced));
    // Sentinels find replicas in INFO, which they ask for every 10 s.
    stage.advance(15_000_000);
    primary.machine.crash();
    const promoted = () => replicas.find(({ server }) => server?.replication.isReplica === false);
    const failover = { ms: 35_000, roundTrips: 15, syncs: 30 };
    stage.within('the failover', failover, () => promoted() !== undefined);
    checkKeys(stage, promoted() as ServerMember, keys);
  },

  cluster(stage) {
    const nodes = formCluster(stage, 4);
    const [primary, , , replica] = nodes;
    const keys = stage.fill(primary, bytes, '{b}');
    stage.ask(replica, ['CLUSTER', 'REPLICATE', idOf(stage, primary)]);
    stage.within('the full sync', fullSync, () => isSynced(replica));
    stage.ask(primary, ['SET', '{b}0', 1]);
    stage.advance(8_000_000);
    primary.machine.crash();
    const failover = { ms: 34_000, roundTrips: 15, syncs: 30 };
    stage.within('the failover', failover, () => replica.server?.replication.isReplica === false);
    checkKeys(stage, replica, keys);
  },

  'slot-migration'(stage) {
    const [source, target] = formCluster(stage, 3);
    const targetId = idOf(stage, target);
    const successes = () => source.machine.lines.filter((line) => line.includes('ends: success'));
    let keys = 0;
    for (const [i, tag] of ['b', 'f'].entries()) {
      const size = i === 0 ? 1 : bytes;
      const slot = keySlot(latin1Bytes(tag), 0, 1);
      keys += stage.fill(source, size, `{${tag}}`);
      stage.ask(source, ['CLUSTER', 'MIGRATESLOTS', 'SLOTSRANGE', slot, slot, 'NODE', targetId]);
      const budget = { ms: 500, roundTrips: 9, syncs: 10, bytes: 1.2 * size };
      stage.within('the migration', budget, () => successes().length > i);
    }
    checkKeys(stage, target, keys);
  },

  /** The timeout of MIGRATE limits idle time, and may be much shorter than the transfer. */
  migrate(stage) {
    const [source, target] = ['source', 'target'].map((name) =>
      startServer(stage, name, ['--rdbcompression', 'no']),
    );
    stage.ask(source, ['SETRANGE', 'key', bytes, 'x']);
    const budget = { ms: 300, roundTrips: 4, bytes: 1.2 * bytes };
    stage.ask(source, ['MIGRATE', target.machine.address, serverPort, 'key', 0, 1000], budget);
    checkKeys(stage, target, 1);
  },
} satisfies Record<string, Script>;

/** Not a profile, because a new one would change the scenarios of all recorded seeds. */
export function migrateWhileSyncing(stage: ConditionsStage): void {
  const [source, target] = formCluster(stage, 3, [
    '--appendonly',
    'yes',
    '--appendfsync',
    'always',
  ]);
  const client = new RequestClient(stage.world.addMachine('writer').boot());
  const write = (): void => client.ask(source.machine.address, ['INCR', '{b}n'], write);
  write();
  const slot = keySlot(latin1Bytes('b'), 0, 1);
  const range = ['SLOTSRANGE', slot, slot, 'NODE', idOf(stage, target)];
  stage.ask(source, ['CLUSTER', 'MIGRATESLOTS', ...range]);
  const isDone = () => source.machine.lines.some((line) => line.includes('ends: success'));
  stage.within('the migration', { ms: 500, roundTrips: 30, syncs: 60 }, isDone);
}

export function startServer(
  stage: ConditionsStage,
  name: string,
  args: readonly string[],
): ServerMember {
  const member = stage.start(new ServerMember(stage.world.addMachine(name), args));
  stage.within('starting', { ms: 500, syncs: 10 }, () => member.server?.engine.isLoading === false);
  return member;
}

export function startMonitor(stage: ConditionsStage, name: string, host: string): void {
  const machine = stage.world.addMachine(name);
  const file = '/sentinel.conf';
  const text =
    'bind 0.0.0.0\nsentinel resolve-hostnames yes\n' +
    `sentinel monitor main ${host} ${serverPort} 2\n`;
  const boot = (): void => {
    const platform = machine.boot();
    platform.disk.replaceTextNow(file, text);
    startSentinel({ platform, args: [file], reportError: (line) => platform.log.write(line) });
  };
  stage.start({ machine, boot });
}

/** The first three nodes get the slots. */
function formCluster(
  stage: ConditionsStage,
  size: number,
  more: readonly string[] = [],
): ServerMember[] {
  const nodes = Array.from({ length: size }, (_, i) =>
    startServer(stage, `n${i + 1}`, ['--cluster-enabled', 'yes', ...more]),
  );
  const firstSlots = [0, 5461, 10_923, 16_384];
  for (const [i, node] of nodes.entries()) {
    stage.ask(node, ['CLUSTER', 'SET-CONFIG-EPOCH', i + 1]);
    if (i < 3) stage.ask(node, ['CLUSTER', 'ADDSLOTSRANGE', firstSlots[i], firstSlots[i + 1] - 1]);
    if (i > 0) stage.ask(node, ['CLUSTER', 'MEET', nodes[0].machine.address, serverPort]);
  }
  stage.within('forming the cluster', gossip, () =>
    nodes.every(({ machine }) => machine.lines.some((line) => line.includes('state changed: ok'))),
  );
  return nodes;
}

function idOf(stage: ConditionsStage, node: ServerMember): string {
  return String(stage.ask(node, ['CLUSTER', 'MYID']));
}

function isSynced({ syncState }: ServerMember): boolean {
  return syncState === 'synced';
}

function checkKeys(stage: ConditionsStage, member: ServerMember, keys: number): void {
  const found = stage.ask(member, ['DBSIZE']);
  stage.check(found === keys, `${member.name} has ${found} of ${keys} keys`);
}
