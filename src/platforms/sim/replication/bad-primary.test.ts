/**
 * Primaries that misbehave at each step of replication. The replica must log the reason, keep
 * serving its data, and retry in time.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { latin1, latin1Bytes } from '../../../common/base/bytes.ts';
import type { Connection } from '../../../common/platform/network.ts';
import { encodeRequests } from '../../../common/resp/request-writer.ts';
import { requestOf } from '../../../server/testing.ts';
import { loadsFromSocket } from '../../../topologies/replication/replica/payload-receiver.ts';
import { SimServer } from '../testing.ts';

const port = 7000;
const id = 'a'.repeat(40);
const mark = 'm'.repeat(40);
const handshake = '+PONG\r\n+OK\r\n+OK\r\n+OK\r\n';
const full = `${handshake}+FULLRESYNC ${id} 100\r\n`;
const timeoutMs = 130_000;

interface Misbehaviour {
  readonly what: string;
  /** The data that the primary sends on a new connection, before it goes silent or disconnects. */
  readonly sends: readonly string[];
  readonly hangsUp?: boolean;
  /** The data that the primary sends on later connections. The default is `sends`. */
  readonly sendsAgain?: readonly string[];
  /** The log line expected from the replica. */
  readonly log: RegExp;
  /**
   * For each `repl-diskless-load` mode, the replica's reply for an existing key afterwards, if that
   * reply is not the key's old value. The reply can change for two reasons. A complete RDB file
   * replaces the data. Also, the replica does not serve its data while it loads a data set from
   * another replication history.
   */
  readonly answers?: Readonly<Record<string, string | null>>;
}

const misbehaviours: readonly Misbehaviour[] = [
  { what: 'says nothing', sends: [], log: /Timeout connecting to the MASTER/ },
  { what: 'hangs up', sends: [], hangsUp: true, log: /did not respond to command during SYNC/ },
  { what: 'greets with garbage', sends: ['\0\x01\xff\r\n'], log: /Error reply to PING/ },
  { what: 'never ends its line', sends: ['+', 'x'.repeat(100_000)], log: /a line longer than/ },
  {
    what: 'wants a password',
    sends: ['+PONG\r\n', '-NOAUTH x\r\n', '-NOAUTH x\r\n', '-NOAUTH x\r\n', '-NOAUTH x\r\n'],
    log: /Unexpected reply to PSYNC/,
  },
  { what: 'names no stream', sends: [`${handshake}+FULLRESYNC\r\n`], log: /wrong \+FULLRESYNC/ },
  { what: 'sends no data', sends: [full], log: /Timeout receiving bulk data/ },
  {
    what: 'sends an error',
    sends: [`${full}-ERR no\r\n`],
    log: /aborted replication with an error/,
  },
  { what: 'sends a bad length', sends: [`${full}$-7\r\n`], log: /Bad protocol from MASTER/ },
  { what: 'sends no header', sends: [`${full}hello\r\n`], log: /the first byte is not '\$'/ },
  {
    what: 'stalls half way',
    sends: [`${full}$9007199254740991\r\nREDIS`],
    log: /Timeout receiving bulk/,
    answers: { swapdb: '-LOADING Redis is loading the dataset in memory' },
  },
  { what: 'hangs up half way', sends: [`${full}$100\r\nREDIS`], hangsUp: true, log: /I\/O error/ },
  {
    what: 'sends an invalid RDB file',
    sends: [`${full}$9\r\nNOTREDIS!`],
    log: /Failed trying to load/,
  },
  { what: 'sends next to nothing', sends: [`${full}$3\r\nRED`], log: /Unexpected EOF/ },
  {
    what: 'sends a file of a later version',
    sends: [`${full}$1000\r\nREDIS0099`],
    log: /Can't handle RDB format version 99/,
  },
  {
    what: 'completes an invalid RDB file',
    sends: [`${full}$EOF:${mark}\r\nREDIS0011${mark}`],
    log: /Failed trying to load/,
    answers: { disabled: null },
  },
  {
    what: 'continues with garbage',
    sends: [`${handshake}+CONTINUE ${id}\r\n`, 'garbage\r\n'],
    log: /master stream corruption/,
  },
  {
    what: 'continues with too much data',
    sends: [`${handshake}+CONTINUE ${id}\r\n*3000000000\r\n`],
    log: /master stream corruption/,
  },
];

/** An RDB file with an unknown value type. */
const strangeFile = 'REDIS0011\xfe\x00\xc8\x01k\x01v\xff';

