import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type TestEngine, type TestSession, testEngine } from '../../engine/testing.ts';
import { aclFamily } from '../acl/acl.ts';
import { databaseCommands } from '../generic/generic.ts';
import { pubsubCommands } from '../pubsub/pubsub.ts';
import { stringCommands } from '../string/string.ts';
import { transactionCommands } from '../transactions/transactions.ts';
import { connectionCommands } from './connection.ts';

const families = [
  aclFamily({ randomHex: () => '', hasFile: false, load: () => undefined, save: () => true }),
  connectionCommands,
  databaseCommands,
  pubsubCommands,
  stringCommands,
  transactionCommands,
];
const invalid = (...keys: string[]) => ({ push: ['invalidate', keys] });

function made(...options: (string | number)[]): { test: TestEngine; reader: TestSession } {
  const test = testEngine(families);
  const reader = test.session(3);
  assert.equal(reader.run('CLIENT', 'TRACKING', 'ON', ...options), 'OK');
  return { test, reader };
}

test('a client that has read a key gets one invalidation when it changes', () => {
  const { reader, test } = made();
  reader.run('GET', 'a');
  test.run('SET', 'a', 1);
  test.run('SET', 'a', 2);
  test.run('SET', 'b', 2);
  assert.deepEqual(reader.received(), [invalid('a')]);
  assert.deepEqual(test.engine.tracking.figures, { keys: 0, items: 0, prefixes: 0 });
});

test("the invalidation for a client's own change follows the reply, or is suppressed", () => {
  const { reader } = made();
  reader.run('GET', 'a');
  for (const word of ['MULTI', 'PING', 'PING']) reader.send(word);
  reader.received();
  reader.run('DISCARD');
  reader.send('SET', 'a', 1);
  assert.deepEqual(reader.received(), ['OK', invalid('a')]);
  reader.run('CLIENT', 'TRACKING', 'ON', 'NOLOOP');
  reader.run('GET', 'a');
  reader.send('SET', 'a', 2);
  assert.deepEqual(reader.received(), ['OK']);
});

test('OPTIN and OPTOUT follow CLIENT CACHING for one command', () => {
  for (const [mode, word, tracked] of [
    ['OPTIN', 'YES', 'a'],
    ['OPTOUT', 'NO', 'b'],
  ]) {
    const { reader, test } = made(mode);
    assert.equal(reader.run('CLIENT', 'CACHING', word), 'OK');
    reader.run('GET', 'a');
    reader.run('GET', 'b');
    test.run('MSET', 'a', 1, 'b', 1);
    assert.deepEqual(reader.received(), [invalid(tracked)]);
  }
});

test('broadcasts report all keys with a prefix, once per event', () => {
  const { reader, test } = made('BCAST', 'PREFIX', 'user:', 'PREFIX', 'item:');
  test.run('MSET', 'user:1', 1, 'item:2', 1, 'other', 1, 'user:3', 1);
  test.engine.tracking.eventEnds();
  assert.deepEqual(reader.received(), [invalid('user:1', 'user:3'), invalid('item:2')]);
  assert.deepEqual(reader.run('CLIENT', 'TRACKING', 'ON', 'BCAST', 'PREFIX', 'user:1'), {
    error:
      "ERR Prefix 'user:1' overlaps with an existing prefix 'user:'. Prefixes for a single client " +
      'must not overlap.',
  });
});

test("prefixes count towards the client's memory", () => {
  const { reader, test } = made('BCAST', 'PREFIX', 'user:', 'PREFIX', 'item:');
  assert.ok(test.engine.heapUse.bytes > 'user:item:'.length);
  reader.run('CLIENT', 'TRACKING', 'OFF');
  assert.equal(test.engine.heapUse.bytes, 0);
});

test('a flush invalidates everything', () => {
  const { reader, test } = made();
  test.run('SET', 'a', 1);
  test.run('FLUSHALL');
  assert.deepEqual(reader.received(), [{ push: ['invalidate', null] }]);
});

test('SWAPDB invalidates everything, unless it changes nothing', () => {
  const { reader, test } = made();
  reader.run('GET', 'a');
  test.run('SWAPDB', 0, 0);
  assert.deepEqual(reader.received(), []);
  test.run('SWAPDB', 0, 1);
  assert.deepEqual(reader.received(), [{ push: ['invalidate', null] }]);
});

test('the tracking table is cleared when the last client stops tracking', () => {
  const { reader, test } = made();
  reader.run('GET', 'a');
  reader.run('CLIENT', 'TRACKING', 'OFF');
  assert.equal(test.engine.tracking.figures.keys, 0);
  reader.run('CLIENT', 'TRACKING', 'ON');
  test.run('SET', 'a', 1);
  assert.deepEqual(reader.received(), []);
});

test('a RESP2 client gets invalidations through a subscribed connection', () => {
  const test = testEngine(families);
  const [listener, reader] = [test.session(), test.session()];
  const id = listener.run('CLIENT', 'ID') as number;
  listener.run('SUBSCRIBE', '__redis__:invalidate');
  reader.run('CLIENT', 'TRACKING', 'ON', 'REDIRECT', id);
  assert.equal(reader.run('CLIENT', 'GETREDIR'), id);
  reader.run('GET', 'a');
  test.run('SET', 'a', 1);
  assert.deepEqual(listener.received(), [['message', '__redis__:invalidate', ['a']]]);
  test.engine.sessionClosed(listener.session);
  reader.run('GET', 'a');
  test.run('SET', 'a', 1);
  const [, flags] = reader.run('CLIENT', 'TRACKINGINFO') as unknown[];
  assert.deepEqual(flags, ['on', 'broken_redirect']);
});

