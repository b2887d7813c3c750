/** Users that are restricted to certain databases. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type TestEngine, testEngine } from '../../engine/testing.ts';
import { connectionCommands } from '../connection/connection.ts';
import { databaseCommands, genericCommands } from '../generic/generic.ts';
import { stringCommands } from '../string/string.ts';
import { transactionCommands } from '../transactions/transactions.ts';
import { aclFamily } from './acl.ts';

const machine = { hasFile: false, load: () => undefined, save: () => false, randomBytes: () => '' };
const denied = { error: 'NOPERM No permissions to access database' };

function withUser(...rules: string[]): TestEngine {
  const server = testEngine([
    aclFamily(machine as unknown as Parameters<typeof aclFamily>[0]),
    connectionCommands,
    databaseCommands,
    genericCommands,
    stringCommands,
    transactionCommands,
  ]);
  assert.equal(server.run('ACL', 'SETUSER', 'u', 'on', 'nopass', '+@all', '~*', ...rules), 'OK');
  return server;
}

function logIn(server: TestEngine) {
  const session = server.session();
  assert.equal(session.run('AUTH', 'u', ''), 'OK');
  return session;
}

test('a user may use the databases that its rules name, and everything without keys', () => {
  const server = withUser('db=1,3');
  const { run } = logIn(server);
  assert.deepEqual(run('GET', 'k'), denied);
  assert.deepEqual(run('DBSIZE'), denied);
  assert.equal(run('PING'), 'PONG');
  assert.deepEqual(run('SELECT', 2), denied);
  assert.equal(run('SELECT', 1), 'OK');
  assert.equal(run('SET', 'k', 'v'), 'OK');
  assert.deepEqual(run('MOVE', 'k', 0), denied);
  assert.deepEqual(run('COPY', 'k', 'l', 'DB', 2, 'REPLACE'), denied);
  assert.equal(run('COPY', 'k', 'l', 'DB', 3), 1);
  assert.deepEqual(run('SWAPDB', 1, 2), denied);
  assert.equal(run('SWAPDB', 1, 3), 'OK');
  assert.deepEqual(run('FLUSHALL'), denied);
  assert.match(JSON.stringify(run('SELECT', 99)), /out of range/);
  const answer = server.run('ACL', 'DRYRUN', 'u', 'Get', 'k');
  assert.equal(answer, 'User u has no permissions to access database Get');
});

test('commands of a transaction are checked in the database where they will run', () => {
  const server = withUser('db=1');
  const { run } = logIn(server);
  run('MULTI');
  assert.equal(run('SELECT', 1), 'QUEUED');
  assert.equal(run('SET', 'k', 'v'), 'QUEUED');
  assert.deepEqual(run('EXEC'), ['OK', 'OK']);
  run('MULTI');
  assert.deepEqual(run('SELECT', 0), denied);
  assert.match(JSON.stringify(run('EXEC')), /EXECABORT/);
});

test('database rules are listed if present, and recreate the same user', () => {
  const server = withUser('db=3,1');
  const { run } = server;
  const [, line] = run('ACL', 'LIST') as string[];
  assert.match(line, / ~\* resetchannels db=1,3 \+@all$/);
  assert.match(JSON.stringify(run('ACL', 'GETUSER', 'u')), /"databases","db=1,3"/);
  run('ACL', 'SETUSER', 'u', 'resetdbs');
  assert.match((run('ACL', 'LIST') as string[])[1], / resetdbs \+@all$/);
  assert.match(JSON.stringify(run('ACL', 'GETUSER', 'u')), /"databases",""/);
  run('ACL', 'SETUSER', 'u', 'alldbs');
  assert.doesNotMatch(JSON.stringify([run('ACL', 'LIST'), run('ACL', 'GETUSER', 'u')]), /db/);
  assert.equal(logIn(server).run('SET', 'k', 'v'), 'OK');
});

test('one selector has to allow the database and the keys', () => {
  const server = withUser('resetkeys', 'db=0', '~a*', '(+@all ~b* db=1)');
  const { run } = logIn(server);
  assert.equal(run('SET', 'a', '1'), 'OK');
  assert.match(JSON.stringify(run('SET', 'b', '1')), /NOPERM/);
  run('SELECT', 1);
  assert.equal(run('SET', 'b', '1'), 'OK');
  assert.match(JSON.stringify(run('SET', 'a', '1')), /NOPERM/);
});

test('an invalid database list is refused', () => {
  const { run } = withUser();
  for (const [rule, error] of [
    ['db=', 'Syntax error'],
    ['db=1,', 'Syntax error'],
    ['db=a', 'Syntax error'],
    ['db=-1', 'The provided database ID is out of range'],
    ['db=2147483648', 'The provided database ID is out of range'],
  ]) {
    assert.deepEqual(run('ACL', 'SETUSER', 'u', rule), {
      error: `ERR Error in ACL SETUSER modifier '${rule}': ${error}`,
    });
  }
});