class BadPrimary {
  readonly server = new SimServer(1);
  connections = 0;
  latest: Connection | undefined;
  readonly #misdeed: Misbehaviour;

  constructor(misbehaviour: Misbehaviour) {
    this.#misdeed = misbehaviour;
    const machine = this.server.world.addMachine('primary');
    const { network } = machine.boot();
    network.listen(
      { host: machine.address, port, backlog: 10 },
      (connection) => this.#accept(connection),
      () => {},
    );
  }

  #accept(connection: Connection): void {
    this.connections++;
    this.latest = connection;
    let sent = 0;
    const { hangsUp, sends: first, sendsAgain = first } = this.#misdeed;
    const sends = this.connections === 1 ? first : sendsAgain;
    connection.handler = {
      received: () => {
        if (sent < sends.length) {
          // A replica that loads from the socket sends one more REPLCONF.
          const { server } = this.server;
          const extra = server !== undefined && loadsFromSocket(server) ? '+OK\r\n' : '';
          const bytes = latin1Bytes(sends[sent++].replace('+PONG\r\n', `$&${extra}`));
          connection.write(bytes, 0, bytes.length);
        }
        if (sent === sends.length && hangsUp === true) connection.end();
      },
      drained() {},
      closed() {},
    };
  }
}

const library = `#!lua name=old
redis.register_function{
  function_name = 'old', callback = function() return 'value' end, flags = {'no-writes'}
}`;

for (const load of ['disabled', 'swapdb']) {
  for (const misbehaviour of misbehaviours) {
    test(`a primary that ${misbehaviour.what} (${load})`, () => {
      const primary = new BadPrimary(misbehaviour);
      const { server } = primary;
      const { address } = server.world.machineAt('10.0.0.3') ?? { address: '' };
      server.start(['--repl-diskless-load', load]);
      assert.ok(server.isReady());
      server.ask('SET', 'old', 'value');
      server.ask('FUNCTION', 'LOAD', library);
      server.ask('REPLICAOF', address, port);
      server.advance(timeoutMs);
      const { lines } = server.machine;
      assert.ok(
        lines.some((line) => misbehaviour.log.test(line)),
        lines.slice(-12).join('\n'),
      );
      const { [load]: answer = 'value' } = misbehaviour.answers ?? {};
      assert.equal(server.ask('GET', 'old'), answer);
      assert.equal(server.ask('FCALL', 'old', '0'), answer ?? '-ERR Function not found');
      assert.ok(primary.connections > 1, 'it tries again');
      assert.ok(primary.connections < 500, `${primary.connections} connections`);
    });
  }
}

test('the log says where a diskless load was interrupted', () => {
  const [misbehaviour] = misbehaviours.filter(({ what }) => what === 'hangs up half way');
  const { server } = new BadPrimary(misbehaviour);
  server.start(['--repl-diskless-load', 'swapdb']);
  assert.ok(server.isReady());
  server.ask('REPLICAOF', '10.0.0.3', port);
  server.advance(timeoutMs);
  assert.match(
    server.machine.lines.join('\n'),
    /Internal error in RDB reading offset 0, .*Unexpected EOF/,
  );
});

/** Returns an RDB payload as a primary sends it. */
function copy(): string {
  const source = new SimServer(2);
  source.start([]);
  assert.ok(source.isReady());
  source.ask('SET', 'in', 'the file');
  assert.equal(source.ask('SAVE'), 'OK');
  const file = source.content('/dump.rdb');
  return `$${file.length}\r\n${latin1(file, 0, file.length)}`;
}

for (const load of ['disabled', 'on-empty-db', 'swapdb', 'flushdb']) {
  test(`the stream may start in the same read as the end of the RDB payload (${load})`, () => {
    const data = `${full}${copy()}`;
    const stream = latin1Bytes('*3\r\n$3\r\nSET\r\n$6\r\nbehind\r\n$2\r\nit\r\n');
    const sends = [data + latin1(stream, 0, stream.length)];
    const { server } = new BadPrimary({ what: '', sends, log: /./ });
    server.start(['--repl-diskless-load', load]);
    assert.ok(server.isReady());
    if (load === 'flushdb') server.ask('MSET', 'in', 'the old data', 'old', 1);
    server.ask('REPLICAOF', server.world.machineAt('10.0.0.3')?.address ?? '', port);
    server.advance(3000);
    assert.equal(server.ask('GET', 'in'), 'the file');
    assert.equal(server.ask('GET', 'behind'), 'it');
    assert.equal(server.ask('GET', 'old'), null);
    assert.match(String(server.ask('INFO', 'replication')), /slave_repl_offset:133\r\n/);
  });
}

