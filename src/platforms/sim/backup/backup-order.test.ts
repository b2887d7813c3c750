/** Backups that start at an awkward moment: on a replica that lags, or in a cluster that forms. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Failure } from '../../../common/platform/failure.ts';
import type { Platform } from '../../../common/platform/platform.ts';
import { OwnRequests } from '../../../server/own-requests.ts';
import type { Server } from '../../../server/server.ts';
import { backupFiles, lastSecond, spansOf } from '../../../server/services/backup/catalog.ts';
import { brokenChains, describeChain } from '../../../server/services/backup/gaps.ts';
import type { BackupFile } from '../../../server/services/backup/names.ts';
import { planFor } from '../../../server/services/backup/source.ts';
import { SimBucket } from '../bucket.ts';
import { digestOf, SimServer, startOnMachine } from '../testing.ts';

const common = [
  ...['--enable-debug-command', 'yes', '--enable-protected-configs', 'yes'],
  ...['--backup-s3-endpoint', 'http://127.0.0.1:1', '--backup-s3-access-key', 'k'],
  ...['--backup-s3-secret-key', 's', '--backup-changes-every', '1'],
];
const toBucket = ['--backup-to', 's3://bucket'];

function filesIn(bucket: SimBucket, directory: string): BackupFile[] {
  const keys = [...bucket.files.keys()].filter((key) => key.startsWith(`${directory}/`));
  return backupFiles(keys.map((key) => ({ name: key.split('/')[1], sizeBytes: 0 })));
}

function withWebOf(bucket: SimBucket): (platform: Platform) => Platform {
  return (platform) => ({ ...platform, web: bucket.web(platform.clock) });
}

function run(server: Server, ...words: (string | number)[]): void {
  server.event(() => new OwnRequests(server).run(...words));
}

for (const [problem, stallSeconds, skewMs] of [
  ['lags', 4, 0],
  ['lags by more than the tolerated clock skew', 20, 0],
  ['has a clock that is ahead', 0, 30_000],
] as const) {
  test(`a replica that ${problem} when its backup starts keeps all change files`, () => {
    const bucket = new SimBucket(1);
    const primary = new SimServer(1);
    const { world } = primary;
    const args = [...common, '--repl-diskless-sync-delay', '0'];
    primary.start([...args, ...toBucket, '--backup-name', 'primary'], withWebOf(bucket));
    assert(primary.isReady());
    const machine = world.addMachine('replica');
    machine.clockSkewMs = skewMs;
    const follows = ['--replicaof', primary.machine.address, '6379', ...toBucket];
    const replica = startOnMachine(primary, machine, [...args, ...follows], withWebOf(bucket));
    const write = (seconds: number): void => {
      for (let i = 0; i < seconds; i++) {
        primary.ask('INCR', 'count');
        primary.advance(1000);
      }
    };
    write(3);
    if (stallSeconds > 0) world.wire.cut(primary.machine, machine);
    write(stallSeconds);
    run(replica, 'CONFIG', 'SET', 'backup-name', 'replica');
    write(1);
    world.wire.healAll();
    write(10);
    // Old files are pruned after each snapshot.
    run(replica, 'BGBACKUP');
    write(3);
    primary.advance(3000);
    const files = filesIn(bucket, 'replica');
    assert.deepEqual(brokenChains(files).map(describeChain), []);
    const spans = spansOf(files);
    assert.equal(spans.length, 2);
    assert.equal(spans[0].untilMs, spans[1].untilMs, 'the first snapshot reaches the end too');
    assert(!(planFor(files, Math.floor(world.wallMs / 1000) - 12) instanceof Failure));
    const restored = new SimServer(1);
    restored.start([...args, '--restore-from', 's3://bucket/replica'], withWebOf(bucket));
    assert(restored.isReady(), restored.machine.lines.at(-1));
    assert.equal(digestOf(restored), digestOf(primary));
  });
}

for (const [load, syncDelay, idleMs] of [
  ['busy', 0, 0],
  ['idle', 5, 70_000],
] as const) {
  test(`a new cluster that is ${load} has one backup per shard, without gaps`, () => {
    const bucket = new SimBucket(1);
    const first = new SimServer(1 + syncDelay);
    const args = [...common, ...toBucket, '--cluster-enabled', 'yes'];
    args.push('--repl-diskless-sync-delay', String(syncDelay));
    first.start(args, withWebOf(bucket));
    assert(first.isReady());
    const replicas = ['one', 'two'].map((name) =>
      startOnMachine(first, first.world.addMachine(name), args, withWebOf(bucket)),
    );
    first.advance(3000);
    first.ask('CLUSTER', 'ADDSLOTSRANGE', 0, 16_383);
    for (const replica of replicas) run(replica, 'CLUSTER', 'MEET', first.machine.address, 6379);
    first.advance(3000);
    const id = String(first.ask('CLUSTER', 'MYID'));
    for (const replica of replicas) run(replica, 'CLUSTER', 'REPLICATE', id);
    first.advance(idleMs);
    for (let i = 0; i < 100; i++) {
      first.ask('SET', 'count', i);
      first.advance(330);
    }
    assert.equal(first.ask('GET', 'count'), '99');
    const directory = `shard-${String(first.ask('CLUSTER', 'MYSHARDID')).slice(0, 12)}`;
    const directories = new Set([...bucket.files.keys()].map((key) => key.split('/')[0]));
    assert.deepEqual([...directories], [directory]);
    const files = filesIn(bucket, directory);
    assert.deepEqual(brokenChains(files).map(describeChain), []);
    const [oldest] = spansOf(files);
    assert((lastSecond(oldest) ?? 0) > first.world.wallMs / 1000 - 5, 'every second is covered');
  });
}

test('a primary keeps its change log if a replica attaches during the first snapshot', () => {
  const bucket = new SimBucket(1);
  const primary = new SimServer(1);
  const args = [...common, ...toBucket, '--backup-name', 'orders'];
  args.push('--repl-diskless-sync-delay', '0');
  let held: (() => void)[] | undefined = [];
  primary.start(args, (platform) => {
    const web = bucket.web(platform.clock);
    const request: typeof web.request = (asked, done) => {
      if (held !== undefined && asked.url.includes('.rdb'))
        held.push(() => web.request(asked, done));
      else web.request(asked, done);
    };
    return { ...platform, web: { ...web, request } };
  });
  assert(primary.isReady());
  primary.advance(2000);
  assert.equal(held.length, 1);
  const follows = ['--replicaof', primary.machine.address, '6379'];
  const machine = primary.world.addMachine('replica');
  startOnMachine(primary, machine, [...args, ...follows], withWebOf(bucket));
  primary.advance(2000);
  for (const release of held) release();
  held = undefined;
  for (let i = 0; i < 30; i++) {
    primary.ask('INCR', 'count');
    primary.advance(1000);
  }
  const [oldest] = spansOf(filesIn(bucket, 'orders'));
  assert((lastSecond(oldest) ?? 0) > primary.world.wallMs / 1000 - 5, 'every second is covered');
});

test('a cluster node without slots or keys makes no backup, and reports no failure', () => {
  const bucket = new SimBucket(1);
  const node = new SimServer(1);
  node.start([...common, ...toBucket, '--cluster-enabled', 'yes', '--hz', '1'], withWebOf(bucket));
  assert(node.isReady());
  for (let i = 0; i < 2; i++) node.advance(500_000);
  assert.equal(bucket.files.size, 0);
  assert.match(String(node.ask('INFO', 'persistence')), /backup_health:pending\r/);
  node.ask('BGBACKUP');
  node.advance(10_000);
  assert.match(String(node.ask('INFO', 'persistence')), /backup_request_status:ok\r/);
});
