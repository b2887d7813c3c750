/** An empty replica, which loads the payload of a full sync while it writes it to disk. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { joinBytes, latin1, latin1Bytes } from '../../../common/base/bytes.ts';
import type { File } from '../../../common/platform/disk.ts';
import { type Done, Failure, failure } from '../../../common/platform/failure.ts';
import type { Connection } from '../../../common/platform/network.ts';
import type { Server } from '../../../server/server.ts';
import { Defragmenter } from '../../../storage/keyspace/defragmenter.ts';
import { FaultyDisk } from '../platform/faulty-disk.ts';
import { SimServer } from '../testing.ts';

const offer = `+PONG\r\n+OK\r\n+OK\r\n+OK\r\n+FULLRESYNC ${'a'.repeat(40)} 100\r\n`;
const library = `#!lua name=lib
redis.register_function{function_name='f', callback=function() return 7 end, flags={'no-writes'}}`;
const members = Array.from({ length: 300 }, (_, i) => `member:${i}`);

function payloadOf(valueBytes: number): Uint8Array {
  const source = new SimServer(2);
  source.start(['--rdbcompression', 'no', '--rdbchecksum', 'no']);
  assert.ok(source.isReady());
  source.ask('FUNCTION', 'LOAD', library);
  source.ask('SETRANGE', 'key', valueBytes - 1, 'x');
  source.ask('SELECT', 1);
  source.ask('SADD', 'set', ...members);
  assert.equal(source.ask('SAVE'), 'OK');
  return source.content('/dump.rdb');
}

const small = payloadOf(100_000);
const large = payloadOf(8_500_000);
/** The transfer pauses this far from its end, in the middle of the set. */
const tailBytes = 100;
/** The record of the run identifies a file by its head and its trailer. */
const fingerprintReads = 2;

class Scene {
  readonly replica = new SimServer(1);
  /** Ends the background fsync of the received file. */
  endSync: Done<undefined> = () => assert.fail('no fsync is running');
  reads = 0;
  #connection: Connection | undefined;
  readonly #payload: Uint8Array;
  readonly #emptyBytes: number = 0;

  constructor(payload: Uint8Array, hasData = false) {
    const { replica } = this;
    this.#payload = payload;
    const machine = replica.world.addMachine('primary');
    const accept = (connection: Connection): void => {
      connection.handler = { received() {}, drained() {}, closed() {} };
      this.#connection ??= connection;
    };
    machine.boot().network.listen({ host: machine.address, port: 1, backlog: 9 }, accept, () => {});
    replica.start(['--enable-debug-command', 'yes', '--replica-read-only', 'no'], (platform) => {
      const disk = new FaultyDisk(platform.disk, (call, path) => {
        if (call === 'read' && path.includes('temp-')) this.reads++;
        return undefined;
      });
      const open = disk.openNow.bind(disk);
      disk.openNow = (path, how) => this.#withHeldSync(open(path, how));
      return { ...platform, disk };
    });
    assert.ok(replica.isReady());
    if (hasData) replica.ask('SET', 'old', 'value');
    this.#emptyBytes = this.addedBytes;
    replica.ask('REPLICAOF', machine.address, 1);
    replica.advance(100);
    const header = latin1Bytes(`${offer}$${payload.length}\r\n`);
    this.#send(joinBytes([header, payload.subarray(0, -tailBytes)]));
  }

  get addedBytes(): number {
    return (this.replica.server as Server).engine.keyspace.arena.usedBytes - this.#emptyBytes;
  }

  get log(): string {
    return this.replica.machine.lines.join('\n');
  }

  finish(): void {
    this.#send(this.#payload.subarray(-tailBytes));
  }

  assertEmpty(): void {
    assert.equal(this.replica.ask('DBSIZE'), 0);
    assert.equal(this.replica.ask('FCALL', 'f', 0), '-ERR Function not found');
  }

  assertDiscarded(): void {
    this.replica.advance(500);
    this.assertEmpty();
    assert.equal(this.addedBytes, 0);
  }