test('an earlier state of the same history is served unchanged during a full sync', () => {
  const primary = new BadPrimary({
    what: '',
    sends: [full + copy()],
    // The replica also asks for the primary's replication history. The primary replies with an
    // error.
    sendsAgain: [`${handshake}-ERR no\r\n+FULLRESYNC ${id} 100\r\n$1000\r\nREDIS0011`],
    log: /./,
  });
  const { server } = primary;
  server.start(['--repl-diskless-load', 'swapdb']);
  assert.ok(server.isReady());
  server.ask('REPLICAOF', server.world.machineAt('10.0.0.3')?.address ?? '', port);
  server.advance(3000);
  primary.latest?.end();
  server.advance(3000);
  assert.match(String(server.ask('INFO', 'persistence')), /loading:0\r\nasync_loading:1/);
  assert.equal(server.ask('GET', 'in'), 'the file');
  for (const words of [
    ['REPLICAOF', 'NO', 'ONE'],
    ['CONFIG', 'SET', 'appendonly', 'yes'],
  ]) {
    assert.match(String(server.ask(...words)), /LOADING/);
  }
});

function infoOf(server: SimServer): string {
  return String(server.ask('INFO', 'replication'));
}

for (const load of ['disabled', 'swapdb']) {
  test(`a payload that cannot be loaded is requested again with backoff (${load})`, () => {
    const sends = [`${full}$${strangeFile.length}\r\n${strangeFile}`];
    const primary = new BadPrimary({ what: '', sends, log: /./ });
    const { server } = primary;
    server.start(['--repl-diskless-load', load]);
    assert.ok(server.isReady());
    const { address } = server.world.machineAt('10.0.0.3') ?? { address: '' };
    server.ask('REPLICAOF', address, port);
    const counts = [10, 100, 1000].map((seconds) => {
      server.advance(seconds * 1000);
      return primary.connections;
    });
    // Retries come after 0, 0, 1, 3 and 7 s, then 15, 31 and 63 s, then up to five minutes apart.
    assert.ok(counts[0] <= 6 && counts[1] <= 9 && counts[2] <= 14, counts.join());
    assert.ok(counts[2] > counts[1], 'it keeps retrying');
    const info = infoOf(server);
    assert.match(info, /master_link_setback:.*200/);
    assert.match(info, /master_link_retry_seconds:[1-9]/);
    assert.match(info, /slave_priority:0\r\n/);
    server.ask('REPLICAOF', address, port);
    server.advance(500);
    assert.ok(primary.connections > counts[2], 'REPLICAOF retries immediately');
  });
}

test("a payload that cannot be loaded leaves the replica's file, which a restart loads", () => {
  const sends = [`${full}$${strangeFile.length}\r\n${strangeFile}`];
  const primary = new BadPrimary({ what: '', sends, log: /./ });
  const { server } = primary;
  const args = ['--save', '1 1'];
  server.start(args);
  assert.ok(server.isReady());
  server.ask('SET', 'old', 'value');
  assert.equal(server.ask('SAVE'), 'OK');
  server.ask('SET', 'other', 'value');
  server.ask('REPLICAOF', server.world.machineAt('10.0.0.3')?.address ?? '', port);
  server.advance(20_000);
  assert.equal(server.ask('DBSIZE'), 0);
  server.send(['SHUTDOWN']);
  assert.ok(server.world.runUntil(() => !server.machine.isRunning, 10_000_000));
  server.start(args);
  assert.ok(server.isReady());
  assert.equal(server.ask('GET', 'old'), 'value');
});

const before = requestOf('SET', 'old', 'new');
const strange = requestOf('NO-SUCH', 'x\r\n');
const after = requestOf('SET', 'old', 'newer');
const goOn = `${handshake}+CONTINUE ${id}\r\n`;

