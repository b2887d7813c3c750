/** Tests which clients are accepted, and the exact limits at which they are closed. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { memoryOf } from '../../database/engine/client-line.ts';
import { requestOf, type TestClient, TestServer } from '../testing.ts';

const password = 'secret';

/** An authenticated or unauthenticated client of a server with a password. */
function guarded(isAuthenticated: boolean): { server: TestServer; client: TestClient } {
  const server = new TestServer({ requirepass: password });
  const client = server.connect();
  if (isAuthenticated) assert.equal(client.ask('AUTH', password), '+OK\r\n');
  return { server, client };
}

/** Packet sizes that deliver the input all at once, and one byte at a time. */
const packets = [64 * 1024, 1];

describe('accepting clients', () => {
  test('is limited by maxclients', () => {
    const server = new TestServer({ maxclients: '2' });
    const first = server.connect();
    assert.equal(server.connect().ask('PING'), '+PONG\r\n');
    const third = server.connect();
    assert.equal(third.heard(), '-ERR max number of clients reached\r\n');
    assert.equal(third.isOpen, false);
    first.ask('QUIT');
    assert.equal(server.connect().ask('PING'), '+PONG\r\n');
    const { stats } = server.server.engine;
    assert.deepEqual([stats.connectionsReceived, stats.connectionsRejected], [3, 1]);
  });

  test('ends at 500 while the heap is full', () => {
    const server = new TestServer();
    const { heapUse } = server.server.engine;
    const { limitBytes } = heapUse;
    heapUse.limitBytes = 0;
    const clients = Array.from({ length: 600 }, () => server.connect());
    assert.equal(clients[499].ask('PING'), '+PONG\r\n');
    assert.equal(clients[599].heard(), '-ERR max number of clients reached\r\n');
    heapUse.limitBytes = limitBytes;
    assert.equal(server.connect().ask('PING'), '+PONG\r\n');
  });

  test('from other hosts needs a password, or protected mode off', () => {
    const server = new TestServer();
    const far = { kind: 'tcp', host: '10.1.2.3', port: 5 } as const;
    assert.match(server.connect(far).heard(), /^-DENIED Redis is running in protected mode/);
    for (const host of ['127.0.0.9', '::1', '::ffff:127.0.0.1']) {
      assert.equal(server.connect({ kind: 'tcp', host, port: 5 }).ask('PING'), '+PONG\r\n');
    }
    server.configure({ 'protected-mode': 'no' });
    assert.equal(server.connect(far).ask('PING'), '+PONG\r\n');
    server.configure({ 'protected-mode': 'yes', requirepass: password });
    assert.match(server.connect(far).ask('PING'), /^-NOAUTH/);
  });

  test('applies the current tcp-keepalive', () => {
    const server = new TestServer({ 'tcp-keepalive': '60' });
    assert.equal(server.connect().link.keepAliveSeconds, 60);
    server.configure({ 'tcp-keepalive': '0' });
    assert.equal(server.connect().link.keepAliveSeconds, 0);
  });
});

describe('idle clients', () => {
  test('are closed after the timeout, unless blocked, subscribed or monitoring', () => {
    const server = new TestServer({ timeout: '10' });
    const idle = server.connect();
    const busy = server.connect();
    const waiting = server.connect();
    waiting.say('BLPOP', 'l', '0');
    const listening = server.connect();
    listening.ask('SUBSCRIBE', 'c');
    const monitor = server.connect();
    monitor.ask('MONITOR');
    for (let i = 0; i < 10; i++) {
      server.advance(1000);
      busy.ask('PING');
    }
    assert.equal(idle.isOpen, true);
    server.advance(2000);
    assert.equal(idle.isOpen, false);
    for (const client of [busy, waiting, listening, monitor]) assert.equal(client.isOpen, true);
    assert.equal(server.server.engine.sessions.size, 4);
  });
});

