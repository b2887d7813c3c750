/** Diagnostics describe a client's own commands on any member, and counters can be summed. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { encodeRequests } from '../../../common/resp/request-writer.ts';
import type { Server } from '../../../server/server.ts';
import { Group } from './group.ts';
import type { RaftMember } from './member.ts';
import { digestOn, infoOf } from './outsider.ts';

test('reports about commands cover the commands that a follower has forwarded', () => {
  const group = new Group(1);
  const [follower] = group.followers;
  const client = group.connect(follower);
  const ask = (...words: string[]): string => String(group.ask(client, ...words));
  assert.equal(ask('CONFIG', 'SET', 'slowlog-log-slower-than', '0'), 'OK');
  assert.equal(ask('HOTKEYS', 'START', 'METRICS', '1', 'NET'), 'OK');
  ask('GET', 'wanted');
  ask('INCRBY', 'n', 'x');
  assert.match(ask('SLOWLOG', 'GET'), /GET,wanted/);
  assert.match(ask('HOTKEYS', 'GET'), /wanted/);
  assert.match(ask('INFO', 'commandstats', 'errorstats'), /cmdstat_get:calls=1,.*errorstat_ERR/s);
  assert.match(ask('LATENCY', 'HISTOGRAM', 'get'), /^get,calls,1/);
  assert.match(ask('INFO', 'all'), /raft_role:follower.*raft_forwarded_commands:8\r/s);
  assert.doesNotMatch(ask('INFO', 'all'), /cmdstat_get:/);
  ask('READONLY');
  assert.match(ask('SLOWLOG', 'GET'), /wanted/);
  ask('RAFT', 'STALEREADS');
  assert.doesNotMatch(ask('SLOWLOG', 'GET'), /wanted/);
});

test('CLIENT KILL finds a client that has only read from its follower', () => {
  const group = new Group(4);
  const [follower, other] = group.followers;
  const reader = group.connect(follower);
  group.ask(reader, 'RAFT', 'STALEREADS');
  group.ask(reader, 'GET', 'k');
  assert.equal(group.ask(other, 'CLIENT', 'KILL', 'TYPE', 'normal'), 1);
  group.until('the reader is closed', () => reader.isLost);
});

test('a member without a leader reports on itself', () => {
  const group = new Group(2);
  const [follower] = group.followers;
  group.isolate(follower);
  group.advance(3000);
  assert.equal(group.ask(follower, 'SLOWLOG', 'LEN'), 0);
});

test('a client counts only on its own member, for connected_clients and maxclients', () => {
  const group = new Group(3, { args: ['--maxclients', '3'] });
  for (const member of [...group.followers, ...group.followers]) {
    assert.equal(group.ask(group.connect(member), 'GET', 'k'), null);
  }
  assert.equal(group.ask(group.connect(group.leader), 'PING'), 'PONG');
  const counts = [group.leader, ...group.followers].map((member) => infoOf(group, member));
  assert.equal(counts.map((info) => info.connected_clients).join(), '2,3,3');
});

test("the members' counters add up to what the clients did", () => {
  const group = new Group(5);
  const [follower] = group.followers;
  const client = group.connect(follower);
  const requests = [
    ['SADD', 'a', 'x'],
    ['SUNIONSTORE', 'b', 'a', 'missing'],
    ['COPY', 'a', 'c'],
    ['MULTI'],
    ['INCR', 'n'],
    ['INCR', 'n'],
    ['EXEC'],
    ['SET', 'brief', 'v', 'PX', '10'],
    ['PUBLISH', 'news', 'hello'],
  ];
  const statsOf = ({ server }: RaftMember) => {
    const { keyspace, stats } = (server as Server).engine;
    const { bytesIn, bytesOut, commands, commandsRun, connectionsReceived } = stats;
    const { expiredKeys, hits, misses } = keyspace;
    const calls = commands.calls.reduce((sum, one) => sum + one);
    return {
      bytesIn,
      bytesOut,
      calls,
      commandsRun,
      connectionsReceived,
      expiredKeys,
      hits,
      misses,
    };
  };
  const totals = (): Record<string, number> => {
    const sums: Record<string, number> = {};
    for (const [name, value] of group.members.flatMap((one) => Object.entries(statsOf(one)))) {
      sums[name] = (sums[name] ?? 0) + value;
    }
    return sums;
  };
  for (const words of requests) group.ask(client, ...words);
  group.advance(1000);
  const { hits, misses } = statsOf(group.leader);
  assert.ok(hits > 0 && misses > 0);
  const expected = {
    bytesIn: encodeRequests(requests).length,
    bytesOut: ':1 :1 :1 +OK +QUEUED +QUEUED *2 :1 :2 +OK :0 '.replaceAll(' ', '\r\n').length,
    calls: requests.length,
    commandsRun: requests.length,
    connectionsReceived: 1,
    expiredKeys: 1,
    hits,
    misses,
  };
  assert.deepEqual(totals(), expected);
  // A restart replays the log.
  const other = group.followers[1];
  other.machine.stop();
  other.boot();
  group.advance(2000);
  assert.equal(digestOn(other), digestOn(group.leader));
  assert.deepEqual(totals(), expected);
});
