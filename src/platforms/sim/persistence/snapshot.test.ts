/**
 * Snapshots of a complete server in virtual time. A file holds the data as of the moment when the
 * snapshot began, regardless of later writes. A crash leaves either the old or the new file intact.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { repetitions } from '../../../common/base/extent.conformance.ts';
import type { Prng } from '../../../common/base/prng.ts';
import { Failure } from '../../../common/platform/failure.ts';
import type { Connection } from '../../../common/platform/network.ts';
import { encodeRequest, type RequestWord } from '../../../common/resp/request-writer.ts';
import { Digester } from '../../../database/engine/digest.ts';
import type { Server } from '../../../server/server.ts';
import { BlockingClient } from '../blocking-client.ts';
import { SimClient } from '../clients.ts';
import type { Machine } from '../machine.ts';
import { startServer } from '../server.ts';
import { serverPort } from '../simulation.ts';
import { SnapshotWatch } from '../snapshots/testing.ts';
import { SimServer } from '../testing.ts';
import { mixedRequest } from '../workload.ts';
import { World } from '../world.ts';

/** CI runs a few seeds; `SEEDS` runs more. */
const seeds = Number(process.env.SEEDS ?? repetitions(8));
const writers = 3;
const pipelineMax = 8;
const secondUs = 1_000_000;

function any(random: Prng, kind: string): string {
  return `${kind}:${random.below(12)}`;
}

type Request = readonly RequestWord[];

/** Commands that change much of the data at once, mixed in with ordinary requests. */
const upheavals: readonly ((random: Prng) => Request)[] = [
  (random) => ['SWAPDB', random.below(3), random.below(3)],
  () => ['FLUSHDB', 'ASYNC'],
  (random) => (random.chance(0.1) ? ['FLUSHALL'] : ['PING']),
  (random) => ['SELECT', random.below(3)],
  (random) => ['RENAME', any(random, 'key'), any(random, 'list')],
  (random) => ['MOVE', any(random, 'hash'), random.below(3)],
  (random) => ['COPY', any(random, 'hash'), any(random, 'key'), 'REPLACE'],
  (random) => ['UNLINK', any(random, 'set'), any(random, 'zset')],
  (random) => ['PEXPIRE', any(random, 'list'), random.below(30)],
  (random) => ['SETRANGE', any(random, 'counter'), random.below(200_000), 'end'],
  (random) => ['BLPOP', any(random, 'list'), any(random, 'list'), 0.01],
  (random) => ['BLMOVE', any(random, 'list'), any(random, 'list'), 'LEFT', 'RIGHT', 0.01],
];

function request(random: Prng): Request {
  if (random.below(6) > 0) return mixedRequest(random);
  return upheavals[random.below(upheavals.length)](random);
}

/** Returns a generator of one client's requests, including transactions. */
function talkOf(): (random: Prng) => Request {
  const waiting: Request[] = [];
  return (random) => {
    if (waiting.length === 0 && random.chance(0.05)) {
      const queued = Array.from({ length: 1 + random.below(6) }, () => request(random));
      waiting.push(['MULTI'], ...queued, ['EXEC']);
    }
    return waiting.shift() ?? request(random);
  };
}

class Scene {
  readonly world: World;
  readonly server: Machine;
  readonly random: Prng;
  readonly talker: BlockingClient;
  readonly watch = new SnapshotWatch();
  /** The running server. */
  program: Server | undefined;
  readonly clients: readonly SimClient[];

  constructor(seed: number, requests: number) {
    this.world = new World(seed);
    this.random = this.world.forkRandom();
    this.server = this.world.addMachine('server');
    startServer(this.watch.on(this.server.boot(), this.server), (server) => {
      this.program = server;
      this.watch.server = server;
    });
    this.talker = this.talk('talker');
    this.talker.ask('CONFIG', 'SET', 'save', '');
    this.clients = Array.from({ length: writers }, (_, i) => {
      const machine = this.world.addMachine(`writer-${i}`).boot();
      return new SimClient(machine, this.world.forkRandom(), {
        server: this.address,
        requests,
        pipelineMax,
        nextRequest: talkOf(),
      });
    });
  }

