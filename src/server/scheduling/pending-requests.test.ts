/**
 * What becomes of a client's waiting requests when it leaves, when the server is paused and when
 * there are too many. test/matrix/waits.test.ts crosses such events with every reason to wait.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { requestOf, type TestClient, TestServer } from '../testing.ts';
import { ask, numbers, tinySlices } from './testing.ts';

/** Returns a server on which reading `hash` or `list` takes many iterations. */
function slicingServer(directives: Readonly<Record<string, string>> = tinySlices): TestServer {
  const server = new TestServer({ save: '', 'hash-max-listpack-entries': '0', ...directives });
  const loader = server.connect();
  ask(loader, `HSET hash ${numbers(40, (i) => `m${i} 1`)}`);
  ask(loader, `RPUSH list ${numbers(400)}`);
  server.server.backups.finish = () => {};
  return server;
}

/** Sends a pipeline on a new connection. The server reads it, but runs no slice. */
function say(server: TestServer, ...lines: string[]): TestClient {
  const client = server.connect();
  client.send(lines.map((line) => `${line}\r\n`).join(''));
  server.server.event(() => {});
  return client;
}

const close = ({ link }: TestClient): void => link.handler.finished?.();
const reset = ({ link }: TestClient): void => link.hangUp();

for (const leave of [close, reset]) {
  test(`after a ${leave.name}, only later writes of the same keys wait, in their order`, () => {
    const server = slicingServer();
    const { gates, reads } = server.server.engine;
    server.inOneTurn(() => {
      say(server, 'HGETALL hash');
      leave(say(server, 'HSET hash m1 2', 'EVAL return 0', 'SELECT 1', 'APPEND k a'));
      say(server, 'SELECT 1', `EVAL "redis.call('APPEND', KEYS[1], 'b')" 1 k`);
      say(server, 'SELECT 1', 'APPEND k c');
      const bystander = say(server, 'SET other 1', 'HGET hash m1');
      server.iterate();
      assert.equal(bystander.heard(), '+OK\r\n$1\r\n1\r\n');
    });
    assert.equal(say(server, 'SELECT 1', 'GET k').heard(), '+OK\r\n$3\r\nabc\r\n');
    assert.deepEqual([reads.forced, gates.isOn('claim')], [0, false]);
  });
}

test('clients that have left do not use up maxclients', () => {
  const server = slicingServer({ ...tinySlices, maxclients: '4' });
  const reader = server.connect();
  Object.assign(server.server.platform.host, { openFilesMax: () => 1024 });
  server.inOneTurn(() => {
    reader.say('HGETALL', 'hash');
    for (let i = 0; i < 20; i++) (i % 2 === 0 ? close : reset)(say(server, 'HINCRBY hash m1 1'));
    assert.deepEqual(
      [1, 2, 3].map(() => server.connect().isOpen),
      [true, true, false],
    );
  });
  reader.heard();
  assert.equal(ask(reader, 'HGET hash m1'), '$2\r\n21\r\n');
});

test("a departed client's query does not hold its writes until an index is built", () => {
  const server = slicingServer();
  ask(server.connect(), `MSET ${numbers(2400, (i) => `m${i} 1`)}`);
  server.readingUs = 500;
  server.inOneTurn(() => {
    const index = 'FT.CREATE index PREFIX 1 m SCHEMA f TAG';
    const departed = say(server, index, 'FT.SEARCH index *', 'INCR count');
    close(departed);
    const later = say(server, 'INCR count');
    const session = server.server.engine.sessions.get(departed.id);
    while (session?.blocked?.reason === 'time') server.iterate();
    assert.equal(session?.blocked?.reason, 'index');
    // No further slice runs, so the index stays incomplete.
    server.server.engine.scheduler.run = () => {};
    server.advance(1000);
    server.iterate();
    assert.match(departed.heard(), /^\+OK\r\n-ERR The index is still being built.*\r\n:1\r\n$/);
    assert.equal(later.heard(), ':2\r\n');
    Reflect.deleteProperty(server.server.engine.scheduler, 'run');
  });
});

test('CLIENT KILL of a departed client releases the writes that wait for it', () => {
  const server = slicingServer();
  server.inOneTurn(() => {
    const departed = say(server, 'HGETALL hash', 'INCR count');
    close(departed);
    const later = say(server, 'INCR count');
    say(server, `CLIENT KILL ID ${departed.id}`);
    server.iterate();
    assert.equal(later.heard(), ':1\r\n');
  });
});

