/** Long reads, interleaved with other events. test/matrix/long-reads.test.ts covers every write. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Prng } from '../../common/base/prng.ts';
import { type TestClient, TestServer } from '../testing.ts';
import { ask, impatient, numbers, slicedReads, Twins, tinySlices } from './testing.ts';

const size = 24;
const limits = Object.fromEntries(
  ['hash-max-listpack-entries', 'set-max-listpack-entries', 'zset-max-listpack-entries']
    .concat('list-max-listpack-size', 'stream-node-max-entries')
    .map((name) => [name, '4']),
);
const data: Readonly<Record<string, readonly string[]>> = {
  hash: [`HSET k ${numbers(size, (i) => `m${i} ${i}`)}`],
  set: [`SADD k ${numbers(size)}`],
  zset: [`ZADD k ${numbers(size, (i) => `0 m${i}`)}`],
  list: [`RPUSH k ${numbers(size)}`],
  stream: Array.from({ length: size }, (_, i) => `XADD k 1-${i + 1} f ${i}`),
  any: [`MSET k 1 ${numbers(size, (i) => `m${i} ${i}`)}`],
};
const words = (lines: readonly string[]): string[][] => lines.map((line) => line.split(' '));

function send(client: TestClient, ...lines: string[]): TestClient[] {
  client.send(lines.map((line) => `${line}\r\n`).join(''));
  return [client];
}

/** Reuses freed memory, so that a read of it would return something else. */
const overwrite = Object.values(data).flatMap((lines, i) =>
  lines.map((line) => line.replace(' k ', ` z${i} `).replaceAll(' m', ' z')),
);
const timedFields = ['HPEXPIRE k 50 FIELDS', 'SPEXPIRE k 50 MEMBERS'].map(
  (it) => `${it} 20 ${numbers(20)}`,
);
const after =
  (ms: number, ...lines: string[]) =>
  (server: TestServer) => {
    server.advance(ms);
    return send(server.connect(), ...lines, ...overwrite);
  };
const forced = (line: string) => (server: TestServer) =>
  send(impatient(server), line, ...overwrite);

const events: Record<string, [setup: string[], event: (server: TestServer) => TestClient[]]> = {
  'active expiry': [['PEXPIRE k 50'], after(300)],
  'lazy expiry': [['PEXPIRE k 50'], after(60, 'EXISTS k')],
  'active expiry of fields': [timedFields, after(6000)],
  'lazy expiry of fields': [timedFields, after(60, `HMGET k ${numbers(20)}`, 'SDIFFCARD 1 k')],
  'a new TTL': [[], forced('EXPIRE k 100')],
  'a write that cannot wait': [[], forced('RPOP k 20\r\nXTRIM k MAXLEN 1\r\nZPOPMIN k 20')],
  'a flush': [[], after(0, 'FLUSHALL')],
  'a flush that cannot wait': [[], forced('FLUSHALL')],
  'a swap that cannot wait': [[], forced('SWAPDB 0 1')],
  'a transaction': [[], after(0, 'MULTI', 'DEL k', 'SET k 1', 'EXEC')],
  'a script with an undeclared key': [[], after(0, `EVAL "return redis.call('DEL', 'k')" 0`)],
  'other long reads': [
    [],
    after(
      0,
      ...Object.values(slicedReads)
        .slice(0, -1)
        .flat()
        .map((it) => it.replaceAll('@', 'k')),
    ),
  ],
  eviction: [
    [],
    (server) => {
      server.configure({ maxmemory: '1', 'maxmemory-policy': 'allkeys-random' });
      server.server.event(() => {});
      server.configure({ maxmemory: '0' });
      return send(server.connect(), 'DBSIZE', ...overwrite);
    },
  ],
};

for (const [name, [setup, event]] of Object.entries(events)) {
  test(`each long read and its invalidations are as if ${name} came after it`, () => {
    const twins = new Twins(limits);
    for (const [type, reads] of Object.entries(slicedReads)) {
      for (const read of reads.map((it) => it.replaceAll('@', 'k'))) {
        for (const greeting of [[], ['HELLO 3', 'CLIENT TRACKING ON']]) {
          twins.run(words(['FLUSHALL', ...data[type], ...setup]));
          const iterations = greeting.length === 0 ? 0 : 1;
          assert.deepEqual(...twins.play({ read, greeting, iterations, event }), read);
        }
      }
    }
    assert(twins.interrupted.size >= 20, [...twins.interrupted].join());
  });
}

