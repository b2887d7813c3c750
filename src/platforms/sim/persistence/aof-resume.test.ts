/** Tests when a restart with the AOF leads to a partial resync, and that the data then matches. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { latin1 } from '../../../common/base/bytes.ts';
import { repetitions } from '../../../common/base/extent.conformance.ts';
import { Failure } from '../../../common/platform/failure.ts';
import { encodeRequest } from '../../../common/resp/request-writer.ts';
import type { Machine } from '../machine.ts';
import { asked, Shard } from '../shard/testing.ts';
import { serverPort } from '../simulation.ts';

class Pair extends Shard {
  readonly primary = this.machines[0];
  readonly replica = this.machines[1];

  constructor(seed: number, fsync = 'everysec') {
    super(
      seed,
      ['primary', 'replica'],
      [
        ['appendonly', 'yes'],
        ['appendfsync', fsync],
      ],
    );
    this.until('the AOF is on', () => this.server(this.replica).aof.log.state === 'on');
  }

  /** Runs writes that are not idempotent, in database 3, among commands that the AOF omits. */
  write(count: number): void {
    const client = this.connect(this.primary);
    asked(this, client, 'SELECT', '3');
    for (let i = 0; i < count; i++) {
      client.send(['INCR', 'n'], ['PUBLISH', 'c', 'm'], ['MULTI'], ['RPUSH', 'l', i]);
      client.send(['INCR', 'm'], ['EXEC']);
      this.advance(7);
    }
    this.advance(20);
  }

  shutDown(machine: Machine): void {
    this.connect(machine).send(['SHUTDOWN']);
    this.until('it has exited', () => !machine.isRunning);
  }

  bootReplica(): void {
    this.boot(this.replica, ['replicaof', `${this.primary.address} ${serverPort}`]);
  }

  /** Rewrites the last incremental file, or the base, of a stopped server. */
  editAof(machine: Machine, edit: (text: string) => string, isBase = false): void {
    const { directory, manifest } = this.server(machine).aof.log;
    const path = directory.pathOf(
      (isBase ? manifest.base : manifest.increments.at(-1))?.name ?? '',
    );
    const { disk } = machine.boot();
    const text = disk.loadTextNow(path);
    assert.ok(!(text instanceof Failure));
    assert.notEqual(edit(text), text);
    assert.equal(disk.replaceTextNow(path, edit(text)), undefined);
    machine.stop();
  }

  /** Waits for the replica, compares the data, and returns the kind of its latest sync. */
  resync(): 'partial' | 'full' {
    const primary = this.server(this.primary);
    const { replication } = this.server(this.replica);
    this.until('the replica is in sync', () => {
      const isAttached = primary.replication.replicas.count > 0 && this.isLinked(this.replica);
      const { id, offset } = primary.replication;
      return isAttached && replication.id === id && replication.offset === offset;
    });
    const [ours, theirs] = this.machines.map((machine) => {
      const client = this.connect(machine);
      asked(this, client, 'SELECT', '3');
      const list = asked(this, client, 'LRANGE', 'l', '0', '-1');
      return [list, asked(this, client, 'MGET', 'n', 'm')];
    });
    assert.deepEqual(theirs, ours);
    const { fullSyncs } = primary.engine.stats;
    primary.engine.stats.fullSyncs = 0;
    return fullSyncs === 0 ? 'partial' : 'full';
  }
}

function syncedPair(seed: number, fsync?: string): Pair {
  const pair = new Pair(seed, fsync);
  pair.write(5);
  pair.resync();
  return pair;
}

test('a replica resyncs partially after a shutdown, a kill and an AOF rewrite', () => {
  const pair = syncedPair(1);
  const { replica } = pair;
  const rewriteAndKill = (): void => {
    asked(pair, pair.connect(replica), 'BGREWRITEAOF');
    pair.advance(2000);
    replica.stop();
  };
  for (const stop of [() => pair.shutDown(replica), () => replica.stop(), rewriteAndKill]) {
    pair.write(3);
    pair.advance(1500);
    stop();
    pair.write(3);
    pair.bootReplica();
    assert.equal(pair.resync(), 'partial');
  }
});

test('a replica has the data of its primary after a power failure at any time', () => {
  const kinds = new Set<string>();
  for (let seed = 1; seed <= repetitions(12); seed++) {
    const pair = syncedPair(seed, ['no', 'everysec', 'always'][seed % 3]);
    if (seed % 4 === 0) pair.connect(pair.replica).send(['BGREWRITEAOF']);
    if (seed === 2) {
      // Synced writes during an unfinished rewrite always leave the AOF without a resume point.
      const slowly = ['CONFIG', 'SET', 'rdb-key-save-delay', '1000000'];
      pair.connect(pair.replica).send(slowly, ['BGREWRITEAOF']);
      pair.write(10);
    }
    pair.world.after(pair.world.forkRandom().below(100_000), () => pair.replica.crash());
    pair.write(15);
    pair.bootReplica();
    kinds.add(pair.resync());
  }
  assert.deepEqual([...kinds].sort(), ['full', 'partial']);
});