test('at the key limit the oldest keys are dropped and invalidated', () => {
  const { reader, test } = made();
  const caller = { isLocal: true, isLoading: false };
  test.engine.config.set([['tracking-table-max-keys', '2']], caller);
  for (const key of ['a', 'b', 'c']) reader.run('GET', key);
  test.engine.tracking.eventEnds();
  assert.deepEqual(reader.received(), [invalid('a')]);
});

/**
 * Creates a user with these ACL rules, and a client of that user with tracking in BCAST mode. The
 * returned `messages` function reads the client's new messages.
 */
function restricted(...rules: string[]) {
  const { reader: admin, test } = made('BCAST');
  assert.equal(test.run('ACL', 'SETUSER', 'bob', 'on', 'nopass', '+@all', ...rules), 'OK');
  const bob = test.session(3);
  assert.equal(bob.run('AUTH', 'bob', ''), 'OK');
  assert.equal(bob.run('CLIENT', 'TRACKING', 'ON', 'BCAST'), 'OK');
  const messages = (session = bob) => {
    test.engine.tracking.eventEnds();
    return session.received();
  };
  return { admin, bob, messages, test };
}

test('a broadcast names only the keys that the user may read', () => {
  const { admin, messages, test } = restricted('~pub:*', '%W~drop:*', '(%R~log:* +get)');
  test.run('MSET', 'pub:a', 1, 'secret', 1, 'drop:a', 1, 'log:a', 1);
  assert.deepEqual(messages(), [invalid('pub:a', 'log:a')]);
  assert.deepEqual(messages(admin), [invalid('pub:a', 'secret', 'drop:a', 'log:a')]);
  test.run('SET', 'secret', 2);
  assert.deepEqual(messages(), []);
  test.run('ACL', 'SETUSER', 'bob', 'resetkeys', '~secret');
  test.run('MSET', 'pub:a', 2, 'secret', 3);
  assert.deepEqual(messages(), [invalid('secret')]);
});

test('a broadcast omits keys of databases that the user may not access', () => {
  const { messages, test } = restricted('~*', 'db=0');
  test.run('SET', 'both', 1);
  test.run('SELECT', 1);
  test.run('MSET', 'both', 1, 'secret', 1);
  assert.deepEqual(messages(), [invalid('both')]);
});

test('redirecting a broadcast to a privileged client does not widen it', () => {
  const { bob, messages, test } = restricted('~pub:*');
  const target = test.session(3);
  bob.run('CLIENT', 'TRACKING', 'OFF');
  assert.equal(bob.run('CLIENT', 'TRACKING', 'ON', 'BCAST', 'REDIRECT', target.session.id), 'OK');
  test.run('MSET', 'pub:a', 1, 'secret', 1);
  assert.deepEqual(messages(target), [invalid('pub:a')]);
});

test('the key limit holds however many keys one event reads', () => {
  const { reader, test } = made();
  test.engine.config.set([['tracking-table-max-keys', '2']], { isLocal: true, isLoading: false });
  reader.run('MGET', ...Array.from({ length: 1000 }, (_, i) => `k${i}`));
  test.engine.tracking.eventEnds();
  assert.deepEqual([test.engine.tracking.figures.keys, reader.received().length], [2, 998]);
});

test('each reader of a key is recorded and notified once', () => {
  const { reader, test } = made();
  const readers = [reader, test.session(3), test.session(3)];
  for (const each of readers) {
    each.run('CLIENT', 'TRACKING', 'ON');
    each.run('MGET', 'a', 'b', 'a');
  }
  assert.equal(test.engine.tracking.figures.items, 6);
  test.run('MSET', 'b', '1', 'a', '1');
  for (const each of readers) assert.deepEqual(each.received(), [invalid('b'), invalid('a')]);
  assert.equal(test.engine.tracking.usedBytes, 0);
});

test('a change is broadcast for each prefix of the key, and only while it has clients', () => {
  const { reader, test } = made('BCAST', 'PREFIX', 'ab', 'PREFIX', 'cd', 'PREFIX', 'long prefix');
  const [same, longer, all] = [['ax'], ['abc'], []].map((prefixes) => {
    const client = test.session(3);
    client.run('CLIENT', 'TRACKING', 'ON', 'BCAST', ...prefixes.flatMap((one) => ['PREFIX', one]));
    return client;
  });
  same.run('CLIENT', 'TRACKING', 'OFF');
  test.run('MSET', 'a', 1, 'ab', 1, 'abc', 1, 'ax', 1);
  test.engine.tracking.eventEnds();
  assert.deepEqual(
    [reader, same, longer, all].map((client) => client.received()),
    [[invalid('ab', 'abc')], [], [invalid('abc')], [invalid('a', 'ab', 'abc', 'ax')]],
  );
});

test('a write does not visit the prefixes that its key lacks', (t) => {
  const prefixes = Array.from({ length: 500 }, (_, i) => ['PREFIX', `p${i}:`]);
  const { reader, test } = made('BCAST', ...prefixes.flat());
  const mocks = [
    t.mock.method(String.prototype, 'startsWith'),
    t.mock.method(String.prototype, 'slice'),
  ];
  test.run('SET', 'p7:a', 1);
  test.engine.tracking.eventEnds();
  for (const { mock } of mocks) assert.ok(mock.callCount() < 20);
  assert.deepEqual(reader.received(), [invalid('p7:a')]);
});
