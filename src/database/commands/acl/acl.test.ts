import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Part, TestEngine, TestSession } from '../../engine/testing.ts';
import { testEngine } from '../../engine/testing.ts';
import { connectionCommands } from '../connection/connection.ts';
import { pubsubCommands } from '../pubsub/pubsub.ts';
import { slowlogCommands } from '../server/slowlog.ts';
import { stringCommands } from '../string/string.ts';
import { transactionCommands } from '../transactions/transactions.ts';
import { aclFamily } from './acl.ts';

const acl = aclFamily({
  randomHex: (digits) => 'f'.repeat(digits),
  hasFile: false,
  load: () => undefined,
  save: () => true,
});
const families = [acl, connectionCommands, pubsubCommands, stringCommands, transactionCommands];
const noKey = { error: 'NOPERM No permissions to access a key' };
const noCommand = (name: string) => ({
  error: `NOPERM User bob has no permissions to run the '${name}' command`,
});

function made(...rules: Part[]): { test: TestEngine; bob: TestSession } {
  const test = testEngine(families);
  assert.equal(test.run('ACL', 'SETUSER', 'bob', 'on', '>pw', ...rules), 'OK');
  const bob = test.session();
  assert.equal(bob.run('AUTH', 'bob', 'pw'), 'OK');
  return { test, bob };
}

test('a user runs what its rules allow, on the keys that they name', () => {
  const { bob } = made('~a*', '%R~b*', '+get', '+set');
  assert.equal(bob.run('SET', 'a1', 'x'), 'OK');
  assert.equal(bob.run('GET', 'b1'), null);
  assert.deepEqual(bob.run('SET', 'b1', 'x'), noKey);
  assert.deepEqual(bob.run('GET', 'c'), noKey);
  assert.deepEqual(bob.run('APPEND', 'a1', 'x'), noCommand('append'));
});

test('the lines of an ACL file may end with LF, CRLF or CR', () => {
  const { users } = testEngine(families).engine.acl;
  for (const end of ['\n', '\r\n', '\r']) {
    const read = users.read(`user ada on ~a*${end}user bob on >secret${end}`, 'file');
    assert.deepEqual(typeof read === 'string' ? read : [...read.users.keys()], ['ada', 'bob']);
  }
});

test('an ACL file keeps the last byte of each rule', () => {
  const { users } = testEngine(families).engine.acl;
  for (const text of ['l\xc3\xa0', '\xd0\xa0', '\xc3\x85']) {
    const rules = ['on', '+get', `~${text}`, `>${text}`];
    users.load(['bob', 'reset', ...rules]);
    const read = users.read(` user bob ${rules.join(' ')}\r\n`, 'file');
    assert.ok(typeof read !== 'string', String(read));
    assert.equal(read.users.get('bob')?.text, users.get('bob')?.text);
  }
});

test('permissions of different selectors are not combined', () => {
  const { bob } = made('~a', '+get', '(~b +set)');
  assert.equal(bob.run('GET', 'a'), null);
  assert.equal(bob.run('SET', 'b', 'x'), 'OK');
  assert.deepEqual(bob.run('GET', 'b'), noKey);
  assert.deepEqual(bob.run('SET', 'a', 'x'), noKey);
});

test('an invalid rule leaves the others unapplied', () => {
  const { bob, test } = made('~a', '+get');
  assert.deepEqual(test.run('ACL', 'SETUSER', 'bob', 'allkeys', '+nosuch'), {
    error: "ERR Error in ACL SETUSER modifier '+nosuch': Unknown command or category name in ACL",
  });
  assert.deepEqual(bob.run('GET', 'b'), noKey);
});

test('the error for an invalid rule with a NUL byte names its prefix and the reason', () => {
  const { test } = made();
  assert.deepEqual(test.run('ACL', 'SETUSER', 'bob', 'a\0b'), {
    error: "ERR Error in ACL SETUSER modifier 'a': Syntax error",
  });
  assert.deepEqual(test.run('ACL', 'SETUSER', 'bob', '(a\0b'), {
    error: "ERR Unmatched parenthesis in acl selector starting at '(a'.",
  });
});