describe('requests of an unauthenticated client', () => {
  test('have ten arguments at most', () => {
    for (const each of packets) {
      for (const [isAuthenticated, count, isRefused] of [
        [false, 9, false],
        [false, 10, false],
        [false, 11, true],
        [true, 11, false],
        [true, 100, false],
      ] as const) {
        const { client } = guarded(isAuthenticated);
        client.send(requestOf('DEL', ...Array.from({ length: count - 1 }, () => 'k')), each);
        const expected = isAuthenticated ? ':0\r\n' : '-NOAUTH Authentication required.\r\n';
        assert.equal(
          client.heard(),
          isRefused ? '-ERR Protocol error: unauthenticated multibulk length\r\n' : expected,
        );
        assert.equal(client.isOpen, !isRefused);
      }
    }
  });

  test('have arguments of 16 KiB at most', () => {
    for (const each of packets) {
      for (const [isAuthenticated, length, isRefused] of [
        [false, 16_383, false],
        [false, 16_384, false],
        [false, 16_385, true],
        [true, 16_385, false],
      ] as const) {
        const { client } = guarded(isAuthenticated);
        client.send(requestOf('ECHO', 'x'.repeat(length)), each);
        assert.match(
          client.heard(),
          isRefused
            ? /^-ERR Protocol error: unauthenticated bulk length\r\n$/
            : isAuthenticated
              ? /^\$16385\r\nx+\r\n$/
              : /^-NOAUTH Authentication required\.\r\n$/,
        );
        assert.equal(client.isOpen, !isRefused);
      }
    }
  });

  test('accumulate to at most 1 MiB while they wait', () => {
    for (const each of [64 * 1024, 1000]) {
      for (const [extra, isOpen] of [
        [-1, true],
        [0, true],
        [1, false],
      ] as const) {
        const { server, client } = guarded(false);
        server.server.engine.beginPause('client', 'all', 1_800_000_000_000);
        const request = requestOf('AUTH', 'wrong');
        client.send(request);
        client.send('x'.repeat(1024 * 1024 + extra), each);
        assert.equal(client.isOpen, isOpen);
        assert.equal(server.server.engine.stats.queryLimitDisconnections, isOpen ? 0 : 1);
      }
    }
  });

  test('that arrive after the password have no such limits', () => {
    const { client } = guarded(false);
    client.send(requestOf('AUTH', password) + requestOf('ECHO', 'x'.repeat(20_000)));
    assert.match(client.heard(), /^\+OK\r\n\$20000\r\nx+\r\n$/);
  });
});

test('lines are limited to 64 KiB for every client', () => {
  for (const isAuthenticated of [false, true]) {
    for (const each of packets) {
      for (const [length, isRefused] of [
        [65_535, false],
        [65_536, false],
        [65_537, true],
      ] as const) {
        const { client } = guarded(isAuthenticated);
        client.send(`${'x'.repeat(length)}\n`, each);
        assert.match(
          client.heard(),
          isRefused ? /^-ERR Protocol error: too big inline request/ : /^-(ERR unknown|NOAUTH)/,
        );
        assert.equal(client.isOpen, !isRefused);
      }
    }
  }
});

