import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type TestEngine, testEngine } from '../../engine/testing.ts';
import { connectionCommands } from '../connection/connection.ts';
import { stringCommands } from '../string/string.ts';
import { aclFamily } from './acl.ts';

const machine = { hasFile: false, load: () => undefined, save: () => false, randomHex: () => '' };

function withRole(): TestEngine {
  const server = testEngine([aclFamily(machine), connectionCommands, stringCommands]);
  assert.equal(server.run('ACL', 'SETROLE', 'r', '+get', '~a*', '(+set', '~b)'), 'OK');
  assert.equal(server.run('ACL', 'SETUSER', 'u', 'on', 'nopass', 'role=r', '+set', '~c'), 'OK');
  return server;
}

test("a role adds to the user's permissions, and a change to it applies at once", () => {
  const server = withRole();
  const { run, wire } = server.session();
  run('AUTH', 'u', '');
  assert.deepEqual([run('GET', 'a'), run('SET', 'b', 1), run('SET', 'c', 1)], [null, 'OK', 'OK']);
  assert.match(wire('GET', 'c'), /^-NOPERM/);
  server.run('ACL', 'SETROLE', 'r', '+@all', 'allkeys', 'allchannels');
  assert.equal(run('GET', 'c'), '1');
  server.run('ACL', 'SETROLE', 'r', '-get');
  assert.match(wire('GET', 'a'), /^-NOPERM/);
  server.run('ACL', 'SETUSER', 'u', 'resetroles');
  assert.match(wire('SET', 'b', 1), /^-NOPERM/);
});

test('invalid changes to roles change nothing', () => {
  const { engine, run, wire } = withRole();
  const before = engine.acl.users.text;
  assert.match(wire('ACL', 'SETROLE', 'r', '+del', '>secret'), /^-ERR (?!.*secret)/);
  assert.match(wire('ACL', 'SETROLE', 'r', 'role=r'), /Syntax error/);
  assert.match(wire('ACL', 'SETROLE', 'a,b'), /Role names/);
  assert.match(wire('ACL', 'SETUSER', 'u', 'role=r,none'), /role does not exist/);
  assert.match(wire('ACL', 'DELROLE', 'r'), /is assigned/);
  assert.equal(engine.acl.users.text, before);
  run('ACL', 'DELUSER', 'u');
  assert.equal(run('ACL', 'DELROLE', 'r', 'none'), 1);
  assert.deepEqual([run('ACL', 'ROLES'), run('ACL', 'GETROLE', 'r')], [[], null]);
});

test('GETROLE and GETUSER show who has a role', () => {
  const { run } = withRole();
  assert.deepEqual((run('ACL', 'GETROLE', 'r') as []).slice(-2), ['users', ['u']]);
  assert.deepEqual((run('ACL', 'GETUSER', 'u') as []).slice(-2), ['roles', ['r']]);
});

test('an ACL file has roles and users in any order, and replaces all roles', () => {
  const { users } = withRole().engine.acl;
  const { lines, text } = users;
  assert.match(lines[0], /^role r /);
  assert.match(String(users.read('user u role=r\n', 'f')), /f:1: The specified ACL role/);
  assert.match(String(users.read('role r\nrole r\n', 'f')), /f:2: Duplicate role/);
  users.roles.change('other', []);
  const file = users.read(lines.toReversed().join('\n'), 'f');
  assert.ok(typeof file !== 'string');
  users.replaceAll(file);
  assert.equal(users.text, text);
});