test('departed clients that wait for each other do not all run in one iteration', () => {
  const server = slicingServer();
  const { stats } = server.server.engine;
  server.inOneTurn(() => {
    close(say(server, 'HGETALL hash', 'SET last none'));
    for (let i = 0; i < 50; i++) close(say(server, `SET last ${i}`));
    for (let before = stats.dirty; server.iterate(); before = stats.dirty)
      assert(stats.dirty - before <= 2);
  });
  assert.equal(ask(server.connect(), 'GET last'), '$2\r\n49\r\n');
});

test('departed clients that name too many keys still keep their writes in order', () => {
  const server = slicingServer();
  server.inOneTurn(() => {
    for (let i = 0; i < 11; i++) {
      const client = say(server, 'HGETALL hash');
      client.say('DEL', ...Array.from({ length: 5000 }, (_, k) => `${i}:${k}`));
      client.say('SET', `count${i}`, 'first');
      close(client);
    }
    say(server, 'SET count10 second');
    const bystander = say(server, 'SET other 1');
    server.iterate();
    assert.equal(bystander.heard(), '+OK\r\n');
  });
  assert.equal(ask(server.connect(), 'GET count10'), '$6\r\nsecond\r\n');
});

test('BLMOVE from an empty list keeps its place, although its destination is being read', () => {
  const server = slicingServer();
  server.inOneTurn(() => {
    say(server, 'LRANGE list 0 -1');
    const [unblocked, first] = [0, 1].map(() => say(server, 'BLMOVE jobs list LEFT LEFT 0'));
    const second = say(server, 'BLPOP jobs 0');
    const operator = say(server, `CLIENT UNBLOCK ${unblocked.id}`);
    assert.equal(server.server.engine.reads.count, 1);
    say(server, 'RPUSH jobs job');
    server.iterate();
    const heard = [operator, first, second].map((client) => client.heard());
    assert.deepEqual(heard, [':1\r\n', '$3\r\njob\r\n', '']);
  });
});

test('waiting clients that keep sending stay within the budget, and keep their order', () => {
  const server = slicingServer();
  const request = requestOf('EXISTS', 'k'.repeat(60_000));
  let clients: TestClient[] = [];
  server.inOneTurn(() => {
    say(server, 'HGETALL hash');
    clients = Array.from({ length: 100 }, () => say(server, 'HSET hash m1 first'));
    let bytes = 0;
    for (const client of clients)
      for (; !client.link.isPaused; bytes += request.length) client.send(request);
    assert(Math.abs(bytes - 8 * 2 ** 20) < request.length, `${bytes} bytes were read`);
    // The server would not notice if this client closed.
    say(server, 'HSET hash m1 second', 'APPEND k a', `SET pad ${'x'.repeat(9000)}`);
    say(server, 'APPEND k b');
  });
  assert.equal(say(server, 'HGET hash m1', 'GET k').heard(), '$6\r\nsecond\r\n$2\r\nab\r\n');
  assert(server.server.engine.reads.forced === 0 && clients.every(({ link }) => !link.isPaused));
});

test('one large waiting command does not stop the reading of other clients', () => {
  const server = slicingServer();
  server.inOneTurn(() => {
    say(server, 'HGETALL hash');
    server.connect().say('HSET', 'hash', 'large', 'x'.repeat(9 * 2 ** 20));
    assert.equal(say(server, 'HSET hash m1 2', 'SET k old').link.isPaused, false);
  });
});

for (const [gate, limitMs] of Object.entries({ snapshot: 4000, moving: 500 })) {
  test(`a shutdown waits ${limitMs} ms for a write that waits at the gate ${gate}`, () => {
    const server = slicingServer();
    const { engine, shutdown } = server.server;
    engine.gates.set(gate as 'snapshot' | 'moving', true);
    const names = new Set(gate === 'moving' ? ['count'] : []);
    engine.moving.begin({ database: 0, names, slot: undefined, hasLinks: false });
    say(server, 'INCR count');
    const options = { save: false, nosave: true, now: false, force: false };
    server.server.event(() => shutdown.run(options, () => {}));
    server.advance(limitMs - 100);
    assert.equal(engine.pause.isFrozen, false);
    server.advance(300);
    assert.equal(engine.pause.isFrozen, true);
  });
}

