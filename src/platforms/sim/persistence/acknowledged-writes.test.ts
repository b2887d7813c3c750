/** A write is acknowledged only once it is in an AOF that a restart would load. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { failure } from '../../../common/platform/failure.ts';
import { OwnRequests } from '../../../server/own-requests.ts';
import type { SimHost } from '../host.ts';
import { FaultyDisk } from '../platform/faulty-disk.ts';
import { SimServer, startOnMachine } from '../testing.ts';

const on = ['--appendonly', 'yes'];
const slowRewrite = ['--rdb-key-save-delay', '5000000'];

function started(args: readonly string[], server = new SimServer(1)): SimServer {
  server.machine.stop();
  server.start(args);
  assert(server.isReady());
  return server;
}

function exitCodeOf({ platform }: SimServer): number | undefined {
  return (platform?.host as SimHost | undefined)?.exitCode;
}

/** Gives the server a full sync of one key, and promotes it before its AOF is complete. */
function syncAndPromote(server: SimServer): void {
  const machine = server.world.addMachine('primary');
  const primary = startOnMachine(server, machine, ['--repl-diskless-sync-delay', '0']);
  primary.event(() => new OwnRequests(primary).run('SET', 'synced', '1'));
  server.ask('REPLICAOF', machine.address, 6379);
  assert(server.world.runUntil(() => server.server?.replication.link?.state === 'connected', 9e6));
  assert.notEqual(server.server?.aof.log.state, 'on');
  assert.equal(server.ask('REPLICAOF', 'NO', 'ONE'), 'OK');
}

for (const policy of ['always', 'everysec']) {
  for (const load of ['disabled', 'swapdb']) {
    test(`a replica that is promoted just after a sync loses no write (${policy}, ${load})`, () => {
      const args = [...on, '--appendfsync', policy, '--repl-diskless-load', load];
      const server = started([...args, ...slowRewrite]);
      syncAndPromote(server);
      const answers = [['GET', 'synced'], ['PING'], ['PUBLISH', 'c', 'm']].map((it) =>
        server.ask(...it),
      );
      assert.deepEqual(answers, ['1', 'PONG', 0]);
      assert.match(String(server.ask('INFO', 'clients')), /paused_reason:waiting_for_aof/);
      assert.equal(server.ask('SET', 'later', 2), 'OK');
      assert.deepEqual(started(args, server).ask('MGET', 'synced', 'later'), ['1', '2']);
    });
  }
}

test('a primary refuses writes while it cannot create its AOF, and retries within seconds', () => {
  const server = new SimServer(1);
  let isBroken = true;
  server.start(on, (platform) => ({
    ...platform,
    disk: new FaultyDisk(platform.disk, (call, path) => {
      const fails = isBroken && call === 'rename' && /rewriteaof|2\.base/.test(path);
      return fails ? { failure: failure('EIO'), doneBytes: 0 } : undefined;
    }),
  }));
  assert(server.isReady());
  syncAndPromote(server);
  assert.match(String(server.ask('SET', 'later', 1)), /^-MISCONF .* first rewrite has failed/);
  server.advance(10_000);
  isBroken = false;
  server.advance(6000);
  assert.equal(server.ask('SET', 'later', 2), 'OK');
  assert.deepEqual(started(on, server).ask('MGET', 'synced', 'later'), ['1', '2']);
});

for (const policy of ['always', 'everysec']) {
  test(`after CONFIG SET appendonly yes, writes wait only with always (${policy})`, () => {
    const server = started(['--appendfsync', policy, ...slowRewrite]);
    server.ask('SET', 'a', 1);
    server.ask('CONFIG', 'SET', 'appendonly', 'yes');
    assert.equal(server.ask('SET', 'b', 2), 'OK');
    assert.equal(server.server?.aof.log.state, policy === 'always' ? 'on' : 'starting');
  });
}

for (const policy of ['everysec', 'no']) {
  test(`a full disk acknowledges no write that it lacks, and fails the exit (${policy})`, () => {
    const args = [...on, '--appendfsync', policy];
    const server = started(args);
    const { disk } = server.machine;
    disk.quotaBytes = disk.usedBytes + 1000;
    let acknowledged = 0;
    for (let i = 0; i < 10; i++) {
      const replies = server.sendAside(...Array.from({ length: 12 }, () => ['INCR', 'n']))();
      assert(replies !== 'lost');
      acknowledged += replies.filter((answer) => typeof answer === 'number').length;
    }
    assert(acknowledged > 0 && Number(server.ask('GET', 'n')) > acknowledged);
    server.ask('SHUTDOWN');
    assert.equal(exitCodeOf(server), 1);
    disk.quotaBytes = Number.POSITIVE_INFINITY;
    assert.equal(started(args, server).ask('GET', 'n'), `${acknowledged}`);
    server.ask('SHUTDOWN');
    assert.equal(exitCodeOf(server), 0);
  });
}
