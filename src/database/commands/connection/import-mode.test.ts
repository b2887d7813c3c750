/** `import-mode` and CLIENT IMPORT-SOURCE, in which the source server controls expiry. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type TestEngine, testEngine } from '../../engine/testing.ts';
import { genericCommands } from '../generic/generic.ts';
import { hashCommands } from '../hash/hash.ts';
import { stringCommands } from '../string/string.ts';
import { transactionCommands } from '../transactions/transactions.ts';
import { connectionCommands } from './connection.ts';

function importing(): TestEngine {
  const families = [stringCommands, genericCommands, hashCommands, transactionCommands];
  const server = testEngine([...families, connectionCommands]);
  const settings = [['import-mode', 'yes']] as const;
  server.engine.config.set(settings, { isLocal: true, isLoading: false });
  return server;
}

test('in import mode only the import source sees expired keys', () => {
  const server = importing();
  const source = server.session();
  assert.equal(source.run('CLIENT', 'IMPORT-SOURCE', 'ON'), 'OK');
  assert.match(String(source.run('CLIENT', 'INFO')), / flags=I /);
  source.run('SET', 'k', 'v', 'PX', 10);
  source.run('HSET', 'h', 'f', 'v');
  source.run('HPEXPIRE', 'h', 10, 'FIELDS', 1, 'f');
  server.feed();
  server.nowMs += 1000;
  assert.equal(server.run('GET', 'k'), null);
  assert.equal(server.run('HGET', 'h', 'f'), null);
  assert.equal(source.run('GET', 'k'), 'v');
  assert.equal(source.run('HGET', 'h', 'f'), 'v');
  source.run('MULTI');
  source.run('APPEND', 'k', '!');
  assert.deepEqual(source.run('EXEC'), [2]);
  assert.equal(source.run('PEXPIREAT', 'k', 5), 1);
  assert.equal(source.run('GET', 'k'), 'v!');
  assert.deepEqual(
    server.feed().filter((command) => /^(DEL|UNLINK|HDEL)/.test(command)),
    [],
  );
  assert.equal(source.run('DEL', 'k'), 1);
  source.run('CLIENT', 'IMPORT-SOURCE', 'OFF');
  assert.equal(source.run('HGET', 'h', 'f'), null);
});

test('a write by another client does not see an expired key', () => {
  const server = importing();
  server.run('SET', 'k', '5', 'PX', 10);
  server.nowMs += 1000;
  assert.equal(server.run('INCR', 'k'), 1);
  assert.equal(server.run('TTL', 'k'), -1);
});

test('nothing is evicted in import mode', () => {
  const server = importing();
  const caller = { isLocal: true, isLoading: false };
  server.engine.config.set([['maxmemory-policy', 'allkeys-lru']], caller);
  server.run('SET', 'k', 'x'.repeat(1000));
  server.engine.config.set([['maxmemory', '1000']], caller);
  assert.equal(server.run('SET', 'other', 'v'), 'OK');
  assert.equal(server.run('EXISTS', 'k'), 1);
});

test('without import-mode no client is an import source', () => {
  const { run } = testEngine([connectionCommands]);
  assert.deepEqual(run('CLIENT', 'IMPORT-SOURCE', 'ON'), {
    error: 'ERR Server is not in import mode',
  });
  assert.equal(run('CLIENT', 'IMPORT-SOURCE', 'OFF'), 'OK');
});
