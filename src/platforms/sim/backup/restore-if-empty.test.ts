/** `restore-if-empty`: one command line for the first start, restarts and the loss of the disk. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { rewriteConfig } from '../../../database/engine/config/rewrite.ts';
import { SimBucket } from '../bucket.ts';
import { SimServer } from '../testing.ts';
import { recipe, Site } from './testing.ts';

const s3 = '--backup-s3-endpoint http://127.0.0.1:1 --backup-s3-access-key k';
const access = `${s3} --backup-s3-secret-key s --backup-changes-every 1 --restore-if-empty yes`;

function serviceOf(name: string, from = 's3://bucket'): string {
  return `--backup-to s3://bucket --backup-name ${name} --restore-from ${from}`;
}

function start(bucket: SimBucket, args: string, server = new SimServer(1)): SimServer {
  server.start(`${access} ${args}`.split(' '), (platform) => ({
    ...platform,
    web: bucket.web(platform.clock),
  }));
  return server;
}

function assertRefused(server: SimServer, why: RegExp): void {
  server.advance(120_000);
  assert(!server.isReady());
  assert.match(server.machine.lines.join('\n'), why);
}

for (const appendonly of ['yes', 'no']) {
  test(`a backup is restored only into an empty directory, with appendonly ${appendonly}`, () => {
    const bucket = new SimBucket(1);
    const args = `${serviceOf('one', 's3://bucket/one/')} --appendonly ${appendonly}`;
    const first = start(bucket, args);
    assert(first.isReady());
    first.ask('SET', 'a', 'backed up');
    first.advance(10_000);
    first.machine.crash();
    const second = start(bucket, args);
    assert(second.isReady());
    assert.equal(second.ask('GET', 'a'), 'backed up');
    bucket.isUnreachable = true;
    // Each simulated server has a clock of its own, which starts at the same time.
    second.advance(20_000);
    second.ask('SET', 'a', 'local');
    second.ask('SAVE');
    second.advance(3000);
    second.machine.crash();
    if (appendonly === 'no') {
      // Without persistence, the RDB file may be older than the backup.
      assertRefused(start(bucket, args, second), /Connection refused/);
      bucket.isUnreachable = false;
    }
    assert(start(bucket, args, second).isReady());
    assert.equal(second.ask('GET', 'a'), 'local');
  });
}

test('a server without persistence restores the newest backup at every start', () => {
  for (const every of [0, 1]) {
    const bucket = new SimBucket(1);
    const server = new SimServer(1);
    for (let run = 1; run <= 3; run++) {
      assert(
        start(bucket, `${serviceOf('one')} --backup-changes-every ${every}`, server).isReady(),
      );
      server.advance(5000);
      assert.equal(server.ask('INCR', 'runs'), run);
      if (every === 0) server.ask('BGBACKUP');
      server.advance(10_000);
      server.machine.stop();
    }
  }
});

test("another server's backup in the same destination is not restored", () => {
  const bucket = new SimBucket(1);
  const one = start(bucket, serviceOf('one'));
  assert(one.isReady());
  one.ask('SET', 'a', '1');
  one.advance(10_000);
  const two = start(bucket, serviceOf('two'));
  assert(two.isReady());
  assert.equal(two.ask('DBSIZE'), 0);
  const node = '--backup-to s3://bucket --restore-from s3://bucket --cluster-enabled yes';
  assertRefused(start(bucket, node), /must name one shard's directory/);
});

test('an empty server does not start unless it is sure that it has no backup', () => {
  const bucket = new SimBucket(1);
  assertRefused(start(bucket, '--backup-to s3://bucket'), /requires restore-from/);
  assertRefused(start(bucket, serviceOf('one', 's3://bucket/typo')), /No backup was found/);
  const unmounted = '--backup-to /mnt/b --backup-name one --restore-from /mnt/b/one';
  assertRefused(start(bucket, unmounted), /Can't restore the backup: \/mnt\/b: No such file/);
  bucket.isUnreachable = true;
  assertRefused(start(bucket, serviceOf('one')), /Can't restore the backup: Connection refused/);
});

test('CONFIG REWRITE keeps the directives', () => {
  const node = start(new SimBucket(1), serviceOf('one'));
  assert(node.isReady() && node.server !== undefined);
  const saved = rewriteConfig('', node.server.config, { providers: [], isForcingAll: false });
  assert.match(saved, /^restore-from "?s3:\/\/bucket"?$/m);
  assert.match(saved, /^restore-if-empty yes$/m);
});

/** Returns a cluster primary whose RDB file has one key, and whose backup has two. */
function shardOf(site: Site, args: string) {
  const node = site.start(`${args} --cluster-enabled yes --save 3600 1`);
  node.ask('CLUSTER', 'ADDSLOTSRANGE', 0, 16383);
  site.live(4);
  node.ask('SET', 'saved', 1);
  node.ask('SAVE');
  site.live(2);
  node.ask('SET', 'later', 1);
  site.live(4);
  return node;
}

