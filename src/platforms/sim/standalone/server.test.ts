/**
 * The whole server in virtual time.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { latin1, latin1Bytes } from '../../../common/base/bytes.ts';
import { failure } from '../../../common/platform/failure.ts';
import { PipelinedClient } from '../pipelined-client.ts';
import { type FaultOf, FaultyDisk } from '../platform/faulty-disk.ts';
import { startServer } from '../server.ts';
import { type SimulationEnd, simulate } from '../simulation.ts';
import { putFile, SimServer } from '../testing.ts';

function run(seed: number): SimulationEnd {
  return simulate({ seed, clients: 5, requestsEach: 100, startServer });
}

test('a server and its clients end with the same hash when a seed is run twice', () => {
  for (const seed of [1, 2, 3]) assert.deepEqual(run(seed), run(seed));
});

test('every client gets exactly its replies, whatever the seed', () => {
  for (let seed = 10; seed < 20; seed++) {
    const { answered, violations } = run(seed);
    assert.deepEqual([answered, violations], [500, []]);
  }
});

test('a member duplicated in a payload appears once in unions and differences', () => {
  const server = new SimServer(1);
  server.start(['--sanitize-dump-payload', 'no', '--enable-debug-command', 'yes']);
  assert(server.isReady());
  server.ask('DEBUG', 'SET-SKIP-CHECKSUM-VALIDATION', 1);
  const listpack = '\x10\x00\x00\x00\x03\x00\x81a\x02\x81b\x02\x81a\x02\xff';
  const payload = latin1Bytes(`\x14\x10${listpack}\x0b\x00${'\x00'.repeat(8)}`);
  assert.equal(server.ask('RESTORE', 'set', 0, payload), 'OK');
  assert.deepEqual(server.ask('SMEMBERS', 'set'), ['a', 'b', 'a']);
  assert.deepEqual(server.ask('SDIFF', 'set'), ['a', 'b']);
  assert.deepEqual(server.ask('SUNION', 'set'), ['a', 'b']);
});

test('the save at shutdown opens its file before any thread starts', () => {
  const server = new SimServer(1);
  server.start(['--save', '900 1', '--rdb-key-save-delay', '1000']);
  assert(server.isReady());
  server.ask('SET', 'key', 'value');
  server.send(['SHUTDOWN']);
  const { disk, lines } = server.machine;
  const isSaving = (): boolean => lines.some((line) => line.includes('Saving the final RDB'));
  assert(server.world.runUntil(isSaving, 1_000_000));
  assert.equal(disk.kindOf(`/temp-${server.platform?.host.pid}.rdb`), 'file');
  server.world.runUntil(() => !server.machine.isRunning, 1_000_000);
  assert.equal(disk.kindOf('/dump.rdb'), 'file');
  assert.equal(disk.kindOf(`/temp-${server.platform?.host.pid}.rdb`), undefined);
});

test('an ACL file may begin with a byte order mark', () => {
  const server = new SimServer(1);
  const text = latin1Bytes('\xef\xbb\xbfuser ann on nopass +ping\r\n');
  server.start(['--aclfile', '/users.acl'], (platform) => putFile(platform, '/users.acl', text));
  assert(server.isReady());
  assert.equal(server.ask('ACL', 'LOAD'), 'OK');
  assert.deepEqual(server.ask('ACL', 'USERS'), ['ann', 'default']);
});

test('an ACL file may have comments, as in Redis 8.8', () => {
  const server = new SimServer(1);
  const text = latin1Bytes('# Users\r\n  #user bob on\r\nuser ann on nopass +ping\r\n');
  server.start(['--aclfile', '/users.acl'], (platform) => putFile(platform, '/users.acl', text));
  assert(server.isReady());
  assert.deepEqual(server.ask('ACL', 'USERS'), ['ann', 'default']);
});

/** Starts a server that is writing its first AOF and will take several seconds to finish. */
function writingInitialAof(): SimServer {
  const server = new SimServer(1);
  server.start(['--rdb-key-save-delay', '1000000']);
  assert(server.isReady());
  server.ask('MSET', 'a', 1, 'b', 2, 'c', 3);
  assert.equal(server.ask('CONFIG', 'SET', 'appendonly', 'yes'), 'OK');
  assert.match(String(server.ask('INFO', 'persistence')), /aof_rewrite_in_progress:1/);
  return server;
}

test('SHUTDOWN ABORT cancels a SIGTERM that waits for the initial AOF', () => {
  const server = writingInitialAof();
  server.machine.signal('SIGTERM');
  server.advance(500);
  assert.equal(server.ask('SHUTDOWN', 'ABORT'), 'OK');
  server.advance(10_000);
  assert.match(String(server.ask('INFO', 'persistence')), /aof_rewrite_in_progress:0/);
});