test('compaction moves other keys, but not one that is being read', () => {
  for (const type of ['hash', 'set', 'zset', 'list', 'stream']) {
    const twins = new Twins(limits);
    const copy = (i: number): string[] => data[type].map((line) => line.replace(' k ', ` c${i} `));
    twins.run(
      words(Array.from({ length: 300 }, (_, i) => (i === 20 ? data[type] : copy(i))).flat()),
    );
    twins.run(
      words([
        `DEL ${numbers(300, (i) => ((i < 250 && i % 60 !== 59) || i % 2 === 0 ? `c${i}` : '-'))}`,
      ]),
    );
    const event = (server: TestServer): TestClient[] => {
      const { databases, defragmenter } = server.server.engine.keyspace;
      const find = (): number => databases[0].find(Uint8Array.of(0x6b), 0, 1);
      const before = find();
      defragmenter.start(0);
      while (defragmenter.step(100));
      if (server === twins.sliced) assert.equal(find(), before);
      return send(server.connect(), ...overwrite);
    };
    assert.deepEqual(
      ...twins.play({ read: slicedReads[type][0].replace('@', 'k'), iterations: 1, event }),
    );
    const [sliced, serial] = [twins.sliced, twins.serial].map(
      ({ server }) => server.engine.keyspace.defragmenter,
    );
    assert.equal(sliced.keyHits + sliced.keyMisses + 1, serial.keyHits + serial.keyMisses);
  }
});

test('KEYS and SCAN list one instant while the table grows, shrinks and gets new TTLs', () => {
  for (let seed = 0; seed < 6; seed++) {
    // As on a replica, expired keys stay and can be revived.
    const twins = new Twins({ 'import-mode': 'yes' });
    twins.run(words([`MSET ${numbers(5000, (i) => `m${i} 1`)}`]));
    twins.run(Array.from({ length: 200 }, (_, i) => ['PEXPIREAT', `m${25 * i}`, '1']));
    const read = ['KEYS m*', 'SCAN 0 COUNT 99999 TYPE string'][seed % 2];
    const event = (server: TestServer): TestClient[] => {
      const random = new Prng(seed);
      const writer = impatient(server);
      const key = (): string => `m${random.below(seed % 3 === 0 ? 20_000 : 5200)}`;
      for (let round = 0; round < 8; round++) {
        for (let i = 0; i < 30; i++) {
          send(writer, `RENAME ${key()} ${key()}`, `PEXPIREAT ${key()} 1`, `SET ${key()} 2`);
          send(writer, 'SADD ms 1', `SUNIONSTORE ${key()} ms`);
        }
        writer.say(
          ...`${random.chance(0.7) && seed % 3 > 0 ? 'DEL' : 'MSET'} ${numbers(4000, key)}`.split(
            ' ',
          ),
        );
        for (let i = seed % 2 === 0 ? 1 : random.below(150); i > 0; i--) server.iterate();
      }
      return [writer];
    };
    assert.deepEqual(...twins.play({ read, iterations: 1, event }), `seed ${seed}`);
    assert.deepEqual([twins.interrupted.size, twins.sliced.server.engine.reads.forced], [1, 0]);
  }
});

test('operations on large sets have the same members as their stored results', () => {
  const client = new TestServer(tinySlices).connect();
  for (const n of [2, 3, 5]) ask(client, `SADD s${n} ${numbers(1800 / n, (i) => `${i * n}`)}`);
  const members = (line: string): string[] => ask(client, line).split('\r\n').sort();
  for (const name of ['SUNION', 'SINTER', 'SDIFF']) {
    const count = ask(client, `${name}STORE result s3 s2 s5 s2`);
    assert.deepEqual(members(`${name} s3 s2 s5 s2`), members('SMEMBERS result'));
    assert.equal(ask(client, `${name}CARD 4 s3 s2 s5 s2`), count);
    assert.equal(ask(client, `${name}CARD 3 s3 s2 s5 LIMIT 7`), ':7\r\n');
  }
});

