/** The console and the REST API on members of a Raft group. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { consoleHost } from '../../../server/http.ts';
import type { Server } from '../../../server/server.ts';
import { Console } from '../../../server/services/console/console.ts';
import { serverSubject } from '../../../server/services/console/server-subject.ts';
import { RestRoutes } from '../../../server/services/rest/routes.ts';
import { poster } from '../harness/http.ts';
import { Group } from './group.ts';
import type { RaftMember } from './member.ts';

/** Logs in, and returns a function that runs the commands of one request. */
function consoleOn(group: Group, member: RaftMember, user = 'default') {
  const server = member.server as Server;
  const subject = serverSubject(server, () => []);
  const post = poster(group, new Console(consoleHost(server), subject));
  assert.deepEqual(post('/api/login', { user, password: 'pw' }), { user });
  return (...commands: readonly string[]): unknown[] =>
    post('/api/commands', { commands: commands.map((one) => one.split(' ')) }).replies as unknown[];
}

test('a console request leaves no transaction, watch or database behind, on any member', () => {
  const group = new Group(1);
  for (const member of group.members) {
    const run = consoleOn(group, member);
    run('SELECT 3', 'MULTI', 'SET abandoned 1');
    assert.deepEqual(run('EXISTS abandoned', 'SET k 1'), [0, { status: 'OK' }]);
    assert.deepEqual(run('EXEC'), [{ error: 'ERR EXEC without MULTI' }]);
    run('WATCH k');
    assert.equal(group.ask(group.leader, 'INCR', 'k'), 2);
    assert.deepEqual(run('MULTI', 'INCR k', 'EXEC')[2], [3]);
    run('MULTI');
    group.advance(100);
    assert.doesNotMatch(String(group.ask(group.leader, 'CLIENT', 'LIST')), /multi=\d/);
  }
});

test('a failover does not bring back the state of an earlier console request', () => {
  const group = new Group(2);
  const run = consoleOn(group, group.leader);
  for (const request of ['SELECT 3', 'MULTI']) {
    run(request);
    assert.equal(group.ask(group.leader, 'RAFT', 'TRANSFER'), 'OK');
    const [count] = run('INCR n');
    assert.equal(group.ask(group.leader, 'GET', 'n'), String(count));
  }
});

test('a console user keeps their permissions after a transaction, and needs no DISCARD', () => {
  const group = new Group(3);
  const rules = 'on >pw ~own:* +@all -discard -unwatch'.split(' ');
  group.ask(group.leader, 'ACL', 'SETUSER', 'app', ...rules);
  group.settle();
  const run = consoleOn(group, group.followers[0], 'app');
  run('MULTI');
  const [name, own, foreign] = run('ACL WHOAMI', 'INCR own:n', 'GET other');
  assert.deepEqual([name, own], ['app', 1]);
  assert.match(JSON.stringify(foreign), /NOPERM/);
});

test('the scripts of a read-only REST token are restricted on the leader too', () => {
  const tokens = ['--http-rest-tokens', 'full', '--http-rest-readonly-tokens', 'public'];
  const group = new Group(4, { args: tokens });
  group.ask(group.leader, 'SET', 'secret', 'v');
  for (const member of group.members) {
    const routes = new RestRoutes(consoleHost(member.server as Server), { matches: () => false });
    const run = (token: string, script: string): string => {
      const post = poster(group, routes, { authorization: `Bearer ${token}` });
      return JSON.stringify(post('/', ['EVAL_RO', `return redis.call(${script})`, 0]));
    };
    assert.equal(run('public', '"GET", "secret"'), '{"result":"v"}');
    assert.match(run('public', '"KEYS", "*"'), /read-only token has no permissions .* 'keys'/);
    assert.equal(run('full', '"KEYS", "*"'), '{"result":["secret"]}');
  }
});
