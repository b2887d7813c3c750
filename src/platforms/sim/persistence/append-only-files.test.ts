/** Tests a server whose AOF files are deleted or changed, while it runs or between runs. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { latin1Bytes } from '../../../common/base/bytes.ts';
import type { Platform } from '../../../common/platform/platform.ts';
import { requestOf } from '../../../server/testing.ts';
import { putFile, SimServer } from '../testing.ts';

const on = ['--appendonly', 'yes', '--appendfsync', 'always'];
const manifest = '/appendonlydir/appendonly.aof.manifest';
const base = '/appendonlydir/appendonly.aof.1.base.rdb';
const increment = '/appendonlydir/appendonly.aof.1.incr.aof';

function withBalance(): { readonly server: SimServer; readonly platform: Platform } {
  const server = new SimServer(1);
  server.start(on);
  const { platform } = server;
  assert(server.isReady() && platform !== undefined);
  assert.equal(server.ask('INCRBY', 'balance', '100'), 100);
  return { server, platform };
}

const changes: Readonly<Record<string, (platform: Platform) => unknown>> = {
  'the manifest is deleted': ({ disk }) => disk.unlinkNow(manifest),
  'the base is deleted': ({ disk }) => disk.unlinkNow(base),
  'the incremental file is deleted': ({ disk }) => disk.unlinkNow(increment),
  'the incremental file is replaced': (platform) => {
    platform.disk.unlinkNow(increment);
    putFile(platform, increment, latin1Bytes(requestOf('SET', 'a', '1')));
  },
};

for (const [name, change] of Object.entries(changes)) {
  test(`a server stops writing when ${name}, and its data can be rescued`, () => {
    const { platform, server } = withBalance();
    change(platform);
    server.advance(200);
    const files = platform.disk.readDirectoryNow('/appendonlydir');
    assert.match(JSON.stringify(server.ask('SET', 'b', '1')), /MISCONF .*appendonly\.aof/);
    assert.match(JSON.stringify(server.ask('SAVE')), /ERR/);
    server.ask('BGREWRITEAOF');
    server.advance(1000);
    assert.deepEqual(platform.disk.readDirectoryNow('/appendonlydir'), files);
    assert.deepEqual(platform.disk.readDirectoryNow('/'), ['.dump.rdb.state', 'appendonlydir']);
    for (const value of ['no', 'yes']) server.ask('CONFIG', 'SET', 'appendonly', value);
    server.advance(1000);
    assert.equal(server.ask('INCR', 'balance'), 101);
    server.machine.crash();
    server.start(on);
    assert(server.isReady());
    assert.equal(server.ask('INCR', 'balance'), 102);
  });
}

test('a missing manifest is rebuilt, and every write applies once', () => {
  const { platform, server } = withBalance();
  platform.disk.unlinkNow(manifest);
  for (const balance of [101, 102]) {
    server.machine.stop();
    server.start(on);
    assert(server.isReady());
    assert.equal(server.ask('INCR', 'balance'), balance);
  }
  assert(server.content(manifest).length > 0);
});

test('a missing manifest prevents start-up if the files allow several', () => {
  const { platform, server } = withBalance();
  const before = server.content(increment);
  platform.disk.unlinkNow(manifest);
  putFile(platform, increment.replace('1', '2'), before);
  server.machine.stop();
  server.start(on);
  assert(!server.isReady());
  assert.deepEqual(server.content(increment), before);
});

test('an emptied RDB base prevents start-up, and the log names it', () => {
  const { platform, server } = withBalance();
  platform.disk.unlinkNow(base);
  putFile(platform, base, new Uint8Array(0));
  server.machine.stop();
  server.start(on);
  assert(!server.isReady());
  assert.match(server.machine.lines.join(''), /appendonly\.aof\.1\.base\.rdb is empty/);
});

test('a kill during an fsync loses no acknowledged write', () => {
  for (const rewrites of [false, true]) {
    const server = new SimServer(2);
    server.start(['--appendonly', 'yes']);
    assert(server.isReady() && server.server !== undefined);
    const { aof } = server.server;
    server.ask('INCR', 'n');
    if (rewrites) server.ask('BGREWRITEAOF');
    else assert(server.world.runUntil(() => aof.log.writer.pendingSyncs > 0, 2_000_000));
    assert(aof.log.writer.pendingSyncs > 0);
    assert.equal(server.ask('INCR', 'n'), 2);
    server.machine.stop();
    server.start(['--appendonly', 'yes']);
    assert(server.isReady());
    assert.equal(server.ask('GET', 'n'), '2');
  }
});