  assertLoaded(): void {
    assert.equal(this.replica.ask('DBSIZE'), 1);
    assert.equal(this.replica.ask('FCALL', 'f', 0), 7);
    assert.equal(Buffer.compare(this.replica.content('/dump.rdb'), this.#payload), 0);
    this.replica.ask('SELECT', 1);
    assert.deepEqual(new Set(this.replica.ask('SMEMBERS', 'set') as string[]), new Set(members));
  }

  #send(bytes: Uint8Array): void {
    this.#connection?.write(bytes, 0, bytes.length);
    this.replica.advance(2000);
  }

  #withHeldSync(file: File | Failure): File | Failure {
    if (file instanceof Failure) return file;
    file.datasync = (done) => {
      this.endSync = done;
    };
    return file;
  }
}

test('clients see nothing until the payload is complete, and the file is not read', () => {
  const scene = new Scene(small);
  assert.ok(scene.addedBytes > 100_000);
  scene.assertEmpty();
  scene.finish();
  scene.assertLoaded();
  assert.equal(scene.reads, fingerprintReads);
});

for (const command of [
  'FLUSHALL',
  'DEBUG RELOAD',
  'BGSAVE',
  'SWAPDB 0 1',
  'MEMORY PURGE',
  'CONFIG SET replica-ignore-maxmemory no maxmemory-policy allkeys-lru maxmemory 1',
]) {
  test(`a half-loaded value survives ${command}`, () => {
    const scene = new Scene(small);
    const { replica } = scene;
    assert.equal(replica.ask('SET', 'own', 'value'), 'OK');
    assert.doesNotMatch(String(replica.ask(...command.split(' '))), /^-/);
    replica.advance(500);
    replica.ask('CONFIG', 'SET', 'maxmemory', 0);
    scene.reads = 0;
    scene.finish();
    scene.assertLoaded();
    assert.equal(scene.reads, fingerprintReads);
  });
}

test('a half-loaded value survives the defragmentation of its chunk', () => {
  const scene = new Scene(small);
  const { keyspace } = (scene.replica.server as Server).engine;
  const { arena } = keyspace;
  const [before] = arena.memory;
  const blocks = Array.from({ length: 20_000 }, () => arena.alloc(1024));
  for (const [i, ref] of blocks.entries()) if (i > 1000 || i % 2 === 0) arena.free(ref);
  const defragmenter = new Defragmenter(keyspace);
  defragmenter.start(0);
  while (defragmenter.step(100));
  assert.ok(arena.memory[0] !== before, 'the chunk has new memory');
  scene.finish();
  scene.assertLoaded();
});

test('a replica with data does not hold two data sets', () => {
  const scene = new Scene(small, true);
  assert.equal(scene.addedBytes, 0);
  scene.finish();
  scene.assertLoaded();
  assert.ok(scene.reads > fingerprintReads);
});

test('a cancelled transfer leaves nothing in memory', () => {
  const scene = new Scene(small);
  scene.replica.ask('REPLICAOF', 'NO', 'ONE');
  scene.assertDiscarded();
});

for (const [text, damaged, line] of [
  ['return 7', 'return )', /Failed creating the library/],
  ['member:100', 'member:101', /Duplicate set members/],
] as const) {
  test(`an invalid payload is refused: ${line.source}`, () => {
    const scene = new Scene(latin1Bytes(latin1(small, 0, small.length).replace(text, damaged)));
    scene.finish();
    assert.match(scene.log, line);
    scene.assertDiscarded();
  });
}

test('the data is installed only after a background fsync has ended', () => {
  const scene = new Scene(large);
  scene.finish();
  scene.assertEmpty();
  scene.endSync(undefined);
  scene.assertLoaded();
});

test('a failed background fsync fails the sync', () => {
  const scene = new Scene(large);
  scene.finish();
  scene.endSync(failure('EIO'));
  assert.match(scene.log, /Write error or short write/);
  scene.assertDiscarded();
});

test('a sync that is cancelled during a background fsync installs nothing', () => {
  const scene = new Scene(large);
  scene.finish();
  scene.replica.ask('REPLICAOF', 'NO', 'ONE');
  scene.endSync(undefined);
  scene.assertDiscarded();
});