test('the slow log redacts the names of users that were created, read or deleted', () => {
  const { engine, run } = testEngine([acl, slowlogCommands]);
  engine.config.set([['slowlog-log-slower-than', '0']], { isLocal: true, isLoading: false });
  run('ACL', 'SETUSER', 'ann', 'on');
  run('ACL', 'GETUSER', 'ann');
  run('ACL', 'DELUSER', 'ann', 'bob');
  const entries = run('SLOWLOG', 'GET') as unknown[][];
  assert.deepEqual(
    entries.map(([, , , words]) => words),
    [
      ['ACL', 'DELUSER', '(redacted)', '(redacted)'],
      ['ACL', 'GETUSER', '(redacted)'],
      ['ACL', 'SETUSER', '(redacted)', '(redacted)'],
    ],
  );
});

test('ACL DRYRUN names the whole key that may not be used', () => {
  const { test } = made('~a', '+get');
  assert.equal(test.run('ACL', 'DRYRUN', 'bob', 'GET', 'a'), 'OK');
  const denied = "User bob has no permissions to access the 'b\0c' key";
  assert.equal(test.run('ACL', 'DRYRUN', 'bob', 'GET', 'b\0c'), denied);
});

test('a transaction continues after it has deleted another user', () => {
  const { bob, test } = made('allkeys', '+@all');
  test.run('ACL', 'SETUSER', 'ann');
  for (const line of ['MULTI', 'ACL DELUSER ann', 'SET k v']) bob.run(...line.split(' '));
  assert.deepEqual(bob.run('EXEC'), [1, 'OK']);
});

