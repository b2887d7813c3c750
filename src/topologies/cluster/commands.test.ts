/** CLUSTER SETSLOT, as sent by operators and by a Valkey 8 primary. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Plain, TestEngine } from '../../database/engine/testing.ts';
import { type ClusterService, clusterFamily } from './commands.ts';
import { Lab, type LabNode } from './testing.ts';

const [a, b] = ['a', 'b'].map((name) => name.repeat(40));

interface Member {
  readonly node: LabNode;
  /** The commands that the node has propagated to its replicas and its AOF. */
  readonly propagated: readonly string[];
  run(...words: string[]): Plain;
  /** Runs a command as if it came from the node's primary. */
  fromPrimary(...words: string[]): Plain;
  asked(...words: string[]): Plain;
  marks(): string[];
}

/** Creates three nodes. `a` and `b` own the slots, and `d` is a replica of `b`. */
function threeNodes(): { readonly lab: Lab; readonly members: readonly Member[] } {
  const lab = new Lab();
  const nodes = ['a', 'b', 'd'].map((name) => lab.add(name));
  const slots = Array.from({ length: 16_384 }, (_, slot) => slot);
  for (const [i, { cluster }] of nodes.entries()) {
    cluster.currentEpoch = i + 1;
    cluster.myself.configEpoch = i + 1;
  }
  const [one, two, three] = nodes;
  lab.input(one, () => one.cluster.operator.assign(slots.slice(0, 8192), true));
  lab.input(two, () => two.cluster.operator.assign(slots.slice(8192), true));
  const { settings } = one.cluster;
  const address = { host: '127.0.0.1', port: settings.port, tlsPort: 0, busPort: settings.busPort };
  for (const node of [two, three]) lab.input(node, () => node.cluster.members.meet(address));
  lab.run(4000);
  lab.input(three, () => three.cluster.operator.replicate(b));
  lab.run(4000);
  return { lab, members: nodes.map((node) => memberOf(lab, node)) };
}

function memberOf(lab: Lab, node: LabNode): Member {
  const { cluster } = node;
  const service: ClusterService = {
    cluster,
    ends: {
      attach: () => assert.fail('nobody is a source'),
      endOf: () => undefined,
      fetch: () => assert.fail('nobody wants slots'),
      pendingBytes: () => 0,
    },
    fanOut: { setScope: () => assert.fail('not used') },
    scanMark: 'abcdef',
    linksOverLimit: 0,
    run: (work) => lab.input(node, work),
    viewOf: () => ({ prefers: 'ip', isTls: false, addressOf: ({ address }) => address }),
    pendingBytes: () => 0,
    save: () => undefined,
  };
  const engine = new TestEngine([
    clusterFamily(
      () => service,
      () => service,
    ),
  ]);
  const primary = engine.session();
  primary.session.isPrimary = true;
  return {
    node,
    propagated: engine.propagated,
    run: (...words) => engine.run(...words),
    fromPrimary: (...words) => primary.run('CLUSTER', 'SETSLOT', ...words),
    asked: (...words) => engine.run('CLUSTER', 'SETSLOT', ...words),
    marks: () => {
      const { importingFrom, migratingTo } = cluster.slots;
      return [
        ...[...migratingTo].map(([slot, { id }]) => `${slot} to ${id[0]}`),
        ...[...importingFrom].map(([slot, { id }]) => `${slot} from ${id[0]}`),
      ];
    },
  };
}

test('a replica accepts commands only from its primary', () => {
  const { members } = threeNodes();
  const [, , replica] = members;
  const refusal = { error: 'ERR Please use SETSLOT only with masters.' };
  assert.deepEqual(replica.asked('7', 'IMPORTING', a), refusal);
  assert.equal(replica.fromPrimary('7', 'IMPORTING', a), 'OK');
  assert.equal(replica.fromPrimary('9000', 'MIGRATING', a, 'TIMEOUT', '500'), 'OK');
  assert.deepEqual(replica.marks(), ['9000 to a', '7 from a']);
  assert.equal(replica.fromPrimary('9000', 'STABLE'), 'OK');
  assert.equal(replica.fromPrimary('7', 'NODE', b), 'OK');
  assert.deepEqual(replica.marks(), []);
  assert.equal(replica.node.cluster.slots.owners[7]?.id, b);
  assert.equal(replica.node.cluster.myself.configEpoch, 3);
});