  get address() {
    return { host: this.server.address, port: serverPort };
  }

  talk(name: string): BlockingClient {
    return BlockingClient.connect(this.world, this.world.addMachine(name).boot(), this.address);
  }

  /** Advances time by a random amount below `usMax`. */
  pass(usMax: number): void {
    const untilUs = this.world.nowUs + this.random.below(usMax);
    this.world.runUntil(() => this.world.nowUs >= untilUs, usMax);
  }

  /** Starts a save and returns the digest at that moment. */
  beginSave(): string {
    const server = this.program;
    assert.ok(server !== undefined);
    let digest = '';
    server.event(() => {
      digest = new Digester(server.engine.keyspace).dataSet();
      assert.equal(server.saving.saveInBackground(), 'started');
    });
    return digest;
  }

  get isSaving(): boolean {
    return /rdb_bgsave_in_progress:1/.test(this.talker.ask('INFO', 'persistence'));
  }

  /**
   * Starts a snapshot for an RDB file (`file`), an AOF rewrite (`base`) or a full sync (`copy`).
   * Then waits until any snapshot has ended.
   */
  take(kind: 'file' | 'base' | 'copy'): void {
    const { ended } = this.watch;
    const isOver = (): boolean => this.watch.ended > ended;
    if (kind === 'file') this.talker.ask('BGSAVE', 'SCHEDULE');
    else if (kind === 'base') this.talker.ask('BGREWRITEAOF');
    else this.#copy();
    assert.ok(this.world.runUntil(isOver, 10 * secondUs), `${kind} comes to an end`);
  }

  /** Connects a client that requests a full sync and ignores the data. */
  #copy(): void {
    const platform = this.world.addMachine(`copier-${this.watch.ended}`).boot();
    const waiting = [
      ['REPLCONF', 'capa', 'eof', 'capa', 'psync2'],
      ['PSYNC', '?', '-1'],
    ].map(encodeRequest);
    let connection: Connection | undefined;
    const next = (): void => {
      const bytes = waiting.shift();
      if (bytes !== undefined) connection?.write(bytes, 0, bytes.length);
    };
    platform.network.connect(
      this.address,
      { received: next, drained() {}, closed() {} },
      (made) => {
        assert.ok(!(made instanceof Failure));
        connection = made;
        next();
      },
    );
  }
}

test('a snapshot contains the state at its start, despite concurrent writes', (context) => {
  const made = { file: 0, commands: 0, stream: 0 };
  let cancelled = 0;
  let copied = 0;
  let virtualUs = 0;
  for (let seed = 1; seed <= seeds; seed++) {
    const scene = new Scene(seed, Number.POSITIVE_INFINITY);
    const { random, talker: client, watch } = scene;
    const set = (name: string, value: RequestWord): void => {
      assert.equal(client.ask('CONFIG', 'SET', name, value), 'OK');
    };
    set('rdb-key-save-delay', random.below(100));
    set('aof-use-rdb-preamble', random.chance(0.5) ? 'yes' : 'no');
    set('repl-diskless-sync', random.chance(0.8) ? 'yes' : 'no');
    set('repl-diskless-sync-delay', 0);
    for (const client of scene.clients) client.start();
    for (const kind of ['file', 'base', 'copy'] as const) {
      client.ask('DEBUG', 'POPULATE', 200 + random.below(1000), 'fill', 1 + random.below(200));
      scene.pass(secondUs / 10);
      scene.take(kind);
      copied += scene.program?.snapshots.copiedBytes ?? 0;
    }
    assert.deepEqual(watch.findings, [], `seed ${seed}`);
    assert.deepEqual(
      scene.clients.map(({ violation }) => violation),
      scene.clients.map(() => undefined),
    );
    for (const product of ['file', 'commands', 'stream'] as const) {
      made[product] += watch.made[product];
    }
    cancelled += watch.cancelled;
    virtualUs += scene.world.nowUs;
  }
  assert.ok(copied > 200 * seeds * 128, 'much was written meanwhile');
  context.diagnostic(
    `${seeds} seeds, ${Math.round(virtualUs / 1e6)} virtual seconds: ${JSON.stringify(made)}, ` +
      `${cancelled} cancelled, ${Math.round(copied / 128)} lines copied`,
  );
});

