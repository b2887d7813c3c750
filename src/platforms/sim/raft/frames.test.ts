/** Members whose messages are well framed, but wrong. The core has its own tests of this kind. */
import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { latin1, latin1Bytes } from '../../../common/base/bytes.ts';
import { repetitions } from '../../../common/base/extent.conformance.ts';
import { Prng } from '../../../common/base/prng.ts';
import type { Raft } from '../../../topologies/raft/raft.ts';
import { FieldReader, FieldWriter } from '../../../topologies/raft/storage/fields.ts';
import { Channel } from '../../../topologies/raft/transport/channel.ts';
import type { Message } from '../../../topologies/raft/transport/messages.ts';
import { Group } from './group.ts';

const none = new Uint8Array(0);
const numbers = [0, 1, 2, 17, 100_000, 2 ** 32, Number.MAX_SAFE_INTEGER];
const oddities = [null, -1, 0.5, 99, '', 'x', [], [1], {}, true];
const unaltered = /^(requestVote|appendEntries|timeoutNow|challenge|hello|welcome)/;

/** The messages that the workload does not cause. */
function rareMessages(term: number): Message[] {
  return [
    { type: 'join', address: 'm9:6379' },
    { type: 'adopt', group: '', sealedKey: '', keyGeneration: '', isOrdered: true },
    { type: 'installSnapshot', term, description: none, position: 0, bytes: none },
    { type: 'installSnapshotReply', isStored: true },
    { type: 'wantSnapshot', index: 1 },
    { type: 'configure', settings: Uint8Array.of(1, 0, 0, 0, 1, 0, 0, 0, 120, 0) },
    { type: 'aclFile', path: 'x', text: 'user', error: '' },
    { type: 'order', kind: 'x', subject: '' },
    { type: 'orderRefused', kind: 'add', subject: '', reason: '' },
    { type: 'attach', term, attachment: 1 },
    { type: 'attached', attachment: 1, index: 1 },
    { type: 'resumed' },
    { type: 'detached' },
    { type: 'withheld', client: 1, entryIndex: 1 },
    { type: 'finished', client: 1 },
    { type: 'busy', token: '', term },
    { type: 'compareAll', request: 1 },
    { type: 'compareAllReply', request: 1, keys: 1, problem: '' },
    { type: 'keysRead', keys: Uint8Array.of(0, 0, 0, 0, 1, 1, 0, 0, 0, 107) },
  ];
}

function alteredJson(value: unknown, random: Prng): unknown {
  if (!(value instanceof Object) || random.chance(0.1)) return random.pick(oddities);
  const name = random.pick(Object.keys(value).concat('tracking'));
  return { ...value, [name]: alteredJson(Reflect.get(value, name), random) };
}

function altered(value: unknown, random: Prng): unknown {
  if (typeof value === 'number') return random.chance(0.5) ? value + 1 : random.pick(numbers);
  if (typeof value === 'boolean') return !value;
  if (typeof value === 'string') {
    if (value.startsWith('{')) return JSON.stringify(alteredJson(JSON.parse(value), random));
    return random.pick(['', 'x', '\r\n', 'null']);
  }
  const bytes = Uint8Array.from(value as Uint8Array);
  if (latin1(bytes, 5, Math.min(6, bytes.length)) === '{' && random.chance(0.7)) {
    // A session's changes begin with a tag and JSON.
    const [reader, writer] = [new FieldReader(bytes), new FieldWriter()];
    writer.byte(reader.byte());
    writer.text(altered(reader.text(), random) as string);
    writer.raw(bytes, reader.at, bytes.length);
    return writer.bytes.slice(0, writer.length);
  }
  if (bytes.length === 0)
    return latin1Bytes(random.pick(['\x02\x09\x01\0\0\0\0', '\x04\0\0\0\0', 'x']));
  bytes[random.below(bytes.length)] = random.pick([0, 1, 5, 127, 255]);
  return random.chance(0.3) ? bytes.slice(0, random.below(bytes.length)) : bytes;
}