test('an idle replica does not write to its AOF', () => {
  const pair = syncedPair(1);
  const { writer } = pair.server(pair.replica).aof.log;
  const { endAt } = writer;
  pair.advance(25_000);
  assert.equal(writer.endAt, endAt);
});

test('a stalled replica gets a full sync after a restart', () => {
  const pair = syncedPair(1);
  const primary = pair.server(pair.primary);
  primary.event(() => primary.replication.producer.inject(encodeRequest(['NO-SUCH-COMMAND'])));
  pair.advance(900);
  assert.ok(pair.server(pair.replica).replication.isStalled);
  pair.replica.stop();
  pair.bootReplica();
  assert.equal(pair.resync(), 'full');
});

test('after a shutdown, a primary continues its replica under a new replication ID', () => {
  const pair = syncedPair(1);
  const { id } = pair.server(pair.primary).replication;
  pair.shutDown(pair.primary);
  pair.boot(pair.primary);
  pair.write(3);
  assert.equal(pair.resync(), 'partial');
  const { history } = pair.server(pair.primary).replication;
  assert.notEqual(history.id, id);
  assert.equal(history.secondId, id);
});

test('a primary that loses power after a write does not continue its history', () => {
  for (let seed = 1; seed <= repetitions(6); seed++) {
    const pair = syncedPair(seed, 'no');
    // The AOF now has a resume point, and the power failure may remove everything after it.
    pair.shutDown(pair.primary);
    pair.boot(pair.primary);
    pair.write(5);
    pair.resync();
    pair.primary.crash();
    pair.boot(pair.primary);
    pair.write(10);
    assert.equal(pair.resync(), 'full', `seed ${seed}`);
  }
});

test('a primary does not use a resume point that commands follow', () => {
  const pair = syncedPair(1);
  pair.shutDown(pair.primary);
  const request = encodeRequest(['INCR', 'n']);
  pair.editAof(pair.primary, (text) => text + latin1(request, 0, request.length));
  pair.boot(pair.primary);
  assert.equal(pair.resync(), 'full');
});

test('a primary whose AOF was truncated or edited does not continue its history', () => {
  const edits: ((text: string) => string)[] = [
    (text) => text.slice(0, -5),
    (text) => text.slice(0, text.lastIndexOf('*1\r\n$5\r\nMULTI')),
    (text) => text.slice(0, text.lastIndexOf('EXEC')),
    (text) => text.replace('*2\r\n$4\r\nINCR\r\n$1\r\nn\r\n', ''),
    (text) => text.replace('INCR', 'DECR'),
  ];
  for (const edit of edits) {
    const pair = syncedPair(1);
    pair.shutDown(pair.primary);
    pair.editAof(pair.primary, edit);
    pair.boot(pair.primary);
    assert.equal(pair.resync(), 'full');
  }
});

test('a primary continues its history only with the base that it wrote', () => {
  for (const preamble of ['yes', 'no']) {
    const pair = syncedPair(1);
    const { primary } = pair;
    const rewrite = (): string => {
      const client = pair.connect(primary);
      client.send(['CONFIG', 'SET', 'aof-use-rdb-preamble', preamble], ['SELECT', '3']);
      client.send(['INCR', 'n'], ['BGREWRITEAOF']);
      pair.advance(2000);
      const { directory, manifest } = pair.server(primary).aof.log;
      return directory.disk.loadTextNow(directory.pathOf(manifest.base?.name ?? '')) as string;
    };
    const backup = rewrite();
    rewrite();
    for (let i = 0; i < 2; i++) {
      pair.shutDown(primary);
      pair.boot(primary);
      pair.write(1);
      assert.equal(pair.resync(), 'partial');
    }
    pair.shutDown(primary);
    pair.editAof(primary, () => backup, true);
    pair.boot(primary);
    assert.equal(pair.resync(), 'full');
  }
});

for (const isEdited of [false, true]) {
  test(`the checksum covers an AOF that takes several reads (edited: ${isEdited})`, () => {
    const pair = new Pair(1);
    asked(pair, pair.connect(pair.primary), 'SET', 'long', 'x'.repeat(1_100_000));
    pair.write(3);
    pair.resync();
    pair.shutDown(pair.replica);
    if (isEdited) pair.editAof(pair.replica, (text) => text.replace('xxxx', 'xyxx'));
    pair.bootReplica();
    assert.equal(pair.resync(), isEdited ? 'full' : 'partial');
  });
}