test('a pause waits for a write behind a long read, while other clients are served', () => {
  const server = slicingServer();
  let heard = (): string[] => [];
  server.inOneTurn(() => {
    say(server, 'HGETALL hash', 'INCR count');
    const clients = [
      say(server, 'CLIENT PAUSE 9999 WRITE', 'GET count'),
      say(server, 'INCR other'),
    ];
    heard = () => clients.map((client) => client.heard());
    server.iterate();
    assert.deepEqual(heard(), ['', ':1\r\n']);
  });
  assert.deepEqual(heard(), ['+OK\r\n$1\r\n1\r\n', '']);
  assert.equal(server.server.engine.reads.forced, 0);
});

for (const [name, limitMs] of Object.entries({ operator: 10_000, 'sentinel-1-cmd': 250 })) {
  test(`a pause by ${name} waits ${limitMs} ms for an earlier write, which then runs later`, () => {
    const server = slicingServer();
    server.server.engine.gates.set('snapshot', true);
    const writer = say(server, 'INCR count');
    const pauser = server.connect();
    ask(pauser, `CLIENT SETNAME ${name}`);
    pauser.say('CLIENT', 'PAUSE', '5000', 'WRITE');
    server.advance(limitMs - 100);
    assert.equal(pauser.heard(), '');
    server.advance(300);
    server.server.event(() => server.server.writePace.end());
    assert.deepEqual([pauser.heard(), writer.heard()], ['+OK\r\n', '']);
    server.advance(5200);
    assert.equal(writer.heard(), ':1\r\n');
  });
}

test('a pause waits for the first 16 KiB of a pipeline of slow writes, but not for all', () => {
  const server = slicingServer({});
  const [writer, pauser] = [server.connect(), server.connect()];
  server.readingUs = 10_000;
  server.inOneTurn(() => {
    writer.send(requestOf('SORT', 'k'.repeat(1000), 'STORE', 'none').repeat(60));
    pauser.say('CLIENT', 'PAUSE', '9999999', 'WRITE');
  });
  const count = writer.heard().split(':').length - 1;
  assert(pauser.heard() === '+OK\r\n' && count >= 16 && count < 20, `${count} writes have run`);
});

test('two clients that pause do not wait for the writes behind each other', () => {
  const server = slicingServer();
  const lines = ['CLIENT PAUSE 0', 'INCR count'];
  server.inOneTurn(() => {
    say(server, 'HGETALL hash', ...lines);
    say(server, ...lines);
  });
  assert.equal(ask(server.connect(), 'GET count'), '$1\r\n2\r\n');
});

test('SHUTDOWN NOSAVE does not wait for an earlier script that never ends', () => {
  const server = slicingServer({ ...tinySlices, 'busy-reply-threshold': '1' });
  const { pause } = server.server.engine;
  server.readingUs = 100;
  server.inOneTurn(() => {
    say(server, 'HGETALL hash', 'EVAL "while true do end" 0');
    say(server, 'SHUTDOWN NOSAVE');
    for (let i = 0; i < 100 && !pause.isFrozen; i++) server.iterate();
    assert(pause.isFrozen);
    say(server, 'SCRIPT KILL');
  });
});

test('SHUTDOWN ABORT fails every SHUTDOWN command that waits for earlier writes', () => {
  const server = slicingServer();
  const [first, second, aborter] = [server.connect(), server.connect(), server.connect()];
  server.inOneTurn(() => {
    say(server, 'HGETALL hash', 'INCR count');
    first.send(requestOf('SHUTDOWN', 'NOSAVE') + requestOf('PING'));
    second.say('SHUTDOWN', 'NOSAVE', 'NOW');
    aborter.say('SHUTDOWN', 'ABORT');
  });
  const error = '-ERR Errors trying to SHUTDOWN. Check logs.\r\n';
  assert.deepEqual(
    [aborter.heard(), first.heard(), second.heard()],
    ['+OK\r\n', `${error}+PONG\r\n`, error],
  );
  assert.equal(ask(aborter, 'GET count'), '$1\r\n1\r\n');
  assert.match(ask(aborter, 'SHUTDOWN ABORT'), /No shutdown in progress/);
});

test('SHUTDOWN ABORT cancels a shutdown that waits for earlier writes', () => {
  const server = slicingServer();
  const { engine, shutdown } = server.server;
  const options = { save: false, nosave: true, now: false, force: false };
  let error = '';
  server.inOneTurn(() => {
    say(server, 'HGETALL hash', 'INCR count');
    server.server.event(() => shutdown.run(options, (text) => (error = text)));
    say(server, 'SHUTDOWN ABORT');
  });
  assert(!engine.pause.isFrozen && error.startsWith('ERR'));
});