function alterMessages(t: TestContext, random: Prng, term: () => number): () => void {
  const { send } = Channel.prototype;
  const restore = (): void => {
    Channel.prototype.send = send;
  };
  const alter = (message: Message): Message => {
    const names = Object.keys(message).filter((name) => name !== 'type');
    if (names.length === 0) return message;
    const name = random.pick(names);
    return { ...message, [name]: altered(Reflect.get(message, name), random) };
  };
  Channel.prototype.send = function (message) {
    const isAlterable = this.isMember && !unaltered.test(message.type);
    send.call(this, isAlterable && random.chance(0.06) ? alter(message) : message);
    if (isAlterable && random.chance(0.02)) send.call(this, message);
    if (isAlterable && random.chance(0.02))
      send.call(this, alter(random.pick(rareMessages(term()))));
  };
  t.after(restore);
  return restore;
}

const workloads = [
  ['SELECT 1', 'SET k v', 'GET k', 'CLIENT SETNAME x'],
  ['HELLO 3', 'CLIENT TRACKING ON BCAST PREFIX k', 'SUBSCRIBE news', 'INCR n'],
  ['WATCH k', 'MULTI', 'INCR n', 'PUBLISH news x'],
  ['BLPOP list 0.1', 'RAFT STALEREADS', 'GET k', 'INCR n'],
];

for (let seed = 1; seed <= repetitions(3); seed++) {
  test(`wrong messages stop no member, and the group recovers (seed ${seed})`, (t) => {
    const group = new Group(seed, { args: ['--raft-log-size', '4096'] });
    const random = new Prng(seed);
    const restore = alterMessages(t, random, () => group.members[0].raft?.consensus.term ?? 0);
    for (let round = 0; round < 150; round++) {
      const client = group.connect(random.pick(group.members));
      // The leader's replies are among the altered messages, so they need not be valid RESP.
      client.received = () => {};
      for (const line of random.pick(workloads)) {
        client.send(line.split(' '));
        group.advance(random.below(30));
      }
      if (random.chance(0.8)) client.close();
    }
    restore();
    assert.ok(group.members.every(({ machine }) => machine.isRunning));
    for (const { raft } of group.members) raft?.transport.peers.reconnect();
    group.advance(1000);
    group.settle();
    for (const member of group.members) assert.equal(group.ask(member, 'SET', 'k', 1), 'OK');
  });
}

test('a request for a snapshot beyond the log does not stop later snapshots', () => {
  const group = new Group(4);
  const leader = group.leader.raft as Raft;
  const [liar, replaced] = group.followers;
  group.advance(2000);
  liar.raft?.transport.inbound(leader.state.id)?.send({ type: 'wantSnapshot', index: 2 ** 40 });
  group.advance(500);
  replaced.machine.stop();
  replaced.restore(new Map());
  replaced.boot();
  group.settle();
  assert.equal(group.info(replaced).raft_snapshots_received, '1');
});

test("pings that overstate the receivers' logs do not stop the group", (t) => {
  const group = new Group(4);
  const { leader } = group;
  const [liar] = group.followers;
  const { send } = Channel.prototype;
  t.after(() => {
    Channel.prototype.send = send;
  });
  Channel.prototype.send = function (message) {
    const isFalse =
      message.type === 'ping' && [...(liar.raft?.transport.peers.channels ?? [])].includes(this);
    send.call(this, isFalse ? { ...message, yourIndex: 100_000 } : message);
  };
  group.advance(3000);
  assert.equal(group.ask(leader, 'INCR', 'n'), 1);
  // Only a member that has just started can have lost entries, so it believes the claim, once.
  const restarted = group.followers.find((member) => member !== liar)!;
  restarted.machine.stop();
  restarted.boot();
  group.advance(3000);
  group.settle();
  liar.machine.stop();
  liar.boot();
  group.advance(3000);
  assert.equal(group.ask(leader, 'INCR', 'n'), 2);
  const beliefs = group.members.map(({ machine }) => {
    return machine.lines.filter((line) => line.includes('is out of date')).length;
  });
  assert.deepEqual(
    beliefs,
    group.members.map((member) => Number(member === restarted)),
  );
});