test('SIGTERM during the initial AOF rewrite takes effect when the AOF is complete', () => {
  const server = writingInitialAof();
  server.machine.signal('SIGTERM');
  server.advance(500);
  assert(server.machine.lines.some((line) => line.includes("Writing initial AOF, can't exit.")));
  assert.equal(server.ask('SHUTDOWN'), '-ERR Errors trying to SHUTDOWN. Check logs.');
  server.advance(10_000);
  assert.equal(server.machine.isRunning, false);
  server.start(['--appendonly', 'yes']);
  assert(server.isReady());
  assert.deepEqual(server.ask('MGET', 'a', 'b', 'c'), ['1', '2', '3']);
});

test('SHUTDOWN during the initial AOF rewrite needs FORCE', () => {
  const server = writingInitialAof();
  assert.equal(server.ask('SHUTDOWN', 'NOSAVE'), '-ERR Errors trying to SHUTDOWN. Check logs.');
  assert.equal(server.ask('SHUTDOWN', 'FORCE'), undefined);
  server.advance(10_000);
  assert.equal(server.machine.isRunning, false);
});

test('the number of clients is limited by the open file limit', () => {
  const server = new SimServer(1);
  server.start([], (platform) => {
    platform.host.openFilesMax = () => 49;
    return platform;
  });
  assert(server.isReady());
  assert.deepEqual(server.ask('CONFIG', 'GET', 'maxclients'), ['maxclients', '1']);
  const second = new PipelinedClient();
  const { network } = server.world.addMachine('second').boot();
  network.connect({ host: server.machine.address, port: 6379 }, second, () => {});
  server.world.runUntil(() => second.isLost, 1_000_000);
  assert.deepEqual(second.replies, ['-ERR max number of clients reached']);
  assert.equal(server.ask('PING'), 'PONG');
});

test('the server accepts connections once its process ID is in the log', () => {
  const server = new SimServer(1);
  const seen: boolean[] = [];
  const isNamed = (): boolean => server.machine.lines.some((line) => line.includes(' PID: '));
  server.start(['--always-show-logo', 'yes'], (platform) => ({
    ...platform,
    network: {
      ...platform.network,
      listen: (at, accepted, done) =>
        platform.network.listen(at, accepted, (result) => {
          seen.push(isNamed());
          done(result);
        }),
    },
  }));
  assert(server.isReady());
  assert.deepEqual([seen, isNamed()], [[false], true]);
});

test('the logo shows the mode of the server', () => {
  for (const [isCluster, mode] of [
    ['no', 'standalone'],
    ['yes', 'cluster'],
  ]) {
    const server = new SimServer(1);
    server.start(['--always-show-logo', 'yes', '--cluster-enabled', isCluster]);
    assert(server.isReady());
    assert.match(server.machine.lines.join('\n'), new RegExp(`Running in ${mode} mode`));
  }
});

test('save points and fsyncs keep their schedule when the wall clock is set back', () => {
  const server = new SimServer(21);
  server.start(['--save', '5 1', '--appendonly', 'yes']);
  assert(server.isReady());
  server.machine.clockSkewMs = -3_600_000;
  assert.equal(server.ask('SET', 'a', '1'), 'OK');
  server.advance(7000);
  assert(server.machine.lines.some((line) => line.includes('1 changes in 5 seconds. Saving')));
  server.machine.crash();
  server.start(['--appendonly', 'yes']);
  assert(server.isReady());
  assert.equal(server.ask('GET', 'a'), '1');
});

test('SORT ALPHA follows locale-collate, except with STORE', () => {
  const server = new SimServer(1);
  server.start(['--locale-collate', 'en_US.UTF-8']);
  assert(server.isReady());
  server.ask('RPUSH', 'l', 'b', 'C', 'a', 'B');
  assert.deepEqual(server.ask('SORT', 'l', 'ALPHA'), ['a', 'B', 'b', 'C']);
  server.ask('SORT', 'l', 'ALPHA', 'STORE', 'd');
  assert.deepEqual(server.ask('LRANGE', 'd', 0, -1), ['B', 'C', 'a', 'b']);
  assert.equal(
    server.ask('CONFIG', 'SET', 'locale-collate', 'nowhere'),
    "-ERR CONFIG SET failed (possibly related to argument 'locale-collate') - Invalid locale name",
  );
  assert.equal(server.ask('CONFIG', 'SET', 'locale-collate', 'C'), 'OK');
  assert.deepEqual(server.ask('SORT', 'l', 'ALPHA'), ['B', 'C', 'a', 'b']);
  const wrong = new SimServer(1);
  wrong.start(['--locale-collate', 'nowhere']);
  assert.equal(wrong.isReady(), false);
  assert(wrong.machine.lines.some((line) => line.includes('Failed to configure LOCALE')));
});