/** Runs `work` while a client is reading the list `k`. */
function duringRead(
  work: (server: TestServer, reader: TestClient) => void,
  before = '',
): [TestServer, TestClient] {
  const server = new TestServer({ ...limits, ...tinySlices });
  const reader = server.connect();
  ask(reader, data.list[0]);
  server.inOneTurn(() => {
    send(reader, `${before}LRANGE k 0 -1`);
    server.iterate();
    assert.equal(server.server.engine.reads.count, 1);
    work(server, reader);
  });
  return [server, reader];
}

test('other keys are served during a read, and a writer does not wait for a slow reader', () => {
  duringRead((server, reader) => {
    reader.link.room = 0;
    const [writer] = send(server.connect(), 'RPUSH k new');
    const [other] = send(server.connect(), 'SET a 1', 'LLEN k', `CLIENT UNBLOCK ${reader.id}`);
    server.iterate();
    assert.deepEqual([writer.heard(), other.heard()], ['', `+OK\r\n:${size}\r\n:0\r\n`]);
    while (server.iterate());
    assert.equal(writer.heard(), `:${size + 1}\r\n`);
    assert.equal(server.server.engine.reads.forced, 0);
  });
});

test('a key is tracked when its read ends, even if its name was invalidated meanwhile', () => {
  const [server, reader] = duringRead(
    (during) => send(during.connect(), 'SELECT 1', 'SET k 1'),
    'HELLO 3\r\nCLIENT TRACKING ON OPTIN\r\nCLIENT CACHING YES\r\n',
  );
  assert.doesNotMatch(reader.heard(), /invalidate/);
  ask(server.connect(), 'LPOP k');
  assert.match(reader.heard(), /invalidate/);
});

test('many readers neither starve a writer nor run all at once, and each is counted once', () => {
  const [server] = duringRead((during) => {
    const readers = Array.from({ length: 8 }, () => during.connect());
    for (const reader of readers) send(reader, ...Array(6).fill('LRANGE k 0 -1'));
    for (let i = 0; i < 30; i++) during.iterate();
    send(during.connect(), 'RPUSH k new');
    while (during.iterate()) assert(during.server.engine.reads.count <= 2);
    for (const reader of readers) assert(reader.heard().split('new').length > 4);
  });
  const info = ask(server.connect(), 'INFO commandstats stats');
  assert.match(info, /cmdstat_lrange:calls=49,/);
  assert.match(info, /keyspace_hits:49\r/);
});

test('the writes of a client that disconnects while it is parked still run', () => {
  for (const leaves of ['reader', 'writer']) {
    const [server] = duringRead((during, reader) => {
      const [client] = send(leaves === 'reader' ? reader : during.connect(), 'LPOP k', 'LPOP k');
      during.iterate();
      client.link.hangUp();
    });
    assert.equal(ask(server.connect(), 'LLEN k'), `:${size - 2}\r\n`);
  }
});

test('a read that exceeds its output buffer limit closes only its client', () => {
  const server = new TestServer({
    ...tinySlices,
    'client-output-buffer-limit': 'normal 200kb 0 0',
  });
  const [reader, writer] = [server.connect(), impatient(server)];
  ask(writer, `RPUSH k ${numbers(40, () => 'x'.repeat(20_000))}`);
  server.inOneTurn(() => {
    send(reader, 'LRANGE k 0 -1');
    send(writer, 'DEL k');
  });
  assert.deepEqual([reader.isOpen, reader.heard(), writer.heard()], [false, '', ':1\r\n']);
});

test('a reply of any length continues after any unsent output', () => {
  const random = new Prng(1);
  const twins = new Twins();
  const text = (): string => 'x'.repeat(1 + random.below(random.pick([9, 9000, 17_000, 140_000])));
  for (let round = 0; round < 40; round++) {
    twins.run(
      words(['DEL k', `SET a ${text()}`, ...[1, 2, 3, 4].map((i) => `XADD k ${i} f ${text()}`)]),
    );
    const [sliced, serial] = twins.play({
      read: 'GET a\r\nXRANGE k - +\r\nGET a\r\nDUMP k',
      iterations: 0,
      event: () => [],
    });
    assert(sliced[0] === serial[0], `round ${round}`);
  }
});
