/**
 * Replicas that misbehave. The primary must keep serving its clients and healthy replicas, and
 * buffer no more for a bad replica than its limits allow.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { latin1, latin1Bytes } from '../../../common/base/bytes.ts';
import { Prng } from '../../../common/base/prng.ts';
import { Failure } from '../../../common/platform/failure.ts';
import type { Connection } from '../../../common/platform/network.ts';
import type { Platform } from '../../../common/platform/platform.ts';
import { encodeRequest, type RequestWord } from '../../../common/resp/request-writer.ts';
import { SimServer } from '../testing.ts';

const port = 6379;
const id = 'b'.repeat(40);

/** A raw connection that sends arbitrary data and may stop reading. */
class BadReplica {
  heard = '';
  isClosed = false;
  #connection: Connection | undefined;

  constructor(server: SimServer, platform: Platform) {
    const handler = {
      received: (bytes: Uint8Array, end: number): void => {
        this.heard += latin1(bytes, 0, end);
      },
      drained() {},
      closed: (): void => {
        this.isClosed = true;
      },
    };
    const to = { host: server.machine.address, port };
    platform.network.connect(to, handler, (result) => {
      if (!(result instanceof Failure)) this.#connection = result;
    });
    assert.ok(server.world.runUntil(() => this.#connection !== undefined, 10_000_000));
  }

  send(...words: RequestWord[]): void {
    this.writes(encodeRequest(words));
  }

  writes(bytes: Uint8Array): void {
    this.#connection?.write(bytes, 0, bytes.length);
  }

  /** Stops reading. */
  sleeps(): void {
    this.#connection?.pause();
  }

  leaves(): void {
    this.#connection?.destroy();
  }
}

function started(args: readonly string[]): { server: SimServer; platform: Platform } {
  const server = new SimServer(2);
  server.start(['--repl-diskless-sync-delay', '0', ...args]);
  assert.ok(server.isReady());
  server.ask('SET', 'key', 'value');
  return { server, platform: server.world.addMachine('rogue').boot() };
}

test('a replica that requests unavailable data gets a full sync', () => {
  const { platform, server } = started([]);
  const asked: readonly (readonly [string, string])[] = [
    ['?', '-1'],
    [id, '1'],
    [id.toUpperCase(), '9223372036854775807'],
    ['x'.repeat(100_000), '-9223372036854775808'],
    ['', '0'],
  ];
  for (const [wanted, offset] of asked) {
    const replica = new BadReplica(server, platform);
    replica.send('PSYNC', wanted, offset);
    server.advance(3000);
    assert.match(replica.heard, /^\+FULLRESYNC [0-9a-f]{40} \d+\r\n/);
    replica.leaves();
  }
  const current = String(server.ask('INFO', 'replication'));
  const own = /master_replid:(\w+)/.exec(current)?.[1] ?? '';
  for (const offset of ['-5', '1000000000000', '9223372036854775807']) {
    const replica = new BadReplica(server, platform);
    replica.send('PSYNC', own, offset);
    server.advance(3000);
    assert.match(replica.heard, /^\+FULLRESYNC /, offset);
    replica.leaves();
  }
  const replica = new BadReplica(server, platform);
  replica.send('PSYNC', id, 'many');
  replica.send('REPLCONF', 'listening-port');
  replica.send('REPLCONF', 'ip-address', 'x'.repeat(1000));
  replica.send('REPLCONF', 'nonsense', '1');
  server.advance(1000);
  assert.equal(replica.heard.split('\r\n').filter((line) => line.startsWith('-ERR')).length, 4);
  assert.ok(server.machine.lines.some((line) => line.endsWith('but with a wrong offset')));
  assert.ok(server.machine.lines.every((line) => line.length < 1000));
});

test('a replica that disconnects at any point of the handshake leaks nothing', () => {
  const { platform, server } = started([]);
  const random = new Prng(4);
  const words = [
    ['PING'],
    ['REPLCONF', 'listening-port', 1, 'capa', 'eof', 'capa', 'psync2'],
    ['PSYNC', '?', -1],
    ['REPLCONF', 'ACK', 9_007_199_254_740_991],
    ['REPLCONF', 'ACK', 'x', 'FACK', 'y'],
  ];
  for (let i = 0; i < 60; i++) {
    const replica = new BadReplica(server, platform);
    const bytes = words.map(encodeRequest).flatMap((request) => [...request]);
    replica.writes(Uint8Array.from(bytes.slice(0, random.below(bytes.length + 1))));
    if (random.chance(0.3)) replica.writes(latin1Bytes('\0garbage\r\n'));
    server.advance(random.below(100));
    replica.leaves();
  }
  server.advance(3000);
  const reported = String(server.ask('INFO', 'everything'));
  assert.match(reported, /connected_slaves:0\r\n/);
  assert.match(reported, /rdb_bgsave_in_progress:0\r\n/);
  const good = new BadReplica(server, platform);
  good.send('SYNC');
  server.advance(3000);
  assert.match(good.heard, /\$\d+\r\nREDIS/);
});

test('a replica that never reads is dropped at its output limit', () => {
  const { platform, server } = started(['--client-output-buffer-limit', 'replica 2mb 1mb 10']);
  const replica = new BadReplica(server, platform);
  replica.send('REPLCONF', 'capa', 'eof', 'capa', 'psync2');
  replica.send('PSYNC', '?', -1);
  server.advance(3000);
  assert.match(replica.heard, /FULLRESYNC/);
  replica.send('REPLCONF', 'ACK', 0);
  server.advance(100);
  replica.sleeps();
  const value = 'x'.repeat(100_000);
  for (let i = 0; i < 100; i++) server.ask('SET', `key:${i % 3}`, value);
  server.advance(1000);
  const reported = String(server.ask('INFO', 'everything'));
  assert.match(reported, /connected_slaves:0\r\n/);
  const { lines } = server.machine;
  assert.ok(lines.some((line) => /overcoming of output buffer limits/.test(line)));
});

test('a replica that sends commands with replies is closed, and gets none of them', () => {
  for (const [request, name] of [
    [['PING'], 'ping'],
    [['GET', 'key'], 'get'],
    [['SLOWLOG', 'GET'], 'slowlog|get'],
  ] as const) {
    const { platform, server } = started([]);
    const replica = new BadReplica(server, platform);
    replica.send('PSYNC', '?', -1);
    server.advance(500);
    replica.send('REPLCONF', 'ACK', 0);
    server.advance(500);
    const { length } = replica.heard;
    replica.send(...request);
    server.advance(500);
    assert.equal(replica.heard.length, length);
    assert.ok(replica.isClosed);
    const line = `Replica generated a reply to command '${name}', disconnecting it: id=`;
    assert.ok(server.machine.lines.some((each) => each.includes(line)));
  }
});

test('a save that only replicas need is cancelled when the last of them disconnects', () => {
  for (const save of ['', '3600 1']) {
    const { platform, server } = started(['--repl-diskless-sync', 'no']);
    server.ask('CONFIG', 'SET', 'save', save, 'rdb-key-save-delay', 10_000_000);
    const replicas = [new BadReplica(server, platform), new BadReplica(server, platform)];
    for (const replica of replicas) replica.send('SYNC');
    server.advance(500);
    const isSaving = (): boolean =>
      String(server.ask('INFO', 'persistence')).includes('rdb_bgsave_in_progress:1');
    replicas[0].leaves();
    server.advance(500);
    assert.ok(isSaving());
    replicas[1].leaves();
    server.advance(500);
    assert.equal(isSaving(), save !== '');
  }
});

test('FLUSHALL aborts a full sync', () => {
  const { platform, server } = started([]);
  server.ask('CONFIG', 'SET', 'rdb-key-save-delay', 10_000_000);
  const replica = new BadReplica(server, platform);
  replica.send('REPLCONF', 'capa', 'eof', 'capa', 'psync2');
  replica.send('PSYNC', '?', -1);
  server.advance(500);
  server.ask('FLUSHALL');
  server.advance(500);
  assert.ok(replica.isClosed);
  const again = new BadReplica(server, platform);
  again.send('SYNC');
  server.advance(500);
  assert.match(again.heard, /REDIS/);
});

/** Pairs of the REPLCONF arguments that a replica sends and the RDB version that it then gets. */
const versions: readonly (readonly [readonly string[], string])[] = [
  // Redis 7.0 and 7.2 announce only these capabilities, and 7.0 cannot load RDB version 11.
  [['capa', 'eof', 'capa', 'psync2'], 'REDIS0010'],
  [['capa', 'eof', 'capa', 'psync2', 'capa', 'rdb11'], 'REDIS0011'],
  [['capa', 'eof', 'version', '8.0.1'], 'REDIS0011'],
];

for (const diskless of ['yes', 'no']) {
  test(`each replica gets a data set that it can load (diskless: ${diskless})`, () => {
    const { platform, server } = started(['--repl-diskless-sync', diskless]);
    const replicas = versions.map(([announced]) => {
      const replica = new BadReplica(server, platform);
      replica.send('REPLCONF', ...announced);
      server.advance(20);
      replica.send('PSYNC', '?', -1);
      return replica;
    });
    server.advance(10_000);
    for (const [i, { heard: received }] of replicas.entries()) {
      assert.equal(/REDIS\d{4}/.exec(received)?.[0], versions[i][1]);
      assert.ok(received.includes('\x03key\x05value'), received);
    }
  });
}

for (const diskless of ['yes', 'no']) {
  test(`a replica that cannot load field expiry times is refused (diskless: ${diskless})`, () => {
    const { platform, server } = started(['--repl-diskless-sync', diskless]);
    server.ask('HSET', 'h', 'f', 'v');
    server.ask('HPEXPIRE', 'h', 10_000_000, 'FIELDS', 1, 'f');
    const receivedBy = (...announced: string[]): string => {
      const replica = new BadReplica(server, platform);
      replica.send('REPLCONF', 'capa', 'eof', 'capa', 'psync2', ...announced);
      server.advance(20);
      replica.send('PSYNC', '?', -1);
      server.advance(10_000);
      const answer = replica.heard.split('\r\n')[1].split(' ')[0];
      assert.equal(replica.isClosed, answer === '-NOMASTERLINK');
      replica.leaves();
      server.advance(1000);
      return `${answer} ${/REDIS\d{4}/.exec(replica.heard)?.[0]}`;
    };
    assert.equal(receivedBy('capa', 'rdb11', 'capa', 'rdb12'), '+FULLRESYNC REDIS0012');
    // Redis 7.4 announces the same as 7.2.
    assert.equal(receivedBy(), '+FULLRESYNC REDIS0012');
    assert.equal(receivedBy('capa', 'rdb11'), '-NOMASTERLINK undefined');
    assert.equal(receivedBy('version', '8.0.1'), '-NOMASTERLINK undefined');
    server.ask('HPERSIST', 'h', 'FIELDS', 1, 'f');
    assert.equal(receivedBy('version', '8.0.1'), '+FULLRESYNC REDIS0011');
  });
}

for (const [what, ...made] of [
  ['the times of fields', ['HSETEX', 'k', 'PX', 10_000_000, 'FIELDS', 1, 'f', 'v']],
  ['vector sets', ['VADD', 'k', 'VALUES', 1, 1, 'e']],
  ['arrays', ['ARSET', 'k', 0, 'v']],
] as const) {
  test(`a replica that fails to load ${what} is refused with backoff`, () => {
    const { platform, server } = started(['--repl-diskless-sync-delay', '0']);
    for (const words of made) server.ask(...words);
    const received = (listensAt: number): string => {
      const replica = new BadReplica(server, platform);
      replica.send('REPLCONF', 'listening-port', listensAt, 'capa', 'eof', 'capa', 'psync2');
      server.advance(20);
      replica.send('PSYNC', '?', -1);
      server.advance(3000);
      replica.leaves();
      server.advance(100);
      return replica.heard.split('\r\n')[1].split(' ')[0];
    };
    assert.equal(received(1), '+FULLRESYNC');
    assert.equal(received(1), '-NOMASTERLINK');
    assert.equal(received(2), '+FULLRESYNC');
    server.advance(60_000);
    assert.equal(received(1), '+FULLRESYNC');
    server.advance(60_000);
    assert.equal(received(1), '-NOMASTERLINK');
    server.advance(60_000);
    assert.equal(received(1), '+FULLRESYNC');
    server.ask('DEL', 'k');
    assert.equal(received(1), '+FULLRESYNC');
  });
}

/**
 * The newer data types. Each entry includes a command that creates a value of the type, and the
 * REPLCONF arguments of a replica that does not support the type.
 */
const newerTypes = [
  ['vector sets', 'vectorset', ['VADD', 'k', 'VALUES', 1, 1, 'e'], ['version', '9.1.2']],
  [
    'arrays',
    'array',
    ['ARSET', 'k', 0, 'v'],
    ['capa', 'rdb12', 'capa', 'vectorset', 'version', '9.1.0'],
  ],
] as const;

for (const [what, type, made, incompatible] of newerTypes) {
  test(`a replica whose capabilities lack ${what} is never sent any`, () => {
    const { platform, server } = started(['--repl-diskless-sync-delay', '0']);
    server.ask(...made);
    const received = (...announced: string[]): string => {
      const replica = new BadReplica(server, platform);
      replica.send('REPLCONF', 'capa', 'eof', 'capa', 'psync2', ...announced);
      server.advance(20);
      replica.send('PSYNC', '?', -1);
      server.advance(3000);
      return replica.heard.split('\r\n')[1];
    };
    const why = `some keys are ${what} (type ${type})`;
    const refusal = `-NOMASTERLINK This replica cannot load the data set: ${why}`;
    assert.equal(received('version', '9.1.2'), refusal);
    assert.equal(received(...incompatible), refusal);
    const log = server.machine.lines.join('\n');
    assert.ok(log.includes(`${why}, and it cannot load them`));
    const able = ['capa', 'rdb12', 'capa', 'vectorset', 'capa', 'array', 'version', '9.1.0'];
    assert.match(received(...able), /^\+FULLRESYNC/);
    server.ask('DEL', 'k');
    assert.match(received(...incompatible), /^\+FULLRESYNC/);
  });
}

test('a replica that requests only functions gets no keys, despite concurrent syncs', () => {
  const { platform, server } = started(['--repl-diskless-sync', 'no']);
  server.ask('CONFIG', 'SET', 'rdb-key-save-delay', 1_000_000);
  const whole = new BadReplica(server, platform);
  whole.send('REPLCONF', 'capa', 'eof');
  server.advance(20);
  whole.send('SYNC');
  server.advance(100);
  const filtered = new BadReplica(server, platform);
  filtered.send('REPLCONF', 'capa', 'eof', 'rdb-only', 1, 'rdb-filter-only', 'functions');
  server.advance(20);
  filtered.send('SYNC');
  const incompatible = new BadReplica(server, platform);
  incompatible.send('REPLCONF', 'rdb-filter-only', 'functions');
  server.advance(20);
  incompatible.send('SYNC');
  server.advance(10_000);
  assert.ok(whole.heard.includes('\x03key\x05value'));
  assert.match(filtered.heard, /REDIS0010/);
  assert.doesNotMatch(filtered.heard, /value/);
  assert.match(incompatible.heard, /-ERR Filtered replica requires EOF capability\r\n$/);
});

test('a sync counts as successful when the replica acknowledges the data', () => {
  for (const diskless of ['yes', 'no']) {
    const { platform, server } = started(['--repl-diskless-sync', diskless]);
    const isTold = (what: string): boolean =>
      server.machine.lines.some(
        (line) => /Synchronization with replica/.test(line) && line.includes(what),
      );
    const good = (): string | undefined =>
      /min_slaves_good_slaves:(\d)/.exec(String(server.ask('INFO', 'replication')))?.[1];
    server.ask('CONFIG', 'SET', 'min-replicas-to-write', 1);
    const [one, other] = [1, 2].map(() => {
      const replica = new BadReplica(server, platform);
      replica.send('REPLCONF', 'capa', 'eof', 'capa', 'psync2');
      server.advance(20);
      replica.send('PSYNC', '?', -1);
      return replica;
    });
    server.advance(3000);
    assert.ok(one.heard.includes('\x03key\x05value'));
    assert.ok(!isTold('succeeded'));
    assert.equal(good(), '0');
    const state = (): string | undefined =>
      /slave0:.*state=(\w+)/.exec(String(server.ask('INFO', 'replication')))?.[1];
    assert.equal(state(), 'send_bulk');
    one.send('REPLCONF', 'ACK', 0);
    server.advance(5);
    assert.equal(state(), 'online');
    assert.equal(server.ask('SET', 'key', 'value'), 'OK');
    assert.ok(isTold('succeeded'));
    assert.equal(good(), '1');
    assert.ok(!isTold('failed'));
    other.leaves();
    server.advance(100);
    assert.ok(isTold('failed'));
  }
});

test('data pending for several replicas is stored and counted once', () => {
  const { platform, server } = started(['--repl-backlog-size', '16384']);
  server.ask('CONFIG', 'SET', 'rdb-key-save-delay', 10_000_000);
  for (let i = 0; i < 5; i++) new BadReplica(server, platform).send('SYNC');
  server.advance(3000);
  const used = (): number =>
    Number(/used_memory:(\d+)/.exec(String(server.ask('INFO', 'memory')))?.[1]);
  const before = used();
  for (let i = 0; i < 20; i++) server.ask('SET', 'key', 'x'.repeat(100_000));
  const grown = used() - before;
  assert.ok(grown > 2_000_000 && grown < 3_000_000, `${grown} bytes more`);
});