describe('client-query-buffer-limit', () => {
  const limit = 1024 * 1024;

  test('is exact to the byte for an incomplete request', () => {
    for (const [extra, isOpen] of [
      [-1, true],
      [0, true],
      [1, false],
    ] as const) {
      const server = new TestServer({ 'client-query-buffer-limit': '1mb' });
      const client = server.connect();
      const header = '*2\r\n$4\r\nECHO\r\n$2000000\r\n';
      client.send(header + 'x'.repeat(limit + extra - header.length), 10_007);
      assert.equal(client.isOpen, isOpen);
      if (isOpen) continue;
      assert.match(
        server.log.join('\n'),
        /Closing client that reached max query buffer length: id=1 .* \(qbuf initial bytes: "\*2\\r\\n\$4\\r\\nECHO/,
      );
    }
  });

  test('counts queued commands', () => {
    const server = new TestServer({ 'client-query-buffer-limit': '1mb' });
    const client = server.connect();
    client.ask('MULTI');
    let queued = 0;
    while (client.isOpen && queued < 200) {
      client.say('ECHO', 'x'.repeat(10_000));
      queued++;
    }
    assert.equal(client.isOpen, false);
    assert.ok(queued > 100 && queued < 106, 'about a MiB of requests was queued');
  });
});

describe('unread replies', () => {
  test('are limited to 64 KiB before authentication, even within one packet', () => {
    const reply = '-NOAUTH Authentication required.\r\n';
    const most = Math.floor((64 * 1024) / reply.length);
    for (const isOnePacket of [true, false]) {
      for (const [count, isOpen] of [
        [most, true],
        [most + 1, false],
      ] as const) {
        const { server, client } = guarded(false);
        client.link.read(0);
        if (isOnePacket) client.send('PING\r\n'.repeat(count));
        else for (let i = 0; i < count; i++) client.send('PING\r\n');
        assert.equal(client.isOpen, isOpen);
        assert.equal(server.server.engine.stats.outputLimitDisconnections, isOpen ? 0 : 1);
      }
    }
  });

  test('close a normal client exactly at the hard limit', () => {
    for (const [bytes, isOpen] of [
      [99_999, true],
      [100_000, false],
      [100_001, false],
    ] as const) {
      const server = new TestServer({ 'client-output-buffer-limit': 'normal 100000 0 0' });
      const client = server.connect();
      client.link.read(0);
      const overhead = '$1234\r\n\r\n'.length;
      const pieces = 50;
      const each = Math.floor(bytes / pieces) - overhead;
      const rest = bytes - pieces * (each + overhead);
      for (let i = 0; i < pieces; i++) {
        client.say('ECHO', 'x'.repeat(i === 0 ? each + rest : each));
      }
      assert.equal(client.isOpen, isOpen);
    }
  });

  test('close a client in the middle of a pipeline, and nothing is sent', () => {
    const server = new TestServer({ 'client-output-buffer-limit': 'normal 100000 0 0' });
    server.connect().ask('SET', 'big', 'x'.repeat(10_000));
    const client = server.connect();
    client.send((requestOf('GET', 'big') + requestOf('INCR', 'n')).repeat(15));
    assert.equal(client.heard(), '');
    assert.equal(client.isOpen, false);
    assert.equal(server.connect().ask('GET', 'n'), '$1\r\n9\r\n', 'what came after was not run');
  });

  test('of one command close the client, but the command and its transaction complete', () => {
    const server = new TestServer({ 'client-output-buffer-limit': 'normal 100000 0 0' });
    const writer = server.connect();
    for (let i = 0; i < 20; i++) writer.ask('RPUSH', 'l', 'x'.repeat(10_000));
    const client = server.connect();
    for (const words of [['MULTI'], ['LRANGE', 'l', '0', '-1'], ['SET', 'k', 'v']]) {
      client.ask(...words);
    }
    assert.equal(client.ask('EXEC'), '');
    assert.equal(client.isOpen, false);
    assert.equal(writer.ask('GET', 'k'), '$1\r\nv\r\n');
    assert.deepEqual([...server.server.engine.sessions.keys()], [1]);
    assert.match(
      server.log.join('\n'),
      /Client id=2 .* cmd=exec .* scheduled to be closed ASAP for overcoming of output buffer/,
    );
  });

  test('stop a command with a huge reply early', () => {
    const server = new TestServer({ 'client-output-buffer-limit': 'normal 1mb 0 0' });
    const setup = server.connect();
    setup.ask('HSET', 'h', 'field', 'value');
    setup.ask('SADD', 's', 'member');
    setup.ask('ZADD', 'z', '1', 'member');
    for (const words of [
      ['HRANDFIELD', 'h', '-999999999', 'WITHVALUES'],
      ['SRANDMEMBER', 's', '-999999999'],
      ['ZRANDMEMBER', 'z', '-999999999'],
    ]) {
      const client = server.connect();
      assert.equal(client.ask(...words), '');
      assert.equal(client.isOpen, false);
    }
  });

  test('close a subscriber at the limit of its class, in the middle of a PUBLISH', () => {
    const server = new TestServer({ 'client-output-buffer-limit': 'pubsub 100000 0 0' });
    const [slow, quick, publisher] = [server.connect(), server.connect(), server.connect()];
    for (const client of [slow, quick]) client.ask('SUBSCRIBE', 'c');
    slow.link.read(0);
    for (let i = 0; i < 11; i++) {
      assert.equal(publisher.ask('PUBLISH', 'c', 'x'.repeat(10_000)), i < 10 ? ':2\r\n' : ':1\r\n');
      assert.equal(quick.heard().length, 10_034);
    }
    assert.equal(slow.isOpen, false);
  });

  test("close the client after the soft limit's seconds, with or without traffic", () => {
    const server = new TestServer({ 'client-output-buffer-limit': 'normal 0 50000 3' });
    const client = server.connect();
    client.link.read(0);
    client.say('ECHO', 'x'.repeat(70_000));
    server.advance(3900);
    assert.equal(client.isOpen, true);
    client.link.read(30_000);
    server.advance(1100);
    client.say('ECHO', 'x'.repeat(70_000));
    server.advance(3900);
    assert.equal(client.isOpen, true, 'it was below the limit in between');
    server.advance(1200);
    assert.equal(client.isOpen, false);
  });
});

describe('memory retained for clients', () => {
  const names = (count: number): string[] => Array.from({ length: count }, (_, i) => `name:${i}`);
  const greedy: Readonly<Record<string, (client: TestClient, count: number) => void>> = {
    'channels that they are subscribed to': (client, count) => {
      client.say('SUBSCRIBE', ...names(count));
    },
    'keys that they watch': (client, count) => client.say('WATCH', ...names(count)),
    'keys that they wait for': (client, count) => client.say('BLPOP', ...names(count), '0'),
    'names of their own': (client, count) => {
      client.say('CLIENT', 'SETNAME', 'x'.repeat(512 * count));
    },
  };
  for (const [what, take] of Object.entries(greedy)) {
    test(`is bounded: ${what}`, () => {
      const server = new TestServer();
      const { engine } = server.server;
      const [modest, half, more] = [server.connect(), server.connect(), server.connect()];
      take(modest, 100);
      take(half, 900);
      assert.deepEqual([modest.isOpen, half.isOpen], [true, true]);
      // The client that uses the most memory is closed, whichever client exceeded the limit.
      take(more, 1200);
      assert.deepEqual([modest.isOpen, half.isOpen, more.isOpen], [true, true, false]);
      const others = [server.connect(), server.connect()];
      for (const other of others) take(other, 600);
      assert.deepEqual([modest.isOpen, half.isOpen], [true, false]);
      assert.equal(engine.stats.evictedClients, 2);
      for (const { link } of [modest, half, more, ...others]) link.hangUp();
      assert.equal(engine.heapUse.bytes, 0);
    });
  }

  test('is bounded by aborting the largest transaction, with an error that names the limit', () => {
    const server = new TestServer();
    const [large, small] = [server.connect(), server.connect()];
    large.send(requestOf('MULTI') + requestOf('INCR', 'n').repeat(28_000));
    assert.equal(large.heard(), `+OK\r\n${'+QUEUED\r\n'.repeat(28_000)}`);
    small.send(requestOf('MULTI') + requestOf('INCR', 'n').repeat(2000) + requestOf('EXEC'));
    assert.ok(small.heard().endsWith(':2000\r\n'));
    assert.equal(server.server.engine.heapUse.bytes, 0);
    assert.match(large.ask('INCR', 'n'), /^-OOM transaction too large: .* 29127 commands/);
    assert.match(large.ask('EXEC'), /^-EXECABORT .* because of: OOM transaction too large/);
    assert.equal(large.ask('INCR', 'n'), ':2001\r\n');
  });

  test('is released with the state that needed it', () => {
    const server = new TestServer();
    const client = server.connect();
    const { heapUse } = server.server.engine;
    client.ask('SUBSCRIBE', 'a', 'b', 'a');
    assert.ok(heapUse.bytes > 0);
    client.ask('UNSUBSCRIBE');
    assert.equal(heapUse.bytes, 0);
    for (const end of ['EXEC', 'DISCARD']) {
      client.ask('WATCH', 'k', 'l', 'k');
      client.ask('MULTI');
      client.ask('PING');
      client.ask(end);
      assert.equal(heapUse.bytes, 0);
    }
    client.ask('BLPOP', 'k', 'l', 'k', '0');
    server.connect().ask('RPUSH', 'l', 'x');
    assert.equal(client.heard(), '*2\r\n$1\r\nl\r\n$1\r\nx\r\n');
    client.ask('CLIENT', 'SETNAME', 'me');
    client.ask('RESET');
    assert.equal(heapUse.bytes, 0);
  });
});

test('maxmemory-clients evicts the largest client, unless it has NO-EVICT', () => {
  const server = new TestServer({ 'maxmemory-clients': '500000' });
  const [small, large, staying] = [server.connect(), server.connect(), server.connect()];
  assert.equal(staying.ask('CLIENT', 'NO-EVICT', 'ON'), '+OK\r\n');
  staying.send(`*2\r\n$4\r\nECHO\r\n$300000\r\n${'x'.repeat(200_000)}`);
  large.send(`*2\r\n$4\r\nECHO\r\n$300000\r\n${'x'.repeat(290_000)}`);
  assert.equal(large.isOpen, false);
  server.advance(200);
  assert.deepEqual([small.isOpen, large.isOpen, staying.isOpen], [true, false, true]);
  assert.equal(server.server.engine.stats.evictedClients, 1);
});

test('an incomplete request is reported as parsed arguments plus remaining bytes', () => {
  const server = new TestServer();
  const [client, other] = [server.connect(), server.connect()];
  client.send(`*3\r\n$3\r\nSET\r\n$1\r\nk\r\n$5000\r\n${'v'.repeat(1000)}`);
  const line = other.ask('CLIENT', 'LIST', 'ID', `${client.id}`);
  assert.match(line, / qbuf=1000 qbuf-free=\d+ argv-mem=27 /);
});

test('client memory is accounted as it changes', () => {
  const made = new TestServer({ maxmemory: '1gb' });
  const { clientMemory, engine } = made.server;
  const agrees = (): boolean => {
    let bytes = 0;
    for (const session of engine.sessions.values()) bytes += memoryOf(session);
    return clientMemory.bytes === bytes;
  };
  const [one, other] = [made.connect(), made.connect()];
  one.send(`*2\r\n$4\r\nECHO\r\n$300000\r\n${'x'.repeat(200_000)}`);
  assert.ok(clientMemory.bytes > 200_000 && agrees());
  other.ask('WATCH', 'a', 'b', 'c');
  other.ask('CLIENT', 'KILL', 'ID', `${one.id}`);
  assert.ok(clientMemory.bytes < 200_000 && agrees());
  other.ask('CONFIG', 'SET', 'maxmemory', '0');
  made.connect();
  other.ask('CONFIG', 'SET', 'maxmemory', '1gb');
  assert.ok(agrees());
});

test('a client blocked on a stream is notified at once when it expires or is evicted', () => {
  const noGroup = /^-NOGROUP No such key 's' or consumer group 'g'/;
  const ways: Record<string, (client: TestClient) => string> = {
    expired: (client) => client.ask('PEXPIRE', 's', '50'),
    evicted: (client) => client.ask('CONFIG', 'SET', 'maxmemory', '1'),
  };
  for (const [how, begin] of Object.entries(ways)) {
    const server = new TestServer({ 'maxmemory-policy': 'allkeys-lru' });
    const [client, waiting] = [server.connect(), server.connect()];
    client.ask('XGROUP', 'CREATE', 's', 'g', '$', 'MKSTREAM');
    waiting.say('XREADGROUP', 'GROUP', 'g', 'c', 'BLOCK', '0', 'STREAMS', 's', '>');
    assert.match(begin(client), /^[+:]/, how);
    server.advance(200);
    assert.match(waiting.heard(), noGroup, how);
  }
});

test('a client that has sent QUIT gets nothing after its last reply', () => {
  const server = new TestServer();
  const other = server.connect();
  const begins: Record<string, string[][]> = {
    monitor: [['MONITOR']],
    subscriber: [['SUBSCRIBE', 'c']],
    'cache of keys': [
      ['HELLO', '3'],
      ['CLIENT', 'TRACKING', 'ON'],
      ['GET', 'k'],
    ],
  };
  for (const [name, commands] of Object.entries(begins)) {
    const client = server.connect();
    for (const words of commands) client.ask(...words);
    server.inOneTurn(() => {
      client.say('QUIT');
      other.say('PUBLISH', 'c', 'm');
      other.say('SET', 'k', 'v');
    });
    assert.equal(client.heard(), '+OK\r\n', name);
  }
});
