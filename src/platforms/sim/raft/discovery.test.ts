/** What a Raft group tells Sentinel-aware clients. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { repetitions } from '../../../common/base/extent.conformance.ts';
import type { Answer } from '../answer.ts';
import { Group } from './group.ts';
import type { RaftMember } from './member.ts';

const ask = ['SENTINEL', 'GET-MASTER-ADDR-BY-NAME', 'mymaster'];
const endpointOf = ({ address }: RaftMember): string[] => address.split(':');

function fieldsOf(reply: Answer | undefined): Record<string, Answer> {
  const items = reply as Answer[];
  return Object.fromEntries(
    items.flatMap((name, i) => (i % 2 === 0 ? [[name, items[i + 1]]] : [])),
  );
}

function flagsOf(reply: Answer | undefined): Record<string, Answer> {
  return Object.fromEntries((reply as Answer[]).map(fieldsOf).map(({ flags, ip }) => [ip, flags]));
}

test('every member names the leader, the followers and the other members', () => {
  const group = new Group(1);
  const { leader } = group;
  const [one, other] = group.followers;
  for (const member of group.members) {
    assert.deepEqual(group.ask(member, ...ask), endpointOf(leader));
    const primary = group.ask(member, 'SENTINEL', 'MASTER', 'mymaster');
    const { flags, ip, name, quorum } = fieldsOf(primary);
    assert.deepEqual([name, ip, flags, quorum], ['mymaster', leader.name, 'master', '2']);
    assert.deepEqual(group.ask(member, 'SENTINEL', 'MASTERS'), [primary]);
    assert.equal((group.ask(member, 'ROLE') as Answer[])[0], 'master');
  }
  other.machine.stop();
  group.advance(500);
  assert.deepEqual(flagsOf(group.ask(one, 'SENTINEL', 'REPLICAS', 'mymaster')), {
    [one.name]: 'slave',
    [other.name]: 's_down,slave',
  });
  assert.deepEqual(flagsOf(group.ask(one, 'SENTINEL', 'SENTINELS', 'mymaster')), {
    [leader.name]: 'sentinel',
    [other.name]: 's_down,sentinel',
  });
});

test('only the name in raft-group-name is known, and only discovery is offered', () => {
  const group = new Group(2, { args: ['--raft-group-name', 'orders'] });
  const [member] = group.followers;
  assert.deepEqual(group.ask(member, ...ask.with(2, 'orders')), endpointOf(group.leader));
  assert.equal(group.ask(member, ...ask), null);
  for (const name of ['MASTER', 'SLAVES', 'SENTINELS']) {
    assert.equal(group.ask(member, 'SENTINEL', name, 'x'), '-ERR No such master with that name');
  }
  assert.match(String(group.ask(member, 'SENTINEL', 'REMOVE', 'orders')), /^-ERR unknown subc/);
  assert.match(String(group.ask(member, 'SENTINEL', 'MASTER')), /^-ERR wrong number/);
});

test('a user can be allowed discovery in the configuration', () => {
  const user = ['--user', 'app', 'on', '>pw', '+sentinel|get-master-addr-by-name'];
  const group = new Group(3, { args: user });
  const client = group.connect(group.followers[0]);
  assert.equal(group.ask(client, 'AUTH', 'app', 'pw'), 'OK');
  assert.deepEqual(group.ask(client, ...ask), endpointOf(group.leader));
  assert.match(String(group.ask(client, 'SENTINEL', 'MASTERS')), /^-NOPERM/);
});

test('a question during an election is answered with the new leader', () => {
  for (let seed = 1; seed <= repetitions(4); seed++) {
    const group = new Group(seed);
    const { followers } = group;
    const clients = followers.map((member) => group.connect(member));
    group.leader.machine.stop();
    group.until('the loss is seen', () => followers.every(({ raft }) => !raft?.router.isAttached));
    for (const client of clients) client.send(ask, ['PING']);
    for (const client of clients) {
      assert.deepEqual(group.replies(client, 2), [endpointOf(group.leader), 'PONG']);
    }
  }
});

test('a member without a majority names no leader, even if it was the leader', () => {
  const group = new Group(5);
  const old = group.leader;
  group.isolate(old);
  for (const ms of [600, 6000]) {
    group.advance(ms);
    assert.equal(group.ask(old, ...ask), null);
    assert.deepEqual(group.ask(old, 'SENTINEL', 'MASTERS'), []);
    assert.match(String(group.ask(old, 'SENTINEL', 'MASTER', 'mymaster')), /^-NOLEADER .*majority/);
  }
});

test('subscribers on all members get one +switch-master for each change of leader', () => {
  const group = new Group(6);
  let clients = group.members.map((member) => group.connect(member));
  for (const client of clients) group.ask(client, 'SUBSCRIBE', '+switch-master');
  const expectSwitch = (change: (old: RaftMember) => void): void => {
    const old = group.leader;
    change(old);
    group.advance(2000);
    const text = ['mymaster', ...endpointOf(old), ...endpointOf(group.leader)].join(' ');
    clients = clients.filter(({ isLost }) => !isLost);
    for (const client of clients) {
      assert.deepEqual(client.take(), [['message', '+switch-master', text]]);
    }
  };
  expectSwitch((old) => group.ask(old, 'RAFT', 'TRANSFER'));
  expectSwitch((old) => group.ask(old, 'RAFT', 'TRANSFER'));
  expectSwitch((old) => old.machine.stop());
  assert.equal(clients.length, 2);
});

test('a subscriber that may be ioredis gets +switch-master after its lookup has ended', () => {
  const group = new Group(8);
  const [member] = group.followers;
  const subscribe = (library: string, command = 'SUBSCRIBE') => {
    const client = group.connect(member);
    group.ask(client, 'CLIENT', 'SETINFO', 'LIB-NAME', library);
    group.ask(client, command, '+switch-master');
    return client;
  };
  const clients = [subscribe('jedis'), subscribe('', 'PSUBSCRIBE')];
  clients.push(subscribe('ioredis(bullmq)'), subscribe(''));
  const received = (): number[] => clients.map((client) => client.take().length);
  group.leader.machine.stop();
  group.advance(1200);
  assert.deepEqual(received(), [1, 1, 0, 0]);
  // A client that has reconnected already knows the new leader.
  clients.push(subscribe('ioredis'));
  group.advance(1000);
  assert.deepEqual(received(), [0, 0, 1, 1, 0]);
});

test('a late +switch-master is replaced by that of the next leader', () => {
  const group = new Group(9);
  const clients = group.members.map((member) => group.connect(member));
  for (const client of clients) group.ask(client, 'SUBSCRIBE', '+switch-master');
  const { followers } = group;
  for (const { address } of followers) group.ask(group.leader, 'RAFT', 'TRANSFER', address);
  group.advance(4000);
  const text = ['mymaster', ...followers.flatMap(endpointOf)].join(' ');
  for (const client of clients) {
    assert.deepEqual(client.take(), [['message', '+switch-master', text]]);
  }
});

test('a leader that succeeds itself publishes nothing', () => {
  const group = new Group(7, { size: 1 });
  const { leader } = group;
  const client = group.connect(leader);
  group.ask(client, 'PSUBSCRIBE', '*');
  leader.raft?.failLeader('a test');
  group.advance(2000);
  assert.equal(group.info(group.leader).raft_leader_changes, '2');
  assert.deepEqual([client.isLost, client.take()], [false, []]);
});

test('no client or script can publish the events that redirect other clients', () => {
  const group = new Group(10);
  const [member] = group.followers;
  const client = group.connect(member);
  group.ask(client, 'PSUBSCRIBE', '*');
  const event = ['+switch-master', 'mymaster m1 6379 m2 6379'];
  const script = "return redis.call('PUBLISH', ARGV[1], ARGV[2])";
  for (const words of [['PUBLISH'], ['EVAL', script, 0]]) {
    assert.match(String(group.ask(member, ...words, ...event)), /^-ERR Not allowed in Raft mode/);
  }
  assert.equal(group.ask(member, 'PUBLISH', '+15550100', 'hello'), 1);
  assert.deepEqual(group.replies(client, 1), [['pmessage', '*', '+15550100', 'hello']]);
  assert.match(String(group.ask(member, 'PUBLISH', '+sdown', 'master mymaster m1 6379')), /^-ERR/);
  assert.equal(group.ask(member, 'PUBLISH', '+reboot', 'worker 7'), 1);
});

test('SENTINEL CKQUORUM says whether the leader could be replaced, and MYID names the member', () => {
  const group = new Group(11);
  const [member, other] = group.followers;
  const check = (): string => String(group.ask(member, 'SENTINEL', 'CKQUORUM', 'mymaster'));
  assert.equal(group.ask(member, 'SENTINEL', 'MYID'), group.info(member).raft_id);
  group.advance(500);
  assert.match(check(), /^OK 3 usable Sentinels/);
  other.machine.stop();
  group.advance(1000);
  assert.match(check(), /^-NOQUORUM 2 usable Sentinels/);
});

const sentinelPort = 26_379;
const withPort = { args: ['--raft-sentinel-port', String(sentinelPort)] };

test('on raft-sentinel-port, a member is only a Sentinel', () => {
  const group = new Group(12, withPort);
  group.advance(500);
  for (const member of group.members) {
    const client = group.connect(member, sentinelPort);
    assert.deepEqual(group.ask(client, ...ask), endpointOf(group.leader));
    assert.deepEqual(group.ask(client, 'ROLE'), ['sentinel', ['mymaster']]);
    assert.equal(fieldsOf(group.ask(client, 'HELLO')).mode, 'sentinel');
    const info = String(group.ask(client, 'INFO'));
    assert.match(info, /redis_mode:sentinel.*status=ok/s);
    assert.doesNotMatch(info, /role:/);
    const others = group.ask(client, 'SENTINEL', 'SENTINELS', 'mymaster') as Answer[];
    assert.equal(others.map((one) => fieldsOf(one).port).join(), '26379,26379');
    for (const request of ['GET k', 'SET k v', 'PUBLISH c m', 'CLIENT LIST', 'MULTI', 'RESET']) {
      assert.match(String(group.ask(client, ...request.split(' '))), /^-ERR unknown command/);
    }
  }
});

test('raft-sentinel-port requires the password', () => {
  const group = new Group(13, withPort);
  group.ask(group.leader, 'CONFIG', 'SET', 'requirepass', 'secret');
  group.advance(500);
  const client = group.connect(group.followers[0], sentinelPort);
  assert.match(String(group.ask(client, ...ask)), /^-NOAUTH/);
  assert.equal(group.ask(client, 'AUTH', 'secret'), 'OK');
  assert.deepEqual(group.ask(client, ...ask), endpointOf(group.leader));
});

test('subscribers of raft-sentinel-port get each event once, and no other message', () => {
  const group = new Group(14, { args: [...withPort.args, '--notify-keyspace-events', 'KEA'] });
  group.advance(500);
  let clients = group.members.map((member) => group.connect(member, sentinelPort));
  for (const client of clients) group.ask(client, 'PSUBSCRIBE', '*');
  const expectSwitch = (change: (old: RaftMember) => void): void => {
    const old = group.leader;
    assert.equal(group.ask(old, 'PUBLISH', 'news', 'hello'), 0);
    group.ask(old, 'SET', 'k', 'v');
    change(old);
    group.advance(2000);
    const text = ['mymaster', ...endpointOf(old), ...endpointOf(group.leader)].join(' ');
    clients = clients.filter(({ isLost }) => !isLost);
    for (const client of clients) {
      const messages = client.take() as string[][];
      assert.equal(messages.map(([, , channel]) => channel).join(), '+switch-master,+slave,+slave');
      assert.equal(messages[0][3], text);
    }
  };
  expectSwitch((old) => group.ask(old, 'RAFT', 'TRANSFER'));
  expectSwitch((old) => old.machine.stop());
  assert.equal(clients.length, 2);
});

test('with raft-sentinel-port, ROLE agrees with discovery, and followers still forward', () => {
  const group = new Group(15, withPort);
  const { leader } = group;
  const [follower] = group.followers;
  const [host, port] = endpointOf(leader);
  const role = group.ask(follower, 'ROLE') as Answer[];
  assert.deepEqual(role.slice(0, 4), ['slave', host, Number(port), 'connected']);
  assert.equal((group.ask(leader, 'ROLE') as Answer[])[0], 'master');
  assert.equal(group.ask(follower, 'SET', 'k', 'v'), 'OK');
});

test("a deleted user's connection to a follower's raft-sentinel-port is closed", () => {
  const group = new Group(17, { args: [...withPort.args, '--user', 'app', 'on', '>pw', '+@all'] });
  const client = group.connect(group.followers[0], sentinelPort);
  assert.equal(group.ask(client, 'AUTH', 'app', 'pw'), 'OK');
  assert.equal(group.ask(group.leader, 'ACL', 'DELUSER', 'app'), 1);
  group.until('the client is closed', () => client.isLost);
});

test('a member refuses to start if raft-sentinel-port is its client port', () => {
  const group = new Group(18, { args: ['--raft-sentinel-port', '6379'], size: 1, starts: false });
  const [member] = group.members;
  member.boot();
  group.advance(100);
  assert.match(member.machine.lines.join('\n'), /raft-sentinel-port must differ/);
});