test('data flushed during an AOF rewrite is freed afterwards, and few pages are copied', () => {
  const scene = new Scene(1, 0);
  const { program, talker: client, watch } = scene;
  client.ask('DEBUG', 'POPULATE', 20_000, 'key', 100);
  // Delay each key by half a microsecond, so that the rewrite is still running after both replies.
  assert.equal(client.ask('CONFIG', 'SET', 'rdb-key-save-delay', -2), 'OK');
  client.send(['BGREWRITEAOF'], ['FLUSHDB']);
  assert.equal(client.next(), 'Background append only file rewriting started');
  assert.equal(client.next(), 'OK');
  assert.equal(watch.ended, 0);
  assert.ok(scene.world.runUntil(() => watch.ended === 1, 10 * secondUs));
  assert.deepEqual(watch.findings, []);
  assert.ok((program?.snapshots.copiedBytes ?? 0) < 100 * 4096);
  scene.pass(2 * secondUs);
  assert.match(client.ask('INFO', 'memory'), /lazyfree_pending_objects:0/);
});

test('a crash in the middle of a save leaves the old file or the new one, and the server loads it', () => {
  const found = { old: 0, new: 0 };
  for (let seed = 1; seed <= seeds; seed++) {
    const scene = new Scene(seed, 0);
    scene.talker.ask('DEBUG', 'POPULATE', 500);
    const old = scene.beginSave();
    while (scene.isSaving);
    scene.talker.ask('DEBUG', 'POPULATE', 1500, 'more');
    scene.talker.ask('DEL', 'key:1', 'key:2');
    const latest = scene.beginSave();
    scene.pass(10_000);
    if (scene.random.below(4) === 0) scene.server.stop();
    else scene.server.crash();
    startServer(scene.server.boot());
    const digest = scene.talk('later').ask('DEBUG', 'DIGEST');
    assert.ok(digest === old || digest === latest, `seed ${seed}`);
    found[digest === old ? 'old' : 'new']++;
  }
  if (seeds >= 8) assert.ok(found.old > 0 && found.new > 0, JSON.stringify(found));
});

test('a server that shuts down under load keeps every acknowledged write', () => {
  for (let seed = 1; seed <= seeds; seed++) {
    const scene = new Scene(seed, 0);
    const other = scene.talk('other');
    scene.talker.ask('DEBUG', 'POPULATE', 1000);
    let counted = 0;
    for (; counted < scene.random.below(20); counted++) other.ask('INCR', 'n');
    if (scene.random.below(2) === 0) scene.beginSave();
    scene.talker.send(['SHUTDOWN', 'SAVE']);
    while (scene.server.isRunning && !other.isLost) {
      other.send(['INCR', 'n']);
      const answered = scene.world.runUntil(
        () => !scene.server.isRunning || other.hasReply,
        secondUs,
      );
      assert.ok(answered);
      if (other.hasReply) counted = Number(other.next());
    }
    startServer(scene.server.boot());
    const kept = Number(scene.talk('later').ask('INCRBY', 'n', 0));
    // The last reply may have been lost in flight.
    assert.ok(kept === counted || kept === counted + 1, `seed ${seed}: ${kept} of ${counted}`);
  }
});

test('BGSAVE CANCEL discards the file that is being written', () => {
  const server = new SimServer(1);
  server.start(['--rdb-key-save-delay', '1000000']);
  assert(server.isReady());
  server.ask('SET', 'k', 'v');
  assert.equal(server.ask('BGSAVE'), 'Background saving started');
  assert.equal(server.ask('BGSAVE', 'CANCEL'), 'Background saving cancelled');
  server.advance(5000);
  assert.match(String(server.ask('INFO', 'persistence')), /rdb_bgsave_in_progress:0/);
  assert.match(String(server.ask('BGSAVE', 'CANCEL')), /not in progress/);
});
