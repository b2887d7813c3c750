/** Scenarios that take replicas, a cluster and Sentinels through their states. */
import { freePort } from '../../system/ports.ts';
import { until } from '../../until.ts';
import { groupName, itemsOf } from './reading.ts';
import { megabyte } from './server-states.ts';
import type { Node, Trial } from './trial.ts';

export async function replication(trial: Trial): Promise<void> {
  const directives = [
    'repl-backlog-size 2mb',
    'repl-timeout 1000',
    'replica-read-only no',
    // With this limit, Starling too sends the writes during a full sync at once.
    'client-output-buffer-limit replica 0 4mb 100000',
  ];
  const both = await Promise.all(['primary', 'replica'].map((one) => trial.start(one, directives)));
  const [primary, replica] = both;
  await primary.run('DEBUG POPULATE 2000 key 1000');
  await trial.look('no replication', both);
  await replica.run(`REPLICAOF 127.0.0.1 ${primary.port}`);
  await inSync(primary);
  await trial.look('in sync', both);
  replica.program.signal('SIGSTOP');
  await primary.repeat(30, () => ['SET', 'large', megabyte]);
  (await primary.visitor('waiting')).send('SET small 1', 'WAIT 1 0');
  await primary.reports(/blocked_clients:1.*lag=[2-9]/s);
  await trial.look('the replica is stalled', [primary]);
  await primary.run('FAILOVER');
  await trial.look('a failover waits for the replica', [primary]);
  await primary.run('FAILOVER ABORT');
  replica.program.signal('SIGCONT');
  await inSync(primary);
  await replica.run('SET own value EX 1000');
  await trial.look('the replica has caught up', both);
  await primary.run(`CONFIG SET port ${await freePort()}`);
  await primary.run('CLIENT KILL TYPE replica');
  await replica.reports(/master_link_down_since_seconds:[2-9]/);
  await trial.look('the link is broken', both);
  await primary.run(`CONFIG SET port ${primary.port}`);
  await inSync(primary);
  await trial.look('a partial resync has ended', both);
  await replica.run('CONFIG SET replica-priority 10 replica-announced no');
  await trial.look('the replica is reconfigured', [replica]);
  await primary.run('SET migrant value');
  await replica.run('REPLICAOF NO ONE');
  await primary.run(`MIGRATE 127.0.0.1 ${replica.port} migrant 0 100000 REPLACE`);
  await trial.look('the replica was promoted', both);
  await primary.run('CONFIG SET rdb-key-save-delay 100000 rdbcompression no');
  await replica.run(`REPLICAOF 127.0.0.1 ${primary.port}`);
  await replica.reports(/master_sync_in_progress:1/);
  await primary.reports(/keys_processed:[1-9]/);
  // The sync's own duration is among the fields under test, so another one measures the wait.
  await primary.reports(/ age=(?:[2-9]|\d\d)/, 'CLIENT LIST TYPE replica');
  await trial.look('a full sync has begun', both);
  await primary.repeat(64, () => ['SET', 'large', megabyte.slice(0, 65_536)]);
  await replica.reports(/mem_replica_full_sync_buffer:[2-9]\d{6}/);
  await trial.look('writes during a full sync', both);
}

async function inSync(primary: Node): Promise<void> {
  await primary.reports(/state=online/);
  await primary.run('SET marker value');
  await primary.reports(/^1$/, 'WAIT 1 500');
}