for (const isNamed of [true, false]) {
  test(`a crashed cluster node restores its newer backup (backup-name: ${isNamed})`, () => {
    const site = new Site();
    const node = shardOf(
      site,
      isNamed ? recipe : '--backup-to s3://bucket --backup-changes-every 1',
    );
    const shard = `shard-${String(node.ask('CLUSTER', 'MYSHARDID')).slice(0, 12)}`;
    if (!isNamed) node.args += ` --restore-from s3://bucket/${shard} --restore-if-empty yes`;
    for (const keys of [2, 3]) {
      node.machine.stop();
      node.start();
      // The uploads resume when the former run has not answered.
      site.live(20);
      assert.equal(node.ask('DBSIZE'), keys, node.refusal);
      node.ask('SET', `after-${keys}`, 1);
      site.live(4);
    }
  });
}

test('a replica with later writes replaces a cluster node that has restored its backup', () => {
  const site = new Site();
  const old = shardOf(site, recipe);
  const replica = site.start('--cluster-enabled yes');
  replica.ask('CLUSTER', 'MEET', old.machine.address, 6379);
  // A third node with a slot votes in the failover.
  const voter = site.start('--cluster-enabled yes');
  voter.ask('CLUSTER', 'MEET', old.machine.address, 6379);
  site.live(3);
  for (const node of [voter, old])
    node.ask('CLUSTER', 'SETSLOT', 0, 'NODE', String(voter.ask('CLUSTER', 'MYID')));
  replica.ask('CLUSTER', 'REPLICATE', String(old.ask('CLUSTER', 'MYID')));
  site.live(4);
  site.bucket.isUnreachable = true;
  old.ask('SET', 'last', 1);
  site.live(1);
  old.machine.stop();
  site.bucket.isUnreachable = false;
  old.start();
  site.live(15);
  assert.deepEqual([old.ask('DBSIZE'), replica.ask('DBSIZE')], [3, 3]);
});

test('a crashed server without an AOF names a way to start while the bucket is unreachable', () => {
  const site = new Site();
  const server = site.start(`${recipe} --save 3600 1`);
  server.ask('SET', 'saved', 1);
  server.ask('SAVE');
  site.live(2);
  server.machine.stop();
  site.bucket.isUnreachable = true;
  assert.match(server.start().refusal, /may be newer than the RDB file.*run touch/);
  server.machine.disk.setModified('/dump.rdb', site.world.wallMs);
  assert.equal(server.start().ask('DBSIZE'), 1);
});

test('a copy of the directory without times still yields to the backup, until touch', () => {
  const site = new Site();
  const original = site.start(`${recipe} --save 3600 1`);
  original.ask('SET', 'saved', 1);
  original.ask('SAVE');
  site.live(2);
  original.ask('SET', 'later', 1);
  site.live(4);
  original.machine.stop();
  site.live(1);
  const copy = site.start(original.args, original);
  assert.equal(copy.ask('DBSIZE'), 2);
  copy.ask('SET', 'last', 1);
  site.live(4);
  copy.machine.stop();
  copy.machine.disk.setModified('/dump.rdb', site.world.wallMs);
  assert.equal(copy.start().ask('DBSIZE'), 2);
});

for (const choice of ['file', 'backup']) {
  test(`if a copy may hide the restore of the RDB file, the operator chooses (${choice})`, () => {
    const site = new Site();
    const original = site.start(`${recipe} --save 3600 1 --appendonly yes`);
    original.ask('SET', 'saved', 1);
    original.ask('SAVE');
    site.live(2);
    original.ask('SET', 'later', 1);
    site.live(4);
    original.machine.stop();
    site.live(1);
    const copy = site.add(original.args).start((platform) => {
      original.copyTo(platform);
      platform.disk.renameNow('/appendonlydir', '/away');
    });
    assert.deepEqual([copy.isUp, copy.start().isUp], [false, false]);
    assert.match(copy.refusal, /dump\.rdb may have been restored.*touch.*move the file away/);
    const { disk } = copy.machine;
    if (choice === 'file') disk.setModified('/dump.rdb', site.world.wallMs);
    else disk.unlink('/dump.rdb');
    assert.equal(copy.start().ask('DBSIZE'), choice === 'file' ? 1 : 2);
  });
}
