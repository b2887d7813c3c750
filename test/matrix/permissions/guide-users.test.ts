/** Runs each kind of deployment with the users of the security guide, which is read as it is. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { latin1Bytes } from '../../../src/common/base/bytes.ts';
import { putFile } from '../../../src/platforms/sim/testing.ts';
import { start } from '../../../src/server/startup.ts';
import { raftGroup } from '../cluster-states.ts';
import { slot, tag } from '../data.ts';
import { type Node, Stage } from '../stage.ts';
import { deployments, guideLogin, guideUser } from './deployments.ts';

function assertNoDenials(nodes: readonly Node[]): void {
  for (const node of nodes) assert.equal(node.ask('ACL LOG'), '', node.machine.name);
}

function replicated(): { stage: Stage; primary: Node; replica: Node } {
  const stage = new Stage(1);
  const users = [...guideLogin('replica'), ...guideUser('sentinel')];
  const [primary, replica] = ['a', 'b'].map((name) => stage.add(name, ...users).boot());
  primary.order('SET k 1');
  replica.order(`REPLICAOF ${primary.machine.address} 6379`);
  replica.await('GET k', /^1/);
  primary.await('CLIENT LIST TYPE replica', /user=replica/);
  return { stage, primary, replica };
}

test('the replica user synchronizes, fails over and imports into a Raft group', () => {
  const { primary, replica, stage } = replicated();
  primary.await('FAILOVER', /OK/);
  replica.await('SET k 2', /OK/);
  primary.await('GET k', /^2/);
  const [member] = raftGroup(stage, ['m'], ...guideLogin('replica'));
  member.order(`REPLICAOF ${replica.machine.address} 6379`);
  member.await('GET k', /^2/);
  assertNoDenials(stage.nodes);
});

test('the Sentinel user runs a planned and an automatic failover', () => {
  const { primary, replica, stage } = replicated();
  const sentinel = stage.add('sentinel');
  const platform = sentinel.machine.boot();
  const lines = [
    ...[
      `monitor m ${primary.machine.address} 6379 1`,
      'auth-user m sentinel',
      'auth-pass m PASSWORD',
    ],
    ...['down-after-milliseconds m 1000', 'failover-timeout m 3000'],
  ].map((line) => `sentinel ${line}\n`);
  putFile(
    platform,
    '/sentinel.conf',
    latin1Bytes(`port 6379\nprotected-mode no\n${lines.join('')}`),
  );
  start({
    platform,
    args: ['/sentinel.conf', '--sentinel'],
    reportError: assert.fail,
    started() {},
  });
  stage.world.advance(3000);
  sentinel.await('SENTINEL FAILOVER m', /OK/);
  replica.await('SET k 2', /OK/);
  primary.await('GET k', /^2/);
  stage.world.advance(12_000);
  assert.match(replica.ask('CLIENT LIST'), /user=sentinel/);
  assertNoDenials([primary, replica]);
  replica.machine.stop();
  primary.await('SET k 3', /OK/);
  assertNoDenials([primary]);
});

test('the node user replicates, queries all shards and migrates slots', () => {
  const { front, primary, stage } = deployments.cluster();
  const replica = stage.add('c', '--cluster-enabled', 'yes', ...guideLogin('node')).boot();
  for (const { machine } of [front, primary]) replica.order(`CLUSTER MEET ${machine.address} 6379`);
  replica.await(`CLUSTER REPLICATE ${primary.ask('CLUSTER MYID')}`, /OK/);
  primary.order(`TS.ADD ${tag}series 1 1 LABELS a b`);
  primary.order(`HSET ${tag}document t walnut`);
  replica.await('DBSIZE', /^2/);
  front.order('FT.CREATE index SCHEMA t TEXT');
  for (const query of ['MGET FILTER', 'MRANGE - + FILTER', 'MREVRANGE - + FILTER', 'QUERYINDEX']) {
    assert.match(front.ask(`TS.${query} a=b`), /}series/);
  }
  assert.match(front.ask('FT.SEARCH index walnut'), /}document/);
  primary.order(
    `CLUSTER MIGRATESLOTS SLOTSRANGE ${slot} ${slot} NODE ${front.ask('CLUSTER MYID')}`,
  );
  front.await(`EXISTS ${tag}document`, /^1/);
  primary.await('DBSIZE', /^0/);
  primary.await(`CLUSTER MIGRATION IMPORT ${slot} ${slot}`, /^[^-]/);
  primary.await(`EXISTS ${tag}document`, /^1/);
  front.order('FT.DROPINDEX index DD');
  replica.order('CLUSTER FAILOVER');
  replica.await(`EXISTS ${tag}document ${tag}series`, /^1/);
  assertNoDenials(stage.nodes);
});
