import assert from 'node:assert/strict';
import { test } from 'node:test';
import { decodePacket } from './bus/codec.ts';
import { BusLink, nodeFlags } from './node.ts';
import { Lab } from './testing.ts';

test('a late tick does not flag a node that it has only just pinged', () => {
  const lab = new Lab();
  const [a, b] = ['a', 'b'].map((name) => lab.add(name, { nodeTimeoutMs: 10 }));
  const slots = Array.from({ length: 16_384 }, (_, slot) => slot);
  lab.input(a, () => a.cluster.operator.assign(slots.slice(0, 8192), true));
  lab.input(b, () => b.cluster.operator.assign(slots.slice(8192), true));
  const { busPort, port } = a.cluster.settings;
  const address = { host: '127.0.0.1', port, tlsPort: 0, busPort };
  lab.input(b, () => b.cluster.members.meet(address));
  lab.run(5000);
  assert.ok(a.cluster.health.isOk);
  lab.nowMs += 30;
  lab.run(100);
  assert.ok(a.cluster.health.isOk);
});

test('a replica that stale gossip sent to a replica finds the primary in an idle cluster', () => {
  const lab = new Lab();
  const [a, d, e] = ['a', 'd', 'e'].map((name) => lab.add(name));
  const slots = Array.from({ length: 16_384 }, (_, slot) => slot);
  lab.input(d, () => d.cluster.operator.assign(slots, true));
  for (const { cluster } of [a, e]) {
    const { busPort, port } = cluster.settings;
    lab.input(d, () => d.cluster.members.meet({ host: '127.0.0.1', port, tlsPort: 0, busPort }));
  }
  lab.run(5000);
  const primaryId = d.cluster.myself.id;
  for (const node of [a, e]) lab.input(node, () => node.cluster.operator.replicate(primaryId));
  lab.run(2000);
  const other = e.cluster.members.get(a.cluster.myself.id);
  assert.ok(other?.isReplica);
  lab.input(e, () => e.cluster.roles.replicateFrom(other));
  lab.run(5000);
  assert.equal(e.cluster.myself.primary?.id, primaryId);
});

test('a lost ping is sent again even if the other node keeps sending packets', () => {
  const lab = new Lab();
  const a = lab.add('a');
  const b = lab.add('b', { pingIntervalMs: 500 });
  const { busPort, port } = b.cluster.settings;
  const address = { host: '127.0.0.1', port, tlsPort: 0, busPort };
  lab.input(a, () => a.cluster.members.meet(address));
  lab.run(5000);
  const other = a.cluster.members.get(b.cluster.myself.id);
  assert.ok(other !== undefined);
  lab.cuts.add('ab');
  while (other.pingSentMs === 0) lab.run(100);
  lab.cuts.clear();
  const healedMs = lab.nowMs;
  lab.run(2 * a.cluster.settings.nodeTimeoutMs);
  assert.ok(other.pongReceivedMs > healedMs);
});

/**
 * Returns node b, and a function that runs a tick of node a, whose peers all refuse connections.
 */
function amongRefusingNodes(count: number) {
  const lab = new Lab();
  const [{ cluster }, b] = ['a', 'b'].map((name) => lab.add(name, { nodeTimeoutMs: 15_000 }));
  const input = (work: () => void) => cluster.input(lab.nowMs, lab.nowMs, work);
  const address = { host: '127.0.0.1', port: 1, tlsPort: 0, busPort: 1 };
  input(() => {
    for (let i = 1; i < count; i++) cluster.members.create(`${i}`, nodeFlags.replica, address);
    cluster.members.create(b.cluster.myself.id, nodeFlags.primary, address);
  });
  const tick = (): string[] => {
    lab.nowMs += 100;
    const links = input(() => cluster.ticks.tick()).flatMap((effect) =>
      effect.do === 'connect' ? [effect.link] : [],
    );
    const tried = links.map(({ node }) => node?.id ?? '');
    input(() => {
      for (const link of links) cluster.ticks.lost(link);
    });
    return tried;
  };
  return { b, cluster, input, tick };
}

test('a few nodes that refuse connections are tried in every tick', () => {
  const { tick } = amongRefusingNodes(25);
  for (let i = 0; i < 30; i++) assert.equal(tick().length, 25);
});

test('many nodes that refuse connections are tried in turn, ten times per node timeout', () => {
  const { tick } = amongRefusingNodes(1000);
  assert.equal(tick().length, 1000);
  tick();
  for (let round = 0; round < 3; round++) {
    const ticks = Array.from({ length: 15 }, tick);
    assert.equal(new Set(ticks.flat()).size, 1000);
    for (const tried of ticks) assert.ok(tried.length < 80, `${tried.length}`);
  }
});

test('a node that returns is tried in the next tick, however many others are down', () => {
  const { b, cluster, input, tick } = amongRefusingNodes(1000);
  const { id } = b.cluster.myself;
  tick();
  assert.ok(!tick().includes(id));
  const packet = decodePacket(b.cluster.encode({ is: 'pong', gossip: [], extensions: undefined }));
  assert.ok(typeof packet === 'object');
  input(() => cluster.reception.receive(new BusLink(undefined, cluster.nowMs), packet));
  assert.ok(tick().includes(id));
});

test('nodes that send packets but refuse connections do not delay the turns of others', () => {
  const { b, cluster, tick } = amongRefusingNodes(100);
  const { id } = b.cluster.myself;
  let triedMs = cluster.nowMs;
  for (let i = 0; i < 100; i++) {
    // This is the effect of a packet.
    for (const node of cluster.members.all) if (node.id !== id) node.retryMs = 0;
    if (tick().includes(id)) triedMs = cluster.nowMs;
    assert.ok(cluster.nowMs - triedMs <= 500, `${cluster.nowMs - triedMs} ms`);
  }
});
