/**
 * Redis Sentinels monitor a Starling primary with two replicas, and perform both an automatic and a
 * manual failover.
 */
import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { until } from '../until.ts';
import { info, type Node, nodeOf, replicateFrom, settled } from './nodes.ts';
import { Peer, starling } from './peer.ts';

const quorum = 2;

async function sentinelOf(t: TestContext, { port: primaryPort }: Node): Promise<Peer> {
  const lines = [
    `sentinel monitor ours 127.0.0.1 ${primaryPort} ${quorum}`,
    'sentinel down-after-milliseconds ours 1000',
    'sentinel failover-timeout ours 5000',
  ];
  return (await Peer.startSentinel(t, ['redis-sentinel', 'sentinel.conf'], lines)).peer;
}

/** Returns the fields of SENTINEL MASTER. */
async function reported(sentinel: Peer): Promise<Map<string, string>> {
  const [raw] = await sentinel.run(['SENTINEL', 'MASTER', 'ours']);
  const words = raw.split('\r\n').filter((_, at) => at % 2 === 0);
  return new Map(words.flatMap((word, at) => (at % 2 === 1 ? [[word, words[at + 1]]] : [])));
}

/** Waits until all Sentinels have discovered each other and the replicas, and report no failure. */
async function watched(sentinels: readonly Peer[], port: number, replicas: number): Promise<void> {
  for (const sentinel of sentinels) {
    await until('the Sentinels know all', async () => {
      const fields = await reported(sentinel);
      const names = ['port', 'flags', 'num-slaves', 'num-other-sentinels'];
      const found = names.map((name) => fields.get(name)).join(' ');
      return found === `${port} master ${replicas} ${sentinels.length - 1}`;
    });
  }
}

async function primaryOf(nodes: readonly Node[]): Promise<Node | undefined> {
  const roles = await Promise.all(nodes.map((node) => info(node, 'role')));
  const at = roles.indexOf('master');
  return roles.filter((role) => role === 'master').length === 1 ? nodes[at] : undefined;
}

test('Sentinels find the replicas, and promote one when asked and when the primary dies', async (t) => {
  const nodes = [await nodeOf(t, starling), await nodeOf(t, starling), await nodeOf(t, starling)];
  const [first, ...others] = nodes;
  await first.peer.text('SET', 'key', 'value');
  for (const other of others) await replicateFrom(other, first);
  const sentinels = [await sentinelOf(t, first), await sentinelOf(t, first)];
  await watched(sentinels, first.port, 2);

  await sentinels[0].text('SENTINEL', 'FAILOVER', 'ours');
  await until('another one leads', async () => (await primaryOf(others)) !== undefined);
  const second = await primaryOf(others);
  assert(second !== undefined);
  await until('all follow it', async () => (await info(second, 'connected_slaves')) === '2');
  await settled(nodes);
  await watched(sentinels, second.port, 2);

  await second.peer.text('SET', 'key', 'another value');
  await settled(nodes);
  second.peer.kill();
  const rest = nodes.filter((node) => node !== second);
  await until('one of the others leads', async () => (await primaryOf(rest)) !== undefined);
  const third = await primaryOf(rest);
  assert(third !== undefined);
  await until(
    'the last one follows it',
    async () => (await info(third, 'connected_slaves')) === '1',
  );
  await third.peer.text('SET', 'one more', 'value');
  await settled(rest);
  assert.equal(await rest[0].peer.text('GET', 'key'), 'another value');
});