test('CONFIG REWRITE keeps a file that it cannot read', () => {
  const server = new SimServer(1);
  const text = 'rename-command FLUSHALL ""\nport 6379\n';
  let isBroken = false;
  server.start([], (platform) => {
    putFile(platform, '/a.conf', latin1Bytes(`\xef\xbb\xbf${text}`));
    const faultOf: FaultOf = (call) =>
      isBroken && call === 'read' ? { failure: failure('EACCES'), doneBytes: 0 } : undefined;
    return { ...platform, disk: new FaultyDisk(platform.disk, faultOf) };
  });
  assert(server.isReady() && server.server !== undefined);
  server.server.configFile = '/a.conf';
  isBroken = true;
  assert.equal(server.ask('CONFIG', 'REWRITE'), '-ERR Rewriting config file: Permission denied');
  isBroken = false;
  assert.equal(server.ask('CONFIG', 'REWRITE'), 'OK');
  const left = server.content('/a.conf');
  assert(latin1(left, 0, left.length).startsWith(text));
});

test('jobs with a per-key delay continue when the delay is set to 0', () => {
  for (const request of ['BGSAVE', 'BGREWRITEAOF']) {
    const server = new SimServer(1);
    server.start([]);
    assert(server.isReady());
    for (const key of ['a', 'b', 'c']) server.ask('SET', key, 'value');
    server.ask('CONFIG', 'SET', 'rdb-key-save-delay', 100_000_000);
    server.ask(request);
    const isRunning = (): boolean =>
      /(bgsave|rewrite)_in_progress:1/.test(String(server.ask('INFO', 'persistence')));
    server.advance(50_000);
    assert(isRunning());
    server.ask('CONFIG', 'SET', 'rdb-key-save-delay', 0);
    server.advance(200);
    assert(!isRunning());
  }
});

test('memory is returned to the system soon after a flush, and INFO shows it', () => {
  const server = new SimServer(1);
  server.start(['--enable-debug-command', 'yes']);
  assert(server.isReady());
  const figure = (name: string): number => {
    const info = String(server.ask('INFO', 'memory'));
    return Number(new RegExp(`^${name}:(\\d+)`, 'm').exec(info)?.[1]);
  };
  const releases = (): number => server.machine.releases;
  server.ask('DEBUG', 'POPULATE', 100_000, 'key', 64);
  server.advance(10_000);
  const filled = figure('allocator_resident');
  assert(filled >= figure('used_memory'));
  const before = releases();
  server.ask('FLUSHALL');
  assert(figure('allocator_resident') >= filled);
  server.advance(10_000);
  assert(figure('allocator_resident') < filled / 5);
  assert(releases() > before);
  server.ask('DEBUG', 'POPULATE', 100_000, 'key', 64);
  server.ask('FLUSHALL');
  const beforePurge = releases();
  server.ask('MEMORY', 'PURGE');
  assert(figure('allocator_resident') < filled / 5);
  assert.equal(releases(), beforePurge + 1);
});

test('an idle server returns memory twice, and then stops', () => {
  const server = new SimServer(1);
  server.start([]);
  assert(server.isReady());
  const { machine } = server;
  server.advance(20_000);
  assert.equal(machine.releases, 2);
  server.advance(20_000);
  assert.equal(machine.releases, 2);
  for (let i = 0; i < 1000; i++) server.ask('PING');
  server.advance(5000);
  assert.equal(machine.releases, 2);
  server.advance(20_000);
  assert.equal(machine.releases, 4);
});

test('the buffer of a long request is released soon afterwards', () => {
  const server = new SimServer(1);
  server.start([]);
  assert(server.isReady());
  server.advance(20_000);
  const before = server.machine.releases;
  server.ask('SET', 'key', 'x'.repeat(8 * 1024 * 1024));
  server.advance(3000);
  assert.equal(server.machine.releases, before + 1);
  assert.equal(server.ask('STRLEN', 'key'), 8 * 1024 * 1024);
});

test('the few pages that a snapshot copied are released only when the server is idle', () => {
  const server = new SimServer(1);
  server.start(['--enable-debug-command', 'yes']);
  assert(server.isReady());
  server.ask('DEBUG', 'POPULATE', 50_000, 'key', 64);
  server.advance(20_000);
  for (let i = 0; i < 1000; i++) server.ask('PING');
  const before = server.machine.releases;
  server.ask('BGSAVE');
  server.ask('SET', 'key:1', 'other');
  for (let second = 0; second < 12; second++) {
    for (let i = 0; i < 200; i++) server.ask('PING');
    server.advance(1000);
  }
  assert.match(String(server.ask('INFO', 'persistence')), /rdb_last_cow_size:[1-9]/);
  assert.equal(server.machine.releases, before);
  server.advance(12_000);
  assert(server.machine.releases > before);
});