test('a user who deletes itself in a transaction is refused the rest', () => {
  const { bob, test } = made('allkeys', '+@all');
  const lines = ['MULTI', 'SET k before', 'ACL DELUSER bob', 'SET k after', 'ACL SETUSER bob on'];
  for (const line of lines) bob.run(...line.split(' '));
  const replies = JSON.stringify(bob.run('EXEC'));
  assert.match(replies, /^\["OK",1(,\{"error":"NOPERM [^"]*"\}){2}\]$/);
  assert.deepEqual([test.run('GET', 'k'), test.run('ACL', 'USERS')], ['before', ['default']]);
});

test('changed rules apply to existing connections', () => {
  const { bob, test } = made('allkeys', 'allchannels', '+@all');
  assert.equal(bob.run('GET', 'k'), null);
  bob.run('MULTI');
  assert.equal(bob.run('GET', 'k'), 'QUEUED');
  test.run('ACL', 'SETUSER', 'bob', '-get');
  assert.deepEqual(bob.run('EXEC'), [
    {
      error:
        'NOPERM ACLs rules changed between the moment the transaction was accumulated and the ' +
        'EXEC call. This command is no longer allowed for the following reason: no permission to ' +
        'execute the command or subcommand',
    },
  ]);
  assert.deepEqual(bob.run('GET', 'k'), noCommand('get'));
  test.run('ACL', 'SETUSER', 'bob', 'reset', 'on', 'allkeys', '+@all');
  assert.deepEqual(bob.run('SUBSCRIBE', 'news'), {
    error: 'NOPERM No permissions to access a channel',
  });
});

test('channels are matched by pattern, and patterns literally', () => {
  const { bob } = made('+@pubsub', 'resetchannels', '&news:*');
  const noChannel = { error: 'NOPERM No permissions to access a channel' };
  assert.equal(bob.run('PUBLISH', 'news:1', 'x'), 0);
  assert.deepEqual(bob.run('PUBLISH', 'other', 'x'), noChannel);
  assert.deepEqual(bob.run('PSUBSCRIBE', 'news:1*'), noChannel);
  assert.deepEqual(bob.run('PSUBSCRIBE', 'news:*'), ['psubscribe', 'news:*', 1]);
});

test('a rule describes itself so that it can be set again', () => {
  const { test } = made('~a', '%W~b', '&c', '+@read', '-get', '+set|x', '(%R~d +@string -strlen)');
  const [line] = test.run('ACL', 'LIST') as string[];
  const rules = String(line).slice('user bob '.length);
  assert.match(rules, /^on sanitize-payload #[0-9a-f]{64} ~a %W~b resetchannels &c -@all /);
  test.run('ACL', 'SETUSER', 'eve', ...rules.split(' '));
  assert.equal((test.run('ACL', 'LIST') as string[])[2], `user eve ${rules}`);
});

test('patterns after one for all keys can be parsed again', () => {
  const { test } = made('%R~*', '%W~*', '~a');
  const [line] = test.run('ACL', 'LIST') as [string, string];
  const rules = line.replace(/^user \S+ /, '').split(' ');
  assert.ok(rules.includes('%RW~*') && rules.includes('~a'));
  assert.equal(test.run('ACL', 'SETUSER', 'again', ...rules), 'OK');
});

test('a selector that could not be read again from a file is refused', () => {
  const { test } = made();
  const before = test.run('ACL', 'LIST');
  for (const selector of ['(+get ~a))', "(+get ~it's)", '(+get "~a\\"b")']) {
    const error = `ERR Error in ACL SETUSER modifier '${selector}': Syntax error`;
    assert.deepEqual(test.run('ACL', 'SETUSER', 'bob', selector), { error });
  }
  assert.deepEqual(test.run('ACL', 'LIST'), before);
});

test('denials are grouped by the minute and counted', () => {
  const { bob, test } = made('~a', '+get');
  for (const key of ['x', 'x', 'y']) bob.run('GET', key);
  test.session().run('AUTH', 'bob', 'wrong');
  const entries = test.run('ACL', 'LOG') as unknown[][];
  const shown = entries.map((entry) => [entry[1], entry[3], entry[7], entry[9]]);
  assert.deepEqual(shown, [
    [1, 'auth', 'AUTH', 'bob'],
    [1, 'key', 'y', 'bob'],
    [2, 'key', 'x', 'bob'],
  ]);
});

test('requirepass sets the password of the default user', () => {
  const { test } = made();
  test.engine.config.set([['requirepass', 'secret']], { isLocal: true, isLoading: false });
  const stranger = test.session();
  stranger.session.isAuthenticated = false;
  assert.deepEqual(stranger.run('GET', 'k'), { error: 'NOAUTH Authentication required.' });
  assert.equal(stranger.run('AUTH', 'secret'), 'OK');
});

test('reloading users closes only the affected sessions', () => {
  const { test, bob } = made('~*', '+@all', '&news', '&sport');
  const { acl, sessions } = test.engine;
  test.run('ACL', 'SETUSER', 'eve', 'on', 'nopass', '~*', '+@all');
  const [eve, listener, fan] = [test.session(), test.session(), test.session()];
  eve.run('AUTH', 'eve', 'x');
  for (const session of [listener, fan]) session.run('AUTH', 'bob', 'pw');
  listener.run('SUBSCRIBE', 'news');
  fan.run('SUBSCRIBE', 'sport');
  const users = acl.users.read('user bob on nopass ~a* +@all &news', 'file');
  assert.ok(typeof users !== 'string');
  const closed: number[] = [];
  for (const session of sessions.values()) {
    const carrier = { ...session.carrier, close: () => closed.push(session.id) };
    Object.assign(session, { carrier });
  }
  acl.replaceAll(sessions, users, bob.session);
  assert.deepEqual(new Set(closed), new Set([fan.session.id, eve.session.id]));
  assert.deepEqual(bob.run('GET', 'b'), noKey);
});

test('SETUSER visits the sessions only if their checks are switched on or off', (t) => {
  const made = testEngine(families);
  const { engine, run } = made;
  const { mock } = t.mock.method(engine.sessions, 'values');
  run('ACL', 'SETUSER', 'bob', 'on', 'nopass', 'allkeys', 'allchannels', '+@all');
  const bob = made.session();
  bob.run('AUTH', 'bob', 'any');
  run('ACL', 'SETUSER', 'bob', 'on');
  assert.equal(mock.callCount(), 0);
  run('ACL', 'SETUSER', 'bob', '-get');
  assert.deepEqual(bob.run('GET', 'k'), noCommand('get'));
  run('ACL', 'SETUSER', 'bob', '-set');
  assert.deepEqual(bob.run('SET', 'k', 'v'), noCommand('set'));
  assert.equal(mock.callCount(), 1);
});

test('AUTH stops at the password that matches', (t) => {
  const { run } = testEngine(families);
  run('ACL', 'SETUSER', 'bob', 'on', '+@all', ...Array.from({ length: 100 }, (_, i) => `>p${i}`));
  const { mock } = t.mock.method(String.prototype, 'charCodeAt');
  assert.equal(run('AUTH', 'bob', 'p0'), 'OK');
  assert.ok(mock.callCount() < 1000);
  mock.restore();
  assert.equal(run('AUTH', 'bob', 'p99'), 'OK');
});
