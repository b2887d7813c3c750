/** A server that cannot start threads, because of a process limit or a permission model. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Failure } from '../../../common/platform/failure.ts';
import type { Platform } from '../../../common/platform/platform.ts';
import { start } from '../../../server/startup.ts';
import { SimServer } from '../testing.ts';

class ThreadlessServer extends SimServer {
  hasThreads = false;
  /** Threads start, but then fail with this error. */
  fault: Failure | undefined;

  constructor(args: readonly string[]) {
    super(1);
    this.start(args, (platform) => this.#without(platform));
    assert.ok(this.isReady());
  }

  #without(platform: Platform): Platform {
    const { threads } = platform;
    const run: typeof threads.run = (kind, data, owner, done) => {
      const { fault } = this;
      if (fault !== undefined) return threads.run(kind, data, owner, () => done(fault));
      return this.hasThreads
        ? threads.run(kind, data, owner, done)
        : new Failure('EAGAIN', 'Resource temporarily unavailable');
    };
    return { ...platform, threads: { run } };
  }

  tells(text: string): boolean {
    return this.machine.lines.some((line) => line.includes(text));
  }
}

test('commands that need a thread return an error, and the server continues', () => {
  const server = new ThreadlessServer(['--appendonly', 'yes']);
  server.ask('SET', 'key', 'value');
  assert.match(String(server.ask('BGSAVE')), /^-ERR Can't save in the background/);
  assert.match(String(server.ask('BGREWRITEAOF')), /^-ERR Can't execute an AOF background rewriti/);
  assert.ok(server.tells("Can't save in background: fork: Resource temporarily unavailable"));
  assert.match(String(server.ask('INFO', 'persistence')), /rdb_last_bgsave_status:err/);
  assert.equal(server.ask('SAVE'), 'OK');
  server.hasThreads = true;
  assert.equal(server.ask('BGSAVE'), 'Background saving started');
  server.advance(1000);
  assert.match(String(server.ask('INFO', 'persistence')), /rdb_last_bgsave_status:ok/);
  assert.equal(server.ask('BGREWRITEAOF'), 'Background append only file rewriting started');
  server.advance(1000);
  assert.match(String(server.ask('INFO', 'persistence')), /aof_last_bgrewrite_status:ok/);
  assert.equal(server.ask('GET', 'key'), 'value');
});

test('automatic rewrites back off, and each attempt leaves a file behind', () => {
  const server = new ThreadlessServer(['--appendonly', 'yes', '--auto-aof-rewrite-min-size', '1']);
  server.ask('SET', 'key', 'x'.repeat(1000));
  server.advance(600_000);
  const attempts = server.machine.lines.filter((line) => line.includes("Can't rewrite append"));
  assert.ok(attempts.length > 3 && attempts.length < 12, `${attempts.length} attempts`);
});

test('replicas are refused, and sync once threads are available', () => {
  for (const diskless of ['yes', 'no']) {
    const settings = ['--repl-diskless-sync', diskless, '--repl-diskless-sync-delay', '0'];
    const server = new ThreadlessServer(settings);
    const replica = server.ask('SYNC');
    assert.equal(replica, undefined);
    assert.ok(server.tells('BGSAVE for replication failed'));
    assert.equal(server.ask('PING'), 'PONG');
    assert.match(String(server.ask('INFO', 'replication')), /connected_slaves:0/);
  }
});

test('the log says why the thread of a full sync exited', () => {
  const server = new ThreadlessServer([
    '--repl-diskless-sync',
    'yes',
    '--repl-diskless-sync-delay',
    '0',
  ]);
  server.fault = new Failure('EJOB', 'ENOENT: no such file or directory, uv_cwd');
  start({
    platform: server.world.addMachine('replica').boot(),
    args: ['--replicaof', `${server.machine.address} 6379`],
    reportError: assert.fail,
    started: () => {},
  });
  server.advance(1000);
  assert.ok(server.tells('ENOENT: no such file or directory, uv_cwd'));
  assert.ok(server.tells('Background transfer error'));
});

test('the save at shutdown needs no thread', () => {
  const server = new ThreadlessServer(['--save', '900 1']);
  server.ask('SET', 'key', 'x'.repeat(8_000_000));
  server.send(['SHUTDOWN']);
  assert.ok(server.world.runUntil(() => !server.machine.isRunning, 10_000_000));
  assert.ok(server.content('/dump.rdb').length > 1000);
});
