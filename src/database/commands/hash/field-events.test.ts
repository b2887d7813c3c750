import assert from 'node:assert/strict';
import { test } from 'node:test';
import { testEngine } from '../../engine/testing.ts';
import { pubsubCommands } from '../pubsub/pubsub.ts';
import { hashCommands } from './hash.ts';

function listening(flags: string, pattern = '*') {
  const server = testEngine([hashCommands, pubsubCommands]);
  const { config } = server.engine;
  config.set([['notify-keyspace-events', flags]], { isLocal: true, isLoading: false });
  const listener = server.session();
  listener.run('PSUBSCRIBE', pattern);
  /** Returns the channels and messages that were published since the last call. */
  const received = (): string[] =>
    listener.received().map((message) => (message as string[]).slice(2).join(' '));
  return { server, run: server.run, heard: received };
}

test('each letter has its channel, with the names of the fields', () => {
  const { heard: received, run } = listening('hSTIV');
  run('HSET', 'key', 'a', '1', 'b,c', '2', 'a', '3');
  assert.deepEqual(received(), [
    '__subkeyspace@0__:key hset|1:a,3:b,c',
    '__subkeyevent@0__:hset 3:key|1:a,3:b,c',
    '__subkeyspaceitem@0__:key\na hset',
    '__subkeyspaceitem@0__:key\nb,c hset',
    '__subkeyspaceevent@0__:hset|key 1:a,3:b,c',
  ]);
  run('HSET', 'two\nlines', 'a', '1');
  assert.equal(received().length, 3);
});

test('every command that changes fields reports which', () => {
  const { heard: received, run, server } = listening('AS');
  const output = (...words: string[]): string[] => {
    run(...words);
    return received().map((text) => text.slice('__subkeyspace@0__:h '.length));
  };
  assert.deepEqual(output('HSETNX', 'h', 'n', '1'), ['hset|1:n']);
  assert.deepEqual(output('HSETNX', 'h', 'n', '1'), []);
  assert.deepEqual(output('HINCRBY', 'h', 'n', '1'), ['hincrby|1:n']);
  assert.deepEqual(output('HINCRBYFLOAT', 'h', 'n', '1'), ['hincrbyfloat|1:n']);
  assert.deepEqual(output('HMSET', 'h', 'a', '1', 'b', '2', 'c', '3', 'd', '4'), [
    'hset|1:a,1:b,1:c,1:d',
  ]);
  assert.deepEqual(output('HDEL', 'h', 'x', 'a'), ['hdel|1:a']);
  assert.deepEqual(output('HEXPIRE', 'h', '9', 'FIELDS', '2', 'b', 'x'), ['hexpire|1:b']);
  assert.deepEqual(output('HPERSIST', 'h', 'FIELDS', '2', 'b', 'c'), ['hpersist|1:b']);
  assert.deepEqual(output('HGETEX', 'h', 'EX', '9', 'FIELDS', '1', 'b'), ['hexpire|1:b']);
  assert.deepEqual(output('HSETEX', 'h', 'EX', '9', 'FIELDS', '1', 'e', '1'), [
    'hset|1:e',
    'hexpire|1:e',
  ]);
  assert.deepEqual(output('HGETDEL', 'h', 'FIELDS', '2', 'c', 'x'), ['hdel|1:c']);
  assert.deepEqual(output('HEXPIRE', 'h', '0', 'FIELDS', '1', 'd'), ['hdel|1:d']);
  server.nowMs += 10_000;
  assert.deepEqual(output('HMGET', 'h', 'b', 'e', 'n'), ['hexpired|1:b,1:e']);
});

test('nothing is published without the hash class or a field flag', () => {
  for (const flags of ['STIV', 'g$STIV', 'KA']) {
    const { heard: received, run } = listening(flags, '__subkey*');
    run('HSET', 'h', 'a', '1');
    assert.deepEqual(received(), [], flags);
  }
});