test('a replica of no node becomes the empty primary of a new shard, and logs it', () => {
  const { lab, members } = threeNodes();
  const [, two, three] = members;
  const { myself } = three.node.cluster;
  const wrong = three.run('CLUSTER', 'REPLICATE', 'NO', 'BODY');
  assert.match(JSON.stringify(wrong), /unknown subcommand or wrong number of arguments/);
  assert.equal(three.run('CLUSTER', 'REPLICATE', 'no', 'one'), 'OK');
  assert.deepEqual([myself.isPrimary, myself.slots.size], [true, 0]);
  assert.match(lab.lines.join('\n'), /deleteAll/);
  assert.deepEqual(three.propagated, ['FLUSHALL']);
  lab.run(1000);
  const { members: known, myself: other } = two.node.cluster;
  assert.deepEqual(other.replicas, []);
  assert.equal(known.get(myself.id)?.shardId, myself.shardId);
  assert.notEqual(myself.shardId, other.shardId);
  assert.equal(three.run('CLUSTER', 'REPLICATE', 'NO', 'ONE'), 'OK');
  assert.equal(three.propagated.length, 1);
});

test('a command that a replica cannot apply does not stop its stream', () => {
  const { lab, members } = threeNodes();
  const [, , replica] = members;
  lab.lines.length = 0;
  assert.equal(replica.fromPrimary('7', 'IMPORTING', 'e'.repeat(40)), 'OK');
  assert.deepEqual(replica.marks(), []);
  assert.match(lab.lines.join('\n'), /command for slot 7: ERR I don't know about node/);
});

test('a replica clears its migration state when gossip reports that the slot has moved', () => {
  const { lab, members } = threeNodes();
  const [source, taker, replica] = members;
  for (const member of [taker, replica]) member.fromPrimary('7', 'IMPORTING', a);
  assert.equal(source.asked('7', 'MIGRATING', b), 'OK');
  lab.run(1000);
  assert.deepEqual(replica.marks(), ['7 from a']);
  assert.equal(taker.asked('7', 'NODE', b), 'OK');
  lab.run(1000);
  assert.deepEqual(replica.marks(), []);
  assert.equal(replica.node.cluster.slots.owners[7]?.id, b);
});

test('the timeout for waiting for replicas is parsed if a tool passes one', () => {
  const { members } = threeNodes();
  const [source] = members;
  assert.equal(source.asked('7', 'MIGRATING', b, 'timeout', '500'), 'OK');
  assert.equal(source.asked('7', 'STABLE', 'TIMEOUT', '0'), 'OK');
  const errors = [
    [['TIMEOUT'], 'ERR Missing timeout value'],
    [['TIMEOUT', '-1'], 'ERR timeout is negative'],
    [['TIMEOUT', 'x'], 'ERR timeout is not an integer or out of range'],
    [['5'], 'ERR Invalid CLUSTER SETSLOT action or number of arguments. Try CLUSTER HELP'],
  ] as const;
  for (const [words, error] of errors) {
    assert.deepEqual(source.asked('7', 'MIGRATING', b, ...words), { error });
  }
  assert.deepEqual(source.marks(), []);
});

test('all nodes list shards and replicas in the same order', () => {
  const { lab, members } = threeNodes();
  const [{ node: first }] = members;
  const names = ['f', 'c', 'e'];
  first.offset = 7;
  const { port, busPort } = first.cluster.settings;
  for (const name of names) {
    const node = lab.add(name);
    const address = { host: '127.0.0.1', port, tlsPort: 0, busPort };
    lab.input(node, () => node.cluster.members.meet(address));
    lab.run(4000);
    lab.input(node, () => node.cluster.operator.replicate(a));
    lab.run(4000);
  }
  for (const { node, run } of [...members, ...names.map((name) => memberOf(lab, lab.get(name)))]) {
    const fromPrimary = (...words: string[]): string =>
      JSON.stringify(run('CLUSTER', ...words))
        .match(/([a-f])\1{39}(?=")/g)
        ?.map(([letter]) => letter)
        .join('') ?? '';
    assert.equal(fromPrimary('SLOTS').slice(0, 4), 'acef', node.name);
    assert.equal(fromPrimary('SHARDS').replace('bd', ''), 'acef', node.name);
  }
});
