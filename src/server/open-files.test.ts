import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { slowTest } from '../common/base/slow-test.conformance.ts';
import { TestCluster } from '../platforms/sim/cluster/testing.ts';
import { SimHost } from '../platforms/sim/host.ts';
import type { Machine } from '../platforms/sim/machine.ts';
import { PipelinedClient } from '../platforms/sim/pipelined-client.ts';
import { Group } from '../platforms/sim/raft/group.ts';
import { Group as SentinelGroup, sentinelPort } from '../platforms/sim/sentinel/group.ts';
import { OwnRequests } from './own-requests.ts';

/** Leaves 60 descriptors for clients and links. */
function limitFiles(t: TestContext): void {
  t.mock.method(SimHost.prototype, 'openFilesMax', () => 108);
}

/** Opens 100 connections. Returns a function that counts those still open. */
function crowd({ address, world }: Machine, port = 6379): () => number {
  const { network } = world.addMachine('crowd').boot();
  const clients = Array.from({ length: 100 }, () => new PipelinedClient());
  for (const client of clients) network.connect({ host: address, port }, client, () => {});
  return () => clients.filter(({ isLost }) => !isLost).length;
}

test('a cluster node reserves descriptors for its links, and frees more as nodes join', (t) => {
  limitFiles(t);
  const cluster = new TestCluster(0);
  const [member, other] = cluster.members;
  const open = crowd(member.machine);
  cluster.advance(300);
  assert.equal(open(), 60 - 16 - 3 * 4);
  const requests = new OwnRequests(member.server ?? assert.fail());
  for (let port = 7001; port <= 7006; port++) {
    member.server?.event(() => requests.run('CLUSTER', 'MEET', other.machine.address, `${port}`));
  }
  cluster.advance(300);
  assert.equal(open(), 60 - 9 * 4);
});

slowTest('a Raft member also limits connections that have sent nothing yet', (t) => {
  limitFiles(t);
  const group = new Group(1);
  group.advance(200);
  const open = crowd(group.leader.machine);
  group.advance(200);
  assert.equal(open(), 60 - 3 * 4);
  group.advance(1000);
  assert.equal(open(), 60 - 16 - 3 * 4);
});

test('a Sentinel reserves descriptors for servers and other Sentinels', (t) => {
  limitFiles(t);
  const group = new SentinelGroup(1, { shards: [3], sentinels: 3 });
  group.settle();
  group.advance(300);
  const open = crowd(group.sentinels[0].machine, sentinelPort);
  group.advance(300);
  // The other two Sentinels are clients too.
  assert.equal(open(), 60 - 16 - 3 * 2 - 2 - 2);
});
