/** Backups of a cluster of Raft groups, and restores of them by the first shard of a new one. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Server } from '../../../server/server.ts';
import { secondText } from '../../../server/services/backup/source.ts';
import { SimBucket } from '../bucket.ts';
import { copyOf, stop } from '../raft/copies.ts';
import { Group, type GroupOptions } from '../raft/group.ts';
import { keyIn, ShardedCluster } from './cluster.ts';

const s3 = [
  ...['--backup-s3-endpoint', 'http://127.0.0.1:1', '--backup-s3-access-key', 'k'],
  ...['--backup-s3-secret-key', 's'],
];
const snapshotsOnly = [
  '--backup-to',
  's3://bucket',
  '--backup-name',
  'shop',
  '--backup-changes-every',
  '0',
];
const backingUp = [...snapshotsOnly, '--backup-changes-every', '1'];
const restoring = ['--restore-from', 's3://bucket/shop'];
const keys = Array.from({ length: 16 }, (_, i) => keyIn(1024 * i, 1024 * i + 1023));

function boot(group: Group, bucket: SimBucket): Group {
  for (const member of group.members) {
    member.equip = (platform) => ({ ...platform, web: bucket.web(platform.clock) });
    member.boot();
  }
  return group;
}

class BackedUp extends ShardedCluster {
  readonly bucket: SimBucket;
  /** The value that all keys have at the end of each second. */
  readonly values = new Map<number, string>();
  readonly #backsUp: boolean;
  #count = 0;

  constructor(args: readonly string[], bucket = new SimBucket(1)) {
    // Each cluster needs its own seed, or it would have the IDs of the one that it restores.
    super(1 + bucket.files.size, 0, { size: 1, starts: false, args: [...s3, ...args] });
    this.bucket = bucket;
    this.#backsUp = args.includes('--backup-to');
    bucket.keysOnPage = 1000;
  }

  start(options: GroupOptions = {}): Group {
    const group = boot(this.add(options), this.bucket);
    const [{ machine }] = group.members;
    group.settle();
    assert.ok(machine.isRunning, machine.lines.join('\n'));
    this.create(group);
    if (this.#backsUp)
      group.until('it has a backup', () => machine.lines.some((line) => /Backup done/.test(line)));
    return group;
  }

  get second(): number {
    return Math.floor(this.#nowMs / 1000);
  }

  get #nowMs(): number {
    return Math.floor((this.groups[0].leader.server as Server).platform.clock.nowMs());
  }

  get directories(): string[] {
    return [...new Set([...this.bucket.files.keys()].map((key) => key.split('/')[0]))].sort();
  }

  /** Increments every key once a second, so that a change that is replayed twice shows. */
  write(seconds: number): void {
    for (let i = 0; i < seconds; i++) {
      this.world.advance(1100 - (this.#nowMs % 1000));
      const { second } = this;
      this.#count++;
      for (const key of keys) assert.equal(this.ask('INCR', key), this.#count);
      if (this.second === second) this.values.set(second, String(this.#count));
    }
  }

  assertHas(value: string | undefined, what?: string): void {
    const found = this.groups.flatMap((group) => group.ask(group.leader, 'KEYS', 'key*') as []);
    assert.deepEqual(found.sort(), keys.toSorted(), what);
    assert.deepEqual([...new Set(keys.map((key) => this.ask('GET', key)))], [value], what);
  }

  restore(second?: number): BackedUp {
    const to = second === undefined ? [] : ['--restore-to', secondText(second)];
    const restored = new BackedUp([...restoring, ...to], this.bucket);
    restored.start();
    return restored;
  }

  /** Returns the log of a restore that must fail. */
  refusal(args: readonly string[] = restoring): string {
    const group = boot(
      new Group(1, { size: 1, starts: false, args: [...s3, ...args] }),
      this.bucket,
    );
    const [{ machine }] = group.members;
    group.until('the server exits', () => !machine.isRunning);
    return machine.lines.join('\n');
  }

  get log(): string {
    return this.groups[0].leader.machine.lines.join('\n');
  }
}

const asShard = ['--cluster-enabled', 'yes', ...restoring];

test('each second has every key once, while a shard is added and the first is removed', () => {
  const cluster = new BackedUp([...backingUp, '--cluster-move-rate', '200']);
  const first = cluster.start();
  cluster.write(2);
  cluster.values.clear();
  const second = cluster.start();
  let hidden = 0;
  const write = (): void => {
    cluster.write(1);
    cluster.world.advance(850);
    const sizes = cluster.groups.map(
      ({ leader }) => leader.server?.engine.keyspace.databases[0].size ?? 0,
    );
    if (sizes[0] + sizes[1] > keys.length) hidden++;
  };
  for (let i = 0; i < 4; i++) write();
  cluster.balance();
  assert.equal(cluster.ask('SHARD', 'REMOVE', cluster.idOf(first)), 'OK');
  for (let i = 0; i < 4; i++) write();
  cluster.balance();
  cluster.write(1);
  cluster.world.advance(3000);
  assert.ok(hidden > 0, 'some second ends in the middle of a move');
  assert.deepEqual(cluster.directories, ['shop', `shop-${cluster.idOf(second)}`]);
  assert.ok(cluster.values.size >= 7);
  for (const [at, value] of cluster.values) cluster.restore(at).assertHas(value, secondText(at));
});

test('a slot that two backups claim comes from the shard that took it', () => {
  const cluster = new BackedUp(backingUp);
  const source = cluster.start();
  cluster.write(2);
  cluster.ask('SHARD', 'PAUSE');
  const target = cluster.start();
  cluster.world.advance(2000);
  cluster.ask('SHARD', 'RESUME');
  const taker = cluster.shardOf(target);
  source.until('the target takes a batch', () => taker.routing.owns(16_383));
  source.isolate(source.leader, target.members);
  assert.equal(target.ask(target.leader, 'SET', keys[15], 'new'), 'OK');
  cluster.world.advance(3000);
  assert.ok(cluster.shardOf(source).routing.owns(16_383));
  const restored = cluster.restore();
  assert.deepEqual([restored.ask('GET', keys[15]), restored.ask('DBSIZE')], ['new', keys.length]);
});

test('three shards restore into two, with what they share, and the backup continues', () => {
  const args = [...backingUp, '--restore-from', 's3://bucket', '--restore-if-empty', 'yes'];
  const cluster = new BackedUp(args);
  cluster.start();
  const library = '#!lua name=lib\nredis.register_function("f", function() return 7 end)';
  const index = ['FT.CREATE', 'idx', 'PREFIX', 1, 'doc', 'SCHEMA', 'n', 'NUMERIC'];
  const shared = [
    ['FUNCTION', 'LOAD', library],
    index,
    ['ACL', 'SETUSER', 'ada', 'on', '>secret'],
    ['CONFIG', 'SET', 'maxmemory-policy', 'volatile-ttl'],
  ];
  for (const words of shared) assert.match(String(cluster.ask(...words)), /^(OK|lib)$/);
  for (const [n, key] of keys.entries()) {
    cluster.ask('HSET', `doc{${key}}`, 'n', n);
    cluster.ask('EXPIRE', `doc{${key}}`, 9999);
  }
  cluster.start();
  cluster.start();
  cluster.balance();
  cluster.write(2);
  cluster.world.advance(3000);
  // The definitions come from the shard with the latest backup.
  cluster.ask('SET', keyIn(0, 100, 'last'), '');
  cluster.world.advance(2000);

  const restored = new BackedUp(args, cluster.bucket);
  restored.world.advance(100_000);
  restored.start();
  restored.world.advance(1000);
  assert.equal(restored.ask('FCALL', 'f', 0), 7);
  assert.deepEqual(restored.ask('FT.SEARCH', 'idx', '@n:[0 99]', 'LIMIT', 0, 0), [keys.length]);
  assert.deepEqual(restored.ask('ACL', 'USERS'), ['ada', 'default']);
  assert.match(String(restored.ask('CONFIG', 'GET', 'maxmemory-policy')), /volatile-ttl/);
  for (const key of keys) assert.ok(Number(restored.ask('TTL', `doc{${key}}`)) > 9000);
  restored.start();
  restored.balance();
  assert.deepEqual(restored.slotCounts, [8192, 8192]);
  restored.assertHas('2');
  for (const key of keys) restored.ask('SET', key, 'later');
  restored.world.advance(3000);
  assert.equal(restored.directories.length, 4);
  restored.restore().assertHas('later');
  // The directories of the former cluster's other shards do not make the destination ambiguous.
  const again = new BackedUp([...s3, '--restore-from', 's3://bucket'], restored.bucket);
  again.world.advance(200_000);
  again.start();
  again.assertHas('later');
  const [[at, value]] = cluster.values;
  restored.restore(at).assertHas(value);
  assert.match(restored.refusal(), /it is the backup of a cluster/);
});

test('a cluster is not restored in place of another backup in its destination', () => {
  const cluster = new BackedUp(backingUp);
  cluster.start();
  cluster.write(1);
  cluster.world.advance(2000);
  const args = [...s3, '--backup-to', 's3://bucket', '--backup-name', 'other'];
  const other = boot(new Group(9, { size: 1, starts: false, args }), cluster.bucket);
  other.until('it has a backup', () => /Backup done/.test(other.members[0].machine.lines.join()));
  assert.match(cluster.refusal(['--restore-from', 's3://bucket']), /holds several backups/);
  cluster.restore().assertHas('1');
});

test('a source whose backup is ahead of its target is set back, but not far', () => {
  const cluster = new BackedUp(backingUp);
  cluster.start();
  cluster.write(2);
  cluster.ask('SHARD', 'PAUSE');
  const target = cluster.start();
  cluster.write(3);
  cluster.world.advance(2000);
  const directory = `shop-${cluster.idOf(target)}/`;
  const uploaded = new Set(cluster.bucket.files.keys());
  const loseUploads = (): void => {
    for (const key of cluster.bucket.files.keys()) {
      if (key.startsWith(directory) && !uploaded.has(key)) cluster.bucket.files.delete(key);
    }
  };
  cluster.ask('SHARD', 'RESUME');
  cluster.balance();
  cluster.write(3);
  loseUploads();
  const restored = cluster.restore();
  restored.assertHas('5');
  assert.match(restored.log, /shop is restored to .* instead of .*, because slots then moved/);
  cluster.world.advance(130_000);
  loseUploads();
  assert.match(cluster.refusal(asShard), /do not fit together: slots 8192-16383 .* whose data in/);
  uploaded.clear();
  loseUploads();
  assert.match(cluster.refusal(asShard), /do not fit together: .* which has no backup/);
});

test('without a change log, the shards take snapshots when the moves are over', () => {
  const cluster = new BackedUp(snapshotsOnly);
  cluster.start();
  cluster.write(3);
  cluster.start();
  cluster.balance();
  cluster.world.advance(3000);
  cluster.restore().assertHas('3');
  cluster.restore(cluster.second + 600).assertHas('3');
});

test('a shard that copies one batch after another still takes its snapshots', () => {
  const cluster = new BackedUp(snapshotsOnly);
  const source = cluster.start();
  const shardLeader = cluster.shardOf(source).leader;
  const server = source.leader.server!;
  cluster.write(1);
  source.ask(source.leader, 'CONFIG', 'SET', 'rdb-key-save-delay', 500_000);
  boot(cluster.add(), cluster.bucket);
  source.until('it copies', () => server.snapshots.running === 'slots');
  source.ask(source.leader, 'BGBACKUP');
  source.until('it takes a snapshot', () => server.snapshots.running === 'backup');
  assert.ok(Number(shardLeader?.shard.moveTotals.slots) <= 2048);
});

test('the backup of a group continues when it becomes a shard, and when its leader fails', () => {
  const cluster = new BackedUp(backingUp);
  const group = cluster.add({ size: 3 });
  const [shardArgs] = group.members.map(({ args }) => args);
  for (const member of group.members) member.args = shardArgs.slice(2);
  boot(group, cluster.bucket).settle();
  cluster.write(3);
  const before = cluster.second;
  cluster.world.advance(2000);
  for (const member of [...group.followers, group.leader]) {
    member.machine.crash();
    member.args = shardArgs;
    member.boot();
    group.settle();
  }
  group.until('it is a shard', () => cluster.shardOf(group).state !== undefined);
  cluster.write(2);
  const { leader } = group;
  cluster.start();
  cluster.balance();
  leader.machine.crash();
  group.settle();
  cluster.world.advance(20_000);
  leader.boot();
  group.settle();
  cluster.write(1);
  cluster.world.advance(3000);
  cluster.restore(before).assertHas('3');
  cluster.restore().assertHas('6');
  assert.deepEqual(group.alarms, []);
});

test('a group with keys that is given cluster-join by mistake keeps its backup', () => {
  const options = { size: 1, starts: false, args: [...s3, ...backingUp] };
  const bucket = new SimBucket(1);
  const group = boot(new Group(1, options), bucket);
  const [member] = group.members;
  assert.equal(group.ask(group.leader, 'SET', 'a', 1), 'OK');
  member.machine.crash();
  member.args = ['--cluster-enabled', 'yes', '--cluster-join', 'other:6379', ...member.args];
  boot(group, bucket).settle();
  const before = bucket.files.size;
  assert.equal(group.ask(group.leader, 'SET', 'a', 2), 'OK');
  group.until('the backup has grown', () => bucket.files.size > before);
  assert.match(String(group.ask(group.leader, 'SHARD', 'STATUS')), /not in a cluster/);
});

test("a copy that the cluster refuses adds nothing to the original's backup", () => {
  const cluster = new BackedUp(snapshotsOnly);
  const [first, second] = [cluster.start(), cluster.start()];
  cluster.balance();
  const copy = copyOf(second, 'x', [...s3, ...snapshotsOnly, '--cluster-enabled', 'yes']);
  second.isolate(copy.members[0]);
  boot(copy, cluster.bucket);
  copy.until('it is refused', () => copy.members[0].server?.shard?.state?.isSuperseded === true);
  stop(first, second);
  copy.advance(1000);
  const files = [...cluster.bucket.files.keys()];
  (copy.members[0].server as Server).backups.snapshotter.request = 'waiting';
  copy.advance(10_000);
  assert.deepEqual([...cluster.bucket.files.keys()], files);
});
