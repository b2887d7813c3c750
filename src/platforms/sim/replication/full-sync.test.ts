/** Full syncs under a write load that exceeds the replica's output buffer limit. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { latin1 } from '../../../common/base/bytes.ts';
import type { File } from '../../../common/platform/disk.ts';
import { Failure, failure } from '../../../common/platform/failure.ts';
import { encodeRequest } from '../../../common/resp/request-writer.ts';
import type { Server } from '../../../server/server.ts';
import { bytesFrom } from '../../../topologies/replication/backlog.ts';
import type { Machine } from '../machine.ts';
import { type DiskCall, FaultyDisk } from '../platform/faulty-disk.ts';
import { SimServer, startOnMachine } from '../testing.ts';

const limitBytes = 600_000;
const valueBytes = 50_000;
const buffers = (bytes: number) => ['--replica-full-sync-buffer-limit', `${bytes}`];
const spills = ['--repl-spill', 'yes'];

class Scene {
  readonly primary = new SimServer(1);
  readonly replicas: { readonly machine: Machine; readonly server: Server }[] = [];
  /** The calls on spill files, and the kind of call that fails. */
  readonly calls: DiskCall[] = [];
  failing: DiskCall | undefined;
  /** While this is set, writes to spill files wait in it. */
  stalled: (() => void)[] | undefined;
  peakMemoryBytes = 0;
  peakDiskBytes = 0;
  #writes = 0;

  constructor(args: readonly string[]) {
    const usual = [
      ...['--repl-diskless-sync-delay', '0', '--repl-backlog-size', '16384'],
      ...['--client-output-buffer-limit', `replica ${limitBytes} 0 0`],
      // A snapshot of the one key takes 3 seconds.
      ...['--rdb-key-save-delay', '3000000'],
    ];
    this.primary.start([...usual, ...args], (platform) => {
      const disk = new FaultyDisk(platform.disk, (call, path) => {
        if (!path.endsWith('.spill')) return undefined;
        this.calls.push(call);
        return call === this.failing ? { failure: failure('EIO'), doneBytes: 10 } : undefined;
      });
      const open = disk.open.bind(disk);
      disk.open = (path, how, done) =>
        open(path, how, (file) => {
          if (path.endsWith('.spill') && !(file instanceof Failure)) this.#watch(file);
          done(file);
        });
      return { ...platform, disk };
    });
    assert.ok(this.primary.isReady());
    this.primary.ask('SET', 'key', 'x'.repeat(1000));
  }

  #watch(file: File): void {
    const write = file.write.bind(file);
    let writtenBytes = 0;
    file.write = (bytes, start, end, done) => {
      writtenBytes += end - start;
      write(bytes, start, end, (result) => this.stalled?.push(() => done(result)) ?? done(result));
    };
    // The simulated disk does not count unlinked files, so it would not notice the freed space.
    file.truncateNow = () => {
      this.primary.machine.disk.quotaBytes += writtenBytes;
      return undefined;
    };
    file.writeNow = () => assert.fail('a synchronous write');
    file.readAtNow = () => assert.fail('a synchronous read');
  }

  get server(): Server {
    return this.primary.server as Server;
  }

  addReplica(...args: string[]): Machine {
    const { primary, replicas } = this;
    const machine = primary.world.addMachine(`replica${replicas.length}`);
    const usual = ['--replicaof', primary.machine.address, '6379', '--repl-backlog-size', '16mb'];
    // Unless a test gives the replica a buffer, the stream stays on the primary.
    usual.push(...buffers(1));
    replicas.push({ machine, server: startOnMachine(primary, machine, [...usual, ...args]) });
    this.until(() => this.server.replication.replicas.count === replicas.length);
    return machine;
  }

  write(bytes: number): void {
    const { history, replicas } = this.server.replication;
    for (let sum = 0; sum < bytes; sum += valueBytes) {
      assert.equal(this.primary.ask('SET', 'key', valueAt(++this.#writes)), 'OK');
      this.primary.advance(20);
      this.peakMemoryBytes = Math.max(this.peakMemoryBytes, history.backlog?.heldBytes ?? 0);
      this.peakDiskBytes = Math.max(this.peakDiskBytes, replicas.spill.files.sizeBytes);
    }
  }

  until(holds: () => boolean): void {
    assert.ok(
      this.primary.world.runUntil(holds, 60_000_000),
      this.primary.machine.lines.join('\n'),
    );
  }

  info(field: string): string | undefined {
    return new RegExp(`\n${field}:(.*)\r`).exec(String(this.primary.ask('INFO')))?.[1];
  }

  /** Waits for the replicas. Returns the number of full syncs and the reason for the last one. */
  settle(): string {
    const { replication } = this.server;
    for (const { server } of this.replicas) {
      const theirs = server.replication;
      this.until(() => theirs.id === replication.id && theirs.offset === replication.offset);
      // The replica's backlog has the stream as it arrived.
      const { backlog } = theirs.history;
      assert.ok(backlog !== undefined);
      const bytes = bytesFrom(backlog, backlog.start);
      const values = latin1(bytes, 0, bytes.length)
        .split('\r\n')
        .filter((it) => it.length > 100);
      assert.ok(values.reverse().every((value, i) => value === valueAt(this.#writes - i)));
    }
    this.primary.advance(2000);
    const count = (call: DiskCall): number => this.calls.filter((it) => it === call).length;
    if (this.failing !== 'open') assert.equal(count('close'), count('open'));
    return `${this.info('sync_full')} ${this.info('last_full_sync_reason')}`;
  }

  /** Sends raw requests. Returns a function that returns everything received so far. */
  request(name: string, ...requests: readonly string[]): () => string {
    let heard = '';
    const handler = {
      received(bytes: Uint8Array, end: number): void {
        heard += latin1(bytes, 0, end);
      },
      drained() {},
      closed() {},
    };
    const { machine, world } = this.primary;
    const { network } = world.addMachine(name).boot();
    network.connect({ host: machine.address, port: 6379 }, handler, (connection) => {
      assert.ok(!(connection instanceof Failure));
      for (const [i, request] of requests.entries()) {
        const bytes = encodeRequest(request.split(' '));
        world.after(i * 100_000, () => connection.write(bytes, 0, bytes.length));
      }
    });
    return () => heard;
  }
}

function valueAt(index: number): string {
  return ''.padEnd(valueBytes, `${index} abcdefghijklmnopqrstuvwxyz`);
}

test('a slow snapshot needs one sync if the primary may use its disk', () => {
  for (const args of [spills, ['--save', '3600 1'], ['--repl-diskless-sync', 'no']]) {
    const scene = new Scene([...args, '--repl-spill-max-size', '4mb']);
    scene.addReplica();
    scene.write(3 * limitBytes);
    assert.equal(scene.settle(), '1 first_sync');
    assert.ok(scene.peakMemoryBytes < limitBytes && scene.peakDiskBytes > 2 * limitBytes);
  }
});

test('a replica that stalls after the transfer shares the files, and catches up under load', () => {
  const scene = new Scene([...spills, '--repl-diskless-sync', 'no']);
  const slow = scene.addReplica();
  scene.addReplica();
  slow.pause();
  scene.write(2 * limitBytes);
  scene.primary.advance(5000);
  scene.write(2 * limitBytes);
  slow.resume();
  scene.write(2 * limitBytes);
  assert.equal(scene.settle(), '2 first_sync');
  assert.ok(scene.peakMemoryBytes < limitBytes && scene.peakDiskBytes < 6 * limitBytes);
  // Once it has caught up, the usual limit applies.
  slow.pause();
  scene.write(2 * limitBytes);
  assert.equal(scene.info('connected_slaves'), '1');
});

test('a diskless primary writes nothing, and names the limit that ended the sync', () => {
  for (const args of [[], ['--save', '3600 1', '--repl-spill', 'no']]) {
    const scene = new Scene(args);
    scene.addReplica();
    scene.write(1.6 * limitBytes);
    assert.equal(scene.settle(), '2 output_buffer_limit');
    assert.deepEqual(scene.calls, []);
  }
});

test('the files do not exceed repl-spill-max-size', () => {
  const scene = new Scene([...spills, '--repl-spill-max-size', '1mb']);
  scene.addReplica();
  scene.write(3 * limitBytes);
  assert.equal(scene.settle(), '2 spill_limit');
  assert.ok(scene.peakDiskBytes <= 1024 * 1024 && scene.peakMemoryBytes < limitBytes);
});

test('a disk that is nearly full is left to persistence', () => {
  const scene = new Scene(spills);
  scene.primary.machine.disk.quotaBytes = 10 * limitBytes;
  scene.addReplica();
  scene.write(1.6 * limitBytes);
  assert.equal(scene.settle(), '2 spill_failed');
  assert.deepEqual(scene.calls, []);
});

for (const fault of ['full', 'open', 'unlink', 'write', 'read'] as const) {
  test(`a disk fault (${fault}) costs one more sync and frees the files`, () => {
    const scene = new Scene([...spills, '--repl-spill-max-size', '2mb']);
    scene.addReplica();
    scene.write(limitBytes);
    if (fault === 'full') scene.primary.machine.disk.quotaBytes = 0;
    else scene.failing = fault;
    scene.write(0.7 * limitBytes);
    assert.equal(scene.settle(), '2 spill_failed');
  });
}

test('a stalled disk delays no client, and costs a sync only at the output buffer limit', () => {
  for (const [share, outcome] of [
    [0.3, '1 first_sync'],
    [1.1, '2 spill_failed'],
  ] as const) {
    const scene = new Scene(spills);
    scene.addReplica();
    scene.write(limitBytes);
    const stalled: (() => void)[] = [];
    scene.stalled = stalled;
    scene.write(share * limitBytes);
    assert.equal(stalled.length, 1);
    scene.stalled = undefined;
    stalled[0]();
    assert.equal(scene.settle(), outcome);
  }
});

test('the spill gives its space to the AOF when the disk is full', () => {
  const aof = ['--appendonly', 'yes', '--appendfsync', 'always'];
  const scene = new Scene(aof);
  const { disk } = scene.primary.machine;
  disk.quotaBytes = 100 * limitBytes;
  scene.addReplica();
  scene.write(2 * limitBytes);
  scene.primary.advance(100);
  disk.quotaBytes -= disk.freeBytes;
  scene.write(limitBytes / 2);
  assert.equal(scene.settle(), '2 spill_failed');
});

const slowLoad = ['--key-load-delay', '3000000', '--loading-process-events-interval-bytes', '1024'];

/** Returns a scene whose replica has begun a load of several seconds. */
function loading(primaryArgs: readonly string[], bufferBytes: number): Scene {
  const scene = new Scene([...primaryArgs, '--rdb-key-save-delay', '0', '--rdbcompression', 'no']);
  for (const key of 'ab') scene.primary.ask('SET', key, 'x'.repeat(100_000));
  scene.addReplica(...slowLoad, ...buffers(bufferBytes));
  scene.until(() => scene.replicas[0].server.engine.isLoading);
  return scene;
}

for (const diskless of ['yes', 'no']) {
  const args = ['--repl-spill', 'no', '--repl-diskless-sync', diskless];

  test(`a replica takes the stream during the transfer (diskless: ${diskless})`, () => {
    for (const load of ['disabled', 'swapdb']) {
      const scene = new Scene(args);
      scene.addReplica('--repl-diskless-load', load, ...buffers(0));
      scene.write(3 * limitBytes);
      assert.equal(scene.settle(), '1 first_sync');
    }
  });

  test(`a replica takes the stream while it loads (diskless: ${diskless})`, () => {
    const scene = loading(args, 0);
    scene.write(3 * limitBytes);
    assert.match(scene.info('slave0') ?? '', /state=send_bulk,offset=0/);
    assert.equal(scene.settle(), '1 first_sync');
  });
}

test("beyond the replica's limit, the stream is spilled", () => {
  const transferring = new Scene(spills);
  transferring.addReplica(...buffers(limitBytes));
  for (const scene of [transferring, loading(spills, limitBytes)]) {
    scene.write(4 * limitBytes);
    const buffered = scene.replicas[0].server.replication.link?.syncBuffer.length ?? 0;
    assert.ok(buffered >= limitBytes && buffered < 1.2 * limitBytes && scene.peakDiskBytes > 0);
    assert.equal(scene.settle(), '1 first_sync');
  }
});

test('a replica that loses its link while it loads applies what it has, and resumes', () => {
  const scene = loading([], 0);
  scene.write(2 * limitBytes);
  scene.primary.advance(200);
  assert.equal(scene.primary.ask('CLIENT', 'KILL', 'TYPE', 'replica'), 1);
  assert.equal(scene.settle(), '1 first_sync');
  assert.equal(scene.info('sync_partial_ok'), '1');
});

test('a kill leaves no spill file', () => {
  const scene = new Scene(spills);
  scene.addReplica();
  scene.write(limitBytes);
  assert.ok(scene.peakDiskBytes > 0);
  const directory = scene.server.platform.host.currentDirectory();
  scene.primary.machine.stop();
  assert.deepEqual(scene.primary.machine.disk.readDirectory(directory), []);
});

test('a timeout and a lost connection are named as the cause of the next sync', () => {
  const killed = new Scene([]);
  killed.addReplica();
  killed.primary.ask('CLIENT', 'KILL', 'TYPE', 'replica');
  assert.equal(killed.settle(), '2 sync_interrupted');
  const stalled = new Scene(['--repl-timeout', '5']);
  const replica = stalled.addReplica();
  replica.pause();
  stalled.until(() => stalled.server.replication.replicas.count === 0);
  stalled.write(2 * valueBytes);
  replica.resume();
  assert.equal(stalled.settle(), '2 sync_timeout');
});

test('continuous syncs, saves and AOF rewrites take turns', () => {
  const scene = new Scene(['--save', '1 1', '--appendonly', 'yes']);
  const { snapshots } = scene.server;
  const purposes = new Map<number, string>();
  for (let second = 0; second < 50; second++) {
    scene.request(`peer${second}`, 'REPLCONF capa eof rdb-only 1', 'SYNC');
    scene.primary.advance(1000);
    if (snapshots.running !== undefined) purposes.set(snapshots.begun, snapshots.running);
    scene.primary.ask('SET', 'key', second);
    scene.primary.ask('BGREWRITEAOF');
  }
  const order = [...purposes.values()];
  for (const purpose of ['replicas', 'rdb', 'aof'])
    assert.ok(order.filter((it) => it === purpose).length >= 3, order.join());
});

test('compression and the checksum are skipped if all receivers of a diskless payload ask', () => {
  const both = 'capa eof rdb-no-compress 1 rdb-no-checksum 1';
  for (const [options, isCompressed, hasChecksum] of [
    [[both], false, false],
    [['capa eof rdb-no-compress 0 rdb-no-checksum 1'], true, false],
    [[both, 'capa eof rdb-no-compress 1'], false, true],
    [['rdb-no-compress 1 rdb-no-checksum 1'], true, true],
  ] as const) {
    const scene = new Scene(['--repl-diskless-sync-delay', '1']);
    const [heard] = options.map((it, i) => scene.request(`peer${i}`, `REPLCONF ${it}`, 'SYNC'));
    scene.primary.advance(8000);
    assert.match(heard(), /REDIS.*key/s);
    assert.equal(heard().includes('x'.repeat(1000)), !isCompressed);
    assert.equal(heard().includes(`\xff${'\0'.repeat(8)}`), !hasChecksum);
    assert.equal(heard().includes('no-checksum'), !hasChecksum);
  }
});

test('only a replica that loads from the socket asks for that', () => {
  for (const load of ['disabled', 'on-empty-db', 'swapdb']) {
    const scene = new Scene([]);
    scene.addReplica('--repl-diskless-load', load);
    assert.equal(scene.settle(), '1 first_sync');
    const [{ preferences }] = scene.server.replication.replicas.all();
    assert.equal(preferences.wantsNoCompression, load !== 'disabled');
    assert.equal(preferences.wantsNoChecksum, load !== 'disabled');
  }
});