export async function cluster(trial: Trial): Promise<void> {
  const names = ['first', 'second', 'replica'];
  const timeout = ['cluster-node-timeout 600000'];
  const all = await Promise.all(names.map((name) => trial.start(name, timeout, 'cluster')));
  const [first, second, replica] = all;
  await trial.look('no cluster', all);
  for (const [i, node] of all.entries()) await node.run(`CLUSTER SET-CONFIG-EPOCH ${i + 1}`);
  await first.run('CLUSTER ADDSLOTSRANGE 0 9999');
  await second.run('CLUSTER ADDSLOTSRANGE 10000 16383');
  for (const node of [second, replica]) await first.run(`CLUSTER MEET 127.0.0.1 ${node.port}`);
  await second.run(`CLUSTER MEET 127.0.0.1 ${replica.port}`);
  for (const node of all)
    await node.reports(/^(\w{40} \S+ \S*master.* connected.*\n){3}$/, 'CLUSTER NODES');
  await replica.run(`CLUSTER REPLICATE ${await first.run('CLUSTER MYID')}`);
  for (const node of all) await node.reports(/cluster_state:ok/, 'CLUSTER INFO');
  await first.reports(/state=online/);
  await first.repeat(100, (i) => ['SET', `{b}${i}`, 'value']);
  await first.run('SET {c} stays');
  await first.reports(/^1$/, 'WAIT 1 500');
  await trial.look('a cluster', all);
  await second.run('CLUSTER MIGRATION IMPORT 3300 3300');
  await second.reports(/^100$/, 'DBSIZE');
  await first.reports(/^1$/, 'DBSIZE');
  await trial.look('a slot has migrated', [first, second]);
  second.program.signal('SIGSTOP');
  await first.repeat(16, () => ['PUBLISH', 'news', megabyte]);
  await trial.look('a node is stalled', [first]);
  await first.run('CONFIG SET cluster-link-sendbuf-limit 2mb');
  await first.reports(/buffer_limit_exceeded:[1-9]/, 'CLUSTER INFO');
  await trial.look('a link has exceeded its limit', [first]);
  await second.kill();
  await first.run('CONFIG SET cluster-node-timeout 1000');
  await first.reports(/cluster_state:fail.*slots_pfail:6385/s, 'CLUSTER INFO');
  await trial.look('a node has failed', [first]);
  await replica.run('CLUSTER FAILOVER TAKEOVER');
  await first.reports(/role:slave/);
  await replica.reports(/state=online/);
  await trial.look('the replica has taken over', [replica]);
}

export async function sentinels(trial: Trial): Promise<void> {
  const [primary, replica] = await Promise.all(
    ['primary', 'replica'].map((one) => trial.start(one)),
  );
  await replica.run(`REPLICAOF 127.0.0.1 ${primary.port}`);
  await inSync(primary);
  const directives = [
    `sentinel monitor ${groupName} 127.0.0.1 ${primary.port} 2`,
    `sentinel down-after-milliseconds ${groupName} 600000`,
  ];
  const start = async (name: string): Promise<Node> => {
    const node = await trial.start(name, directives, 'sentinel');
    await node.run('SENTINEL DEBUG info-period 200 publish-period 200 tilt-trigger 600000');
    return node;
  };
  const sentinel = await start('sentinel');
  const look = (state: string): Promise<void> => trial.look(state, [sentinel]);
  const lists = (kind: string, pattern: RegExp): Promise<boolean> =>
    until(`SENTINEL ${kind} matches ${pattern}`, async () => {
      sentinel.client.send('SENTINEL', ...kind.split(' '));
      const words = itemsOf(await sentinel.client.next()).flatMap(itemsOf);
      return pattern.test(
        words.map((word) => ('bytes' in word ? Buffer.from(word.bytes) : '')).join(' '),
      );
    });
  await lists(`REPLICAS ${groupName}`, /master-link-status ok/);
  await look('one Sentinel');
  const other = await start('other');
  await lists(`SENTINELS ${groupName}`, /flags sentinel /);
  await replica.run('CONFIG SET replica-priority 10');
  await primary.run('SET', 'large', megabyte);
  await lists(`REPLICAS ${groupName}`, /slave-priority 10 slave-repl-offset \d{7}/);
  await look('two Sentinels');
  replica.program.signal('SIGSTOP');
  await lists(`REPLICAS ${groupName}`, /link-pending-commands [1-9]/);
  await look('the replica is stalled');
  replica.program.signal('SIGCONT');
  for (const { program } of [primary, other]) program.signal('SIGSTOP');
  await sentinel.run(
    `SENTINEL SET ${groupName} down-after-milliseconds 2000 parallel-syncs 2 quorum 3`,
  );
  await lists('MASTERS', /s_down/);
  await lists(`SENTINELS ${groupName}`, /s_down/);
  await look('the primary and a Sentinel are stalled');
  await primary.kill();
  await lists(`REPLICAS ${groupName}`, /master-link-down-time [1-9]/);
  await look('the primary has failed');
  await sentinel.run(`SENTINEL SET ${groupName} down-after-milliseconds 600000`);
  // A failover is refused or aborted while the Sentinel has no recent reply from the replica.
  await until('the replica is the primary', async () => {
    await sentinel.client.run('SENTINEL', 'FAILOVER', groupName);
    return (await sentinel.run('INFO sentinel')).includes(`:${replica.port},`);
  });
  await lists('MASTERS', /runid \w{40}/);
  await look('a failover has ended');
  await sentinel.run('SENTINEL DEBUG tilt-trigger 1');
  await sentinel.reports(/sentinel_tilt_since_seconds:\d/);
  await look('TILT mode');
}
