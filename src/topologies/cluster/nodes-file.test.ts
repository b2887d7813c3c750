import assert from 'node:assert/strict';
import { test } from 'node:test';
import { readNodes, writeNodes } from './nodes-file.ts';
import { Lab, type LabNode } from './testing.ts';

const a = 'a'.repeat(40);
const b = 'b'.repeat(40);
const d = 'd'.repeat(40);
const shard = 'e'.repeat(40);

// Written by redis-server 7.2.6, apart from the IDs and times.
const written = [
  `${a} 127.0.0.1:7000@17000,,tls-port=0,shard-id=${shard} myself,master`,
  ` - 0 0 1 connected 0-5460 [5461-<-${b}]\n`,
  `${b} 127.0.0.1:7001@17001,db2,tls-port=0,nodename=second,shard-id=${b} master`,
  ' - 0 0 2 connected 5461-10922 10924\n',
  `${d} 127.0.0.1:7002@17002,,tls-port=0,shard-id=${shard} slave`,
  ` ${a} 0 0 1 disconnected\n`,
  'vars currentEpoch 6 lastVoteEpoch 5\n',
].join('');

test('a Redis nodes.conf round-trips', () => {
  const { cluster } = new Lab().add('c');
  assert.equal(readNodes(cluster, written), true);
  assert.equal(cluster.myself.id, a);
  assert.equal(cluster.members.get(d)?.primary, cluster.myself);
  assert.deepEqual([cluster.currentEpoch, cluster.lastVoteEpoch], [6, 5]);
  const offline = written.replaceAll(' connected', ' disconnected');
  const own = offline.replace('1 disconnected 0-5460', '1 connected 0-5460');
  assert.equal(writeNodes(cluster), own);
});

test('a Redis 6 file has no shard IDs or bus ports', () => {
  const { cluster } = new Lab().add('c');
  const old = [
    `${a} 127.0.0.1:7000 myself,slave ${b} 0 0 1 connected`,
    `${b} ::1:7001@17001 master - 0 0 2 connected 0`,
  ].join('\n');
  assert.equal(readNodes(cluster, old), true);
  const { myself } = cluster;
  assert.deepEqual([myself.address.busPort, myself.shardId], [17_000, myself.primary?.shardId]);
  assert.equal(myself.primary?.address.host, '::1');
});

test('any human-readable node name that Redis writes is parsed', () => {
  const names = { 'rack 1': 'rack-1', 'a,b\nc=': 'a-b-c-', 'citt\xc3\xa0': 'citt\xc3\xa0' };
  for (const [name, taken] of Object.entries(names)) {
    const { cluster } = new Lab().add('c');
    assert.equal(readNodes(cluster, written.replace('=second', `=${name}`)), true, name);
    assert.equal(cluster.members.get(b)?.humanName, taken);
    assert.match(writeNodes(cluster), new RegExp(`,nodename=${taken},shard-id=${b} master`));
  }
});

test('a damaged file is refused', () => {
  const damaged = [
    '',
    'nonsense',
    written.replace('myself,', ''),
    written.replace('0-5460', '0-16384'),
    written.replace('slave', 'serf'),
    written.replace('tls-port=0', 'tls-port'),
    written.replace(d, 'short'),
    written.replace('vars currentEpoch 6', 'vars currentEpoch'),
  ];
  for (const text of damaged) {
    const { cluster } = new Lab().add('c');
    assert.equal(readNodes(cluster, text), false, text);
  }
});

test('a replica has the shard ID of its primary, whatever its file or its packets say', () => {
  const lab = new Lab();
  const [primary, replica, other] = ['a', 'b', 'c'].map((name) => lab.add(name));
  const ownId = replica.cluster.myself.id;
  const line = ({ cluster: { myself, settings } }: LabNode, role: string, shardId: string) => {
    const { busPort, port } = settings;
    const address = `127.0.0.1:${port}@${busPort},,tls-port=0,shard-id=${shardId}`;
    return `${myself.id} ${address} ${role} 0 0 0 connected\n`;
  };
  const follows = `slave ${primary.cluster.myself.id}`;
  const files = [primary, replica, other].map((node) => {
    const mark = (each: LabNode) => (each === node ? 'myself,' : '');
    return [
      line(replica, mark(replica) + follows, d),
      line(primary, `${mark(primary)}master -`, node === other ? b : shard),
      line(other, `${mark(other)}master -`, a),
    ].join('');
  });
  for (const [i, node] of [primary, replica, other].entries()) {
    node.file = files[i];
    lab.start(node);
  }
  assert.equal(replica.cluster.myself.shardId, shard);
  replica.cluster.myself.shardId = d;
  lab.run(5000);
  for (const { cluster } of [primary, other])
    assert.equal(cluster.members.get(ownId)?.shardId, shard);
});
