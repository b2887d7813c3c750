/** A primary and replicas that share one backup destination. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { repetitions } from '../../../common/base/extent.conformance.ts';
import { Prng } from '../../../common/base/prng.ts';
import type { Platform } from '../../../common/platform/platform.ts';
import { Digester } from '../../../database/engine/digest.ts';
import { OwnRequests } from '../../../server/own-requests.ts';
import { backupFiles, lastSecond, spansOf } from '../../../server/services/backup/catalog.ts';
import { secondText } from '../../../server/services/backup/source.ts';
import { noStream } from '../../../server/services/backup/target.ts';
import { SimBucket } from '../bucket.ts';
import type { Machine } from '../machine.ts';
import { digestOf, SimServer, startOnMachine } from '../testing.ts';

const common = [
  ...['--enable-debug-command', 'yes', '--repl-diskless-sync-delay', '0'],
  ...['--backup-s3-endpoint', 'http://127.0.0.1:1', '--backup-s3-access-key', 'k'],
  ...['--backup-s3-secret-key', 's'],
];
const args = [
  ...common,
  ...['--backup-to', 's3://bucket', '--backup-name', 'orders', '--backup-changes-every', '2'],
];

/**
 * Returns the backup streams that got a new file in the last few seconds. A stream is one server's
 * sequence of change files.
 */
function liveStreams(bucket: SimBucket, nowMs: number): string[] {
  const names = [...bucket.files.keys()].map((key) => key.slice('orders/'.length));
  const files = backupFiles(names.map((name) => ({ name, sizeBytes: 0 })));
  const live = files.filter(({ atMs, stream }) => atMs > nowMs - 65_000 && stream !== noStream);
  return [...new Set(live.map(({ stream }) => stream))];
}

test("one replica takes the group's backups, and another continues when it dies", () => {
  for (let seed = 1; seed <= repetitions(2); seed++) {
    const bucket = new SimBucket(seed);
    const primary = new SimServer(seed);
    const { world } = primary;
    const nowMs = (): number => primary.platform?.clock.nowMs() ?? 0;
    const withWeb = (platform: NonNullable<typeof primary.platform>) => ({
      ...platform,
      web: bucket.web(platform.clock),
    });
    primary.start([...common, '--port', '6379'], withWeb);
    assert(primary.isReady());
    primary.ask('SET', 'a', '0');
    const machines = ['one', 'two'].map((name) => world.addMachine(name));
    for (const [i, machine] of machines.entries()) {
      const follows = ['--replicaof', primary.machine.address, '6379', '--port', `${7000 + i}`];
      startOnMachine(primary, machine, [...args, ...follows], withWeb);
    }
    primary.advance(3000);
    primary.ask('CONFIG', 'SET', 'backup-to', 's3://bucket', 'backup-changes-every', '2');
    const write = (seconds: number): void => {
      for (let i = 0; i < seconds; i++) {
        primary.ask('INCR', 'a');
        primary.advance(1000);
      }
    };
    write(400);
    const [stream, ...others] = liveStreams(bucket, nowMs());
    assert.deepEqual(others, [], `seed ${seed}: one of them sends changes`);
    const hasLogged = ({ lines }: Machine, text: string): boolean =>
      lines.some((line) => line.includes(text));
    assert(!hasLogged(primary.machine, 'Backup done'), 'the primary has no work with it');
    const senders = machines.filter(
      (one) => hasLogged(one, 'Backup done') && !hasLogged(one, 'Another server uploads'),
    );
    assert.equal(senders.length, 1);
    senders[0].crash();
    write(400);
    const after = liveStreams(bucket, nowMs());
    assert.equal(after.length, 1, `seed ${seed}: ${after}`);
    primary.advance(5000);
    const digest = digestOf(primary);
    const restored = new SimServer(seed);
    restored.start([...common, '--restore-from', 's3://bucket/orders'], withWeb);
    assert(restored.isReady(), restored.machine.lines.at(-1));
    assert.equal(digestOf(restored), digest, `seed ${seed}, after ${stream}`);
  }
});

test('the backup has no gap after a failover', () => {
  for (let seed = 1; seed <= repetitions(3); seed++) {
    const bucket = new SimBucket(seed);
    const random = new Prng(seed);
    const primary = new SimServer(seed);
    const withWeb = (platform: Platform): Platform => ({
      ...platform,
      web: bucket.web(platform.clock),
    });
    primary.start([...common, '--port', '6379'], withWeb);
    assert(primary.isReady());
    const machine = primary.world.addMachine('replica');
    const follows = ['--replicaof', primary.machine.address, '6379'];
    const replica = startOnMachine(primary, machine, [...args, ...follows], withWeb);
    const requests = new OwnRequests(replica);
    /** Digest of the data set at the end of each second. */
    const digests = new Map<number, string>();
    const live = (seconds: number, write: (value: string) => void): void => {
      for (let i = 0; i < seconds; i++) {
        write(String(random.below(1000)));
        // Changes reach the replica within the same second.
        primary.advance(1000 - (Math.floor(replica.platform.clock.nowMs()) % 1000) - 100);
        const second = Math.floor(replica.platform.clock.nowMs() / 1000);
        digests.set(second, new Digester(replica.engine.keyspace).dataSet());
        primary.advance(150);
      }
    };
    live(40, (value) => primary.ask('SET', `key:${random.below(9)}`, value));
    primary.machine.crash();
    primary.advance(random.below(3000));
    replica.event(() => requests.run('REPLICAOF', 'NO', 'ONE'));
    live(40, (value) => replica.event(() => requests.run('SET', `key:${random.below(9)}`, value)));
    machine.crash();
    const names = [...bucket.files.keys()].map((key) => key.slice('orders/'.length));
    const spans = spansOf(backupFiles(names.map((name) => ({ name, sizeBytes: 0 }))));
    const promised = [...digests.keys()].filter((second) =>
      spans.some(
        (span) => span.snapshot.atMs <= second * 1000 && second <= (lastSecond(span) ?? 0),
      ),
    );
    assert(promised.length > 60, `seed ${seed}: ${promised.length} of ${digests.size} seconds`);
    for (let i = 0; i < 6; i++) {
      const second = promised[random.below(promised.length)];
      const restored = new SimServer(seed);
      const from = ['--restore-from', 's3://bucket/orders', '--restore-to', secondText(second)];
      restored.start([...common, ...from], withWeb);
      assert(restored.isReady(), restored.machine.lines.at(-1));
      assert.equal(digestOf(restored), digests.get(second), `seed ${seed}, second ${second}`);
    }
  }
});

