import assert from 'node:assert/strict';
import { test } from 'node:test';
import { latin1 } from '../../common/base/bytes.ts';
import { ReplyBuffers } from '../../common/resp/reply-buffers.ts';
import { ReplyWriter } from '../../common/resp/reply-writer.ts';
import type { ClusterView } from './cluster-view.ts';
import { ClusterNode, nodeFlags } from './node.ts';
import { Lab } from './testing.ts';
import { type EndpointType, replySlots } from './topology.ts';
import { addressFor, parseViews } from './views.ts';

test('CLUSTER SLOTS shows each change at once', () => {
  const { cluster } = new Lab().add('a');
  const [one, two, replica] = ['b', 'c', 'd'].map((id) => new ClusterNode(id, id, 0, 0));
  const client = { prefers: 'ip' as EndpointType, isTls: false, address: [10, 0, 0, 1] };
  const reply = new ReplyWriter(new ReplyBuffers());
  const slotsOf = (view: ClusterView): string => {
    replySlots(view, reply, {
      ...client,
      addressOf: ({ address, views }) => addressFor(client.address, address, views, client.isTls),
    });
    const bytes = reply.take();
    return latin1(bytes, 0, bytes.length);
  };
  const changes = [
    () => cluster.slots.fill(0, 9, one),
    () => cluster.slots.assign(10, two),
    () => cluster.slots.unassign(0),
    () => Object.assign(one, { id: 'e' }),
    () => Object.assign(one, { address: { ...one.address, host: '10.0.0.2', tlsPort: 2 } }),
    () => Object.assign(one, { address: { ...one.address, port: 1 } }),
    () => Object.assign(one, { hostname: 'one' }),
    () => one.replicas.push(Object.assign(replica, { offset: 1 })),
    () => two.replicas.push(...one.replicas.splice(0)),
    () => replica.set(nodeFlags.failed, true),
    () => replica.set(nodeFlags.failed, false),
    () => Object.assign(replica, { offset: 0 }),
    () => Object.assign(reply, { resp: 3 }),
    () => Object.assign(client, { isTls: true }),
    () => Object.assign(client, { prefers: 'hostname' }),
    () => Object.assign(one, { views: parseViews('10.0.0.0/8=10.0.0.2') }),
    () => Object.assign(client, { address: [11, 0, 0, 1] }),
  ];
  for (const change of changes) {
    const before = slotsOf(cluster);
    change();
    // Another view of the same cluster has no earlier reply.
    const expected = slotsOf(Object.create(cluster));
    assert.notEqual(expected, before, `${change}`);
    assert.equal(slotsOf(cluster), expected, `${change}`);
  }
});
