import assert from 'node:assert/strict';
import { test } from 'node:test';
import { decodePacket } from './bus/codec.ts';
import type { PublishType } from './bus/packet.ts';
import { BusLink, nodeFlags } from './node.ts';
import { Lab, type LabNode } from './testing.ts';

const channel = Uint8Array.of(1);
const message = Uint8Array.of(2);

function meet(lab: Lab, node: LabNode, other: LabNode): void {
  const { busPort, port } = other.cluster.settings;
  lab.input(node, () =>
    node.cluster.members.meet({ host: '127.0.0.1', port, tlsPort: 0, busPort }),
  );
}

function joined(...names: string[]): [Lab, ...LabNode[]] {
  const lab = new Lab();
  const nodes = names.map((name) => lab.add(name));
  for (const other of nodes.slice(1)) meet(lab, nodes[0], other);
  lab.run(5000);
  return [lab, ...nodes];
}

/** Returns each receiver and the header that it gets. */
function publish(lab: Lab, { cluster }: LabNode, is: PublishType = 'publish'): string[] {
  const work = (): void => cluster.publisher.publish({ is, channel, message });
  return cluster.input(lab.nowMs, lab.nowMs, work).map((effect) => {
    assert.ok(effect.do === 'send');
    const packet = decodePacket(effect.bytes);
    assert.ok(typeof packet === 'object');
    assert.deepEqual(packet.body, { is, channel, message });
    return `${effect.link.node?.id[0]} ${packet.header ? 'full' : 'light'}`;
  });
}

test('messages have the light header once the receiver has recognized the sender', () => {
  const [lab, a] = joined('a');
  meet(lab, a, lab.add('b'));
  lab.run(300);
  assert.deepEqual([...publish(lab, a), ...publish(lab, a)], ['b full', 'b full']);
  lab.run(1000);
  assert.deepEqual([...publish(lab, a), ...publish(lab, a)], ['b full', 'b light']);
});

test('a node that restarts without the light header gets the full one', () => {
  const [lab, a, b] = joined('a', 'b', 'c');
  publish(lab, a);
  assert.deepEqual(publish(lab, a), ['b light', 'c light']);
  lab.kill(b);
  lab.start(b);
  const encode = b.cluster.encode.bind(b.cluster);
  b.cluster.encode = (body, mark) => {
    const bytes = encode(body, mark);
    bytes[2250] &= ~(nodeFlags.lightHeader >> 8);
    return bytes;
  };
  for (let tick = 0; tick < 20; tick++) {
    lab.run(100);
    assert.deepEqual(publish(lab, a), ['b full', 'c light']);
  }
});

test('a light message is delivered only if a known node has named itself on the link', () => {
  const [lab, { cluster }, b] = joined('a', 'b');
  const link = new BusLink(undefined, lab.nowMs);
  const body = { is: 'publish', channel, message } as const;
  const isDelivered = (): boolean => {
    const work = (): void => cluster.reception.receive(link, { header: undefined, body });
    return cluster.input(lab.nowMs, lab.nowMs, work).some((effect) => effect.do === 'publish');
  };
  assert.equal(isDelivered(), false);
  const c = lab.add('c');
  const packet = decodePacket(c.cluster.encode(body));
  assert.ok(typeof packet === 'object');
  cluster.input(lab.nowMs, lab.nowMs, () => cluster.reception.receive(link, packet));
  assert.equal(isDelivered(), false);
  meet(lab, b, c);
  lab.run(5000);
  assert.equal(isDelivered(), true);
});

test('sharded messages follow the changes of the shard', () => {
  const [lab, a, b, c] = joined('a', 'b', 'c');
  const receivers = (): string[] => publish(lab, a, 'publishshard').map(([name]) => name);
  const replicate = (node: LabNode, primary: LabNode): void => {
    lab.input(node, () => node.cluster.operator.replicate(primary.cluster.myself.id));
    lab.run(3000);
  };
  assert.deepEqual(receivers(), []);
  replicate(b, a);
  assert.deepEqual(receivers(), ['b']);
  replicate(b, c);
  assert.deepEqual(receivers(), []);
  replicate(a, c);
  assert.deepEqual(receivers(), ['b', 'c']);
});