test('a replica that becomes the primary hands its backup over, and no second is missing', () => {
  const bucket = new SimBucket(1);
  const primary = new SimServer(1);
  const { world } = primary;
  const withWeb = (platform: Platform): Platform => ({
    ...platform,
    web: bucket.web(platform.clock),
  });
  primary.start([...common, '--port', '6379'], withWeb);
  assert(primary.isReady());
  const follows = ['--replicaof', primary.machine.address, '6379'];
  const [one, two] = ['one', 'two'].map((name) => {
    const machine = world.addMachine(name);
    return { machine, server: startOnMachine(primary, machine, [...args, ...follows], withWeb) };
  });
  const startMs = one.server.platform.clock.nowMs();
  primary.advance(30_000);
  const sends = ({ machine }: typeof one): boolean =>
    machine.lines.some((line) => line.includes('Backup done')) &&
    !machine.lines.some((line) => line.includes('Another server uploads'));
  const [sender, other] = sends(one) ? [one, two] : [two, one];
  primary.machine.crash();
  const sent = new OwnRequests(sender.server);
  const followed = new OwnRequests(other.server);
  sender.server.event(() => sent.run('REPLICAOF', 'NO', 'ONE'));
  other.server.event(() => followed.run('REPLICAOF', sender.machine.address, '6379'));
  for (let i = 0; i < 60; i++) {
    sender.server.event(() => sent.run('INCR', 'a'));
    primary.advance(1000);
  }
  assert.equal(sender.server.backups.sender, undefined);
  assert.equal(other.server.backups.health?.report().changesStatus, 'ok');
  const names = [...bucket.files.keys()].map((key) => key.slice('orders/'.length));
  const spans = spansOf(backupFiles(names.map((name) => ({ name, sizeBytes: 0 }))));
  const endSecond = Math.floor(sender.server.platform.clock.nowMs() / 1000) - 3;
  for (let second = Math.ceil(startMs / 1000) + 10; second < endSecond; second++) {
    const isThere = spans.some(
      (span) => span.snapshot.atMs < (second + 1) * 1000 && second <= (lastSecond(span) ?? 0),
    );
    assert(isThere, `second ${second} of ${endSecond}`);
  }
});

test('a rolling restart leaves no second missing', () => {
  const bucket = new SimBucket(1);
  const primary = new SimServer(1);
  const withWeb = (platform: Platform): Platform => ({
    ...platform,
    web: bucket.web(platform.clock),
  });
  primary.start([...args, '--port', '6379'], withWeb);
  assert(primary.isReady());
  const machine = primary.world.addMachine('replica');
  const follows = [...args, '--appendonly', 'yes', '--replicaof', primary.machine.address, '6379'];
  const write = (seconds: number): void => {
    for (let i = 0; i < seconds; i++) {
      primary.ask('INCR', 'a');
      primary.advance(1000);
    }
  };
  const startMs = startOnMachine(primary, machine, follows, withWeb).platform.clock.nowMs();
  write(60);
  machine.signal('SIGTERM');
  write(6);
  // A replica that does not reconnect at once cannot date the changes that it has missed.
  primary.machine.pause();
  const replica = startOnMachine(primary, machine, follows, withWeb);
  primary.advance(500);
  primary.machine.resume();
  write(5);
  // Only the primary can upload those changes, and they are not overdue yet.
  assert.equal(primary.ask('FAILOVER'), 'OK');
  primary.advance(1000);
  assert(!replica.replication.isReplica);
  primary.machine.signal('SIGTERM');
  primary.advance(60_000);
  assert(!primary.machine.isRunning);
  const names = [...bucket.files.keys()].map((key) => key.slice('orders/'.length));
  const spans = spansOf(backupFiles(names.map((name) => ({ name, sizeBytes: 0 }))));
  for (let second = 10; second < 68; second++) {
    const at = Math.ceil(startMs / 1000) + second;
    const isThere = spans.some(
      (span) => span.snapshot.atMs < (at + 1) * 1000 && at <= (lastSecond(span) ?? 0),
    );
    assert(isThere, `second ${second}`);
  }
});