for (const [what, request] of [
  ['an unknown command', strange],
  ['an unknown command in a transaction', requestOf('MULTI') + strange + requestOf('EXEC')],
  ['an option that is not known', requestOf('SET', 'old', 'x', 'SINCE', '1')],
  ['a subcommand that is not known', requestOf('OBJECT', 'NO-SUCH', 'x')],
  ['a database that there is not', requestOf('SELECT', '77')],
]) {
  test(`a replica stops before ${what}`, () => {
    const sends = [goOn, before + request + after];
    // On reconnecting, the replica also asks for the primary's replication history, and gets an
    // error.
    const sendsAgain = [`${handshake}-ERR no\r\n+CONTINUE ${id}\r\n${request}${after}`];
    const primary = new BadPrimary({ what: '', sends, sendsAgain, log: /./ });
    const { server } = primary;
    server.start([]);
    assert.ok(server.isReady());
    const { address } = server.world.machineAt('10.0.0.3') ?? { address: '' };
    server.ask('REPLICAOF', address, port);
    server.advance(500);
    assert.match(String(server.ask('GET', 'old')), /^-MASTERDOWN Replication has stopped/);
    assert.equal(primary.connections, 1);
    const info = infoOf(server);
    assert.match(info, /master_link_status:down/);
    assert.match(info, /master_link_setback:ERR [^\r]+\r\nmaster_link_retry_seconds:1\r\n/);
    assert.match(info, /slave_priority:0\r\n/);
    assert.match(info, new RegExp(`slave_repl_offset:${before.length}\r\n`));
    assert.match(String(server.ask('INFO', 'stats')), /unexpected_error_replies:1\r\n/);
    assert.ok(server.machine.lines.some((line) => line.includes('Replication stopped')));
    server.ask('CONFIG', 'SET', 'propagation-error-behavior', 'ignore');
    server.advance(2000);
    assert.equal(server.ask('GET', 'old'), 'newer');
    const healed = infoOf(server);
    assert.match(healed, /master_link_status:up/);
    assert.match(healed, /slave_priority:100\r\n/);
  });
}

test('a replica configured to panic does so, unless it is writable', () => {
  for (const isReadOnly of [true, false]) {
    const sends = [goOn, strange];
    const { server } = new BadPrimary({ what: '', sends, log: /./ });
    const readOnly = ['--replica-read-only', isReadOnly ? 'yes' : 'no'];
    server.start(['--propagation-error-behavior', 'panic-on-replicas', ...readOnly]);
    assert.ok(server.isReady());
    const { address } = server.world.machineAt('10.0.0.3') ?? { address: '' };
    server.ask('REPLICAOF', address, port);
    if (isReadOnly) assert.throws(() => server.advance(2000), /^Bug: This replica panicked/);
    else server.advance(2000);
    const isTold = server.machine.lines.some((line) => line.includes('Guru Meditation: This rep'));
    assert.equal(isTold, isReadOnly);
  }
});

// Starling 0.2.0 drops the TTLs of moved and stored members, and Redis 8.12 carries them.
for (const [name, version, field, expected] of [
  ['Starling 0.2.0', '8.8.0', 'former_replids:\r\n', -1],
  ['Redis 8.12', '8.12.0', '', 4e12],
] as const) {
  test(`a replica gives members the TTLs that ${name} gives them`, () => {
    const moves = (suffix: string): string => {
      const requests = [
        'SADDEX s PXAT 4000000000000 MEMBERS 1 a',
        `SUNIONSTORE stored${suffix} s`,
        `SMOVE s moved${suffix} a`,
      ];
      const bytes = encodeRequests(requests.map((request) => request.split(' ')));
      return latin1(bytes, 0, bytes.length);
    };
    const aux = `\xfa\x09redis-ver${String.fromCharCode(version.length)}${version}`;
    const file = `REDIS0011${aux}\xff${'\0'.repeat(8)}`;
    const ids = `master_replid:${id}\r\nmaster_replid2:${'0'.repeat(40)}\r\n`;
    const info = `${ids}master_repl_offset:9999\r\nsecond_repl_offset:-1\r\n${field}`;
    const { server } = new BadPrimary({
      what: '',
      sends: [`${full}$${file.length}\r\n${file}${moves('1')}`],
      sendsAgain: [`${handshake}$${info.length}\r\n${info}\r\n+CONTINUE ${id}\r\n${moves('2')}`],
      log: /./,
    });
    // The second start resumes from the RDB file that the first one saved.
    for (const suffix of ['1', '2']) {
      server.start(['--replicaof', '10.0.0.3', String(port)]);
      assert.ok(server.isReady());
      server.advance(3000);
      for (const key of [`stored${suffix}`, `moved${suffix}`]) {
        assert.deepEqual(server.ask('SPEXPIRETIME', key, 'MEMBERS', 1, 'a'), [expected], key);
      }
      server.ask('SHUTDOWN', 'SAVE');
    }
  });
}
