/**
 * Tests the AOF of a complete server, on a disk that loses unsynced data. A *unit* is one atomic
 * write: a single command, or a transaction from MULTI to EXEC.
 *
 * The tests truncate AOFs at offsets that are up to STARLING_CUT_STEP bytes apart. Set it to 1 to
 * test every offset.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { latin1, latin1Bytes } from '../../../common/base/bytes.ts';
import { extent } from '../../../common/base/extent.conformance.ts';
import { Prng } from '../../../common/base/prng.ts';
import { requestOf } from '../../../server/testing.ts';
import { digestOf, putFile, SimServer, someUnit } from '../testing.ts';

const manifestPath = '/appendonlydir/appendonly.aof.manifest';
const basePath = '/appendonlydir/appendonly.aof.1.base.rdb';
const incrementPath = '/appendonlydir/appendonly.aof.1.incr.aof';
const cutStep = Number(process.env.STARLING_CUT_STEP ?? extent(270, 90));
const on = ['--appendonly', 'yes', '--enable-debug-command', 'yes'];

interface Recorded {
  readonly log: Uint8Array;
  readonly base: Uint8Array;
  readonly manifest: Uint8Array;
  /** The digest after each unit, starting with the empty data set. */
  readonly digests: readonly string[];
  /** The length of the AOF after each unit. */
  readonly lengths: readonly number[];
}

/** Sends `units` random units to a server and records its AOF. */
function record(seed: number, units: number, ...directives: string[]): Recorded {
  const server = new SimServer(seed);
  const random = new Prng(seed);
  server.start([...on, ...directives]);
  assert(server.isReady());
  const digests: string[] = [digestOf(server)];
  const lengths: number[] = [0];
  for (let i = 0; i < units; i++) {
    const unit = someUnit(random);
    server.send(...unit);
    assert.equal(server.answers(unit.length).length, unit.length);
    digests.push(digestOf(server));
    lengths.push(server.content(incrementPath).length);
  }
  return {
    log: server.content(incrementPath),
    base: server.content(basePath),
    manifest: server.content(manifestPath),
    digests,
    lengths,
  };
}

/** Starts a server from the given AOF. */
function startWith({ base, manifest }: Recorded, log: Uint8Array, args = on): SimServer {
  const server = new SimServer(1);
  server.start(args, (platform) => {
    putFile(platform, basePath, base);
    putFile(platform, incrementPath, log);
    return putFile(platform, manifestPath, manifest);
  });
  return server;
}

/** Returns the index of the last complete unit in the first `bytes` bytes of the AOF. */
function wholeUnits({ lengths }: Recorded, bytes: number): number {
  return lengths.findLastIndex((length) => length <= bytes);
}

const recorded = record(7, 60);

function isIdle(server: SimServer): boolean {
  return String(server.ask('INFO', 'persistence')).includes('aof_rewrite_in_progress:0');
}

function manifestOf(server: SimServer): string {
  const bytes = server.content(manifestPath);
  return latin1(bytes, 0, bytes.length);
}

function withCommands(...requests: readonly string[]): Uint8Array {
  const commands = requests.map((request) => requestOf(...request.split(',')));
  return latin1Bytes(latin1(recorded.log, 0, recorded.log.length) + commands.join(''));
}

test('a failing command in the AOF prevents start-up, and the log names the override', () => {
  for (const requests of [
    ['SET,s,x', 'LPUSH,s,y'],
    ['MULTI', 'SELECT,99', 'SET,s,x', 'EXEC'],
    ['RESTORE,s,0,nonsense,REPLACE'],
  ]) {
    const log = withCommands(...requests);
    const server = startWith(recorded, log);
    assert(!server.isReady(), requests.join());
    const advice = /failed at offset \d+ .* propagation-error-behavior to ignore/;
    assert(server.machine.lines.some((line) => advice.test(line)));
    assert.deepEqual(server.content(incrementPath), log);
  }
});

test("an AOF that an earlier release wrote without its primary's IDMP entries loads", () => {
  const log = withCommands('PING,starling:produced m2:xs1:p1:m3:5-1', 'XGROUP,CREATE,xs,g,0');
  assert(startWith(recorded, log).isReady());
  assert(!startWith(recorded, withCommands('XGROUP,CREATE,xs,g,0')).isReady());
});

test('propagation-error-behavior can skip failing AOF commands, or panic', () => {
  const log = withCommands('SET,s,x', 'LPUSH,s,y');
  const server = startWith(recorded, log, [...on, '--propagation-error-behavior', 'ignore']);
  assert(server.isReady());
  assert.match(String(server.ask('INFO', 'stats')), /unexpected_error_replies:1\r\n/);
  assert(server.machine.lines.some((line) => line.includes("its AOF-loading-client: '-WRONGTYPE")));
  const strict = startWith(recorded, log, [...on, '--propagation-error-behavior', 'panic']);
  assert.throws(() => strict.isReady(), /^Bug: This server panicked .* 'lpush'$/);
});

test('a log is loaded, appended to and loaded again', () => {
  const server = startWith(recorded, recorded.log);
  assert(server.isReady());
  assert.equal(digestOf(server), recorded.digests.at(-1));
  server.ask('SELECT', 9);
  server.ask('SET', 'new', 'value');
  const digest = digestOf(server);
  server.machine.stop();
  server.start(on);
  assert(server.isReady());
  assert.equal(digestOf(server), digest);
});

/** Appends to the AOF, starting with a transaction, and checks that it loads again. */
function assertAppendable(server: SimServer, where: string): void {
  server.send(['MULTI'], ['SELECT', 7], ['SET', 'new', where], ['EXEC'], ['APPEND', 'new', '!']);
  server.answers(5);
  const digest = digestOf(server);
  server.machine.stop();
  server.start(on);
  assert(server.isReady(), `${where}, second start`);
  assert.equal(digestOf(server), digest, `${where}, second start`);
}

test('an AOF truncated anywhere loads its complete units, and can be appended to', () => {
  const random = new Prng(3);
  for (const history of [recorded, record(8, 40, '--aof-timestamp-enabled', 'yes')]) {
    const { digests, log } = history;
    for (let cut = 0; cut < log.length; cut += 1 + random.below(cutStep)) {
      const server = startWith(history, log.slice(0, cut));
      assert(server.isReady(), `cut at ${cut}`);
      assert.equal(digestOf(server), digests[wholeUnits(history, cut)], `cut at ${cut}`);
      assertAppendable(server, `cut at ${cut}`);
    }
  }
});

test('zeros that a crash left at the end are truncated', () => {
  const random = new Prng(4);
  const { digests, log } = recorded;
  for (let cut = 1; cut < log.length; cut += 1 + random.below(2 * cutStep - 1)) {
    const torn = new Uint8Array(log.length);
    torn.set(log.subarray(0, cut));
    const server = startWith(recorded, torn);
    assert(server.isReady(), `zeros from ${cut} on`);
    assert.equal(digestOf(server), digests[wholeUnits(recorded, cut)], `zeros from ${cut} on`);
    assertAppendable(server, `zeros from ${cut} on`);
  }
});

test('a truncated AOF prevents start-up with aof-load-truncated no', () => {
  const { lengths, log } = recorded;
  const cut = lengths[20] + 3;
  const args = [...on, '--aof-load-truncated', 'no'];
  const server = startWith(recorded, log.slice(0, cut), args);
  assert.equal(server.isReady(), false);
  assert(server.machine.lines.some((line) => line.includes('Unexpected end of file reading')));
  assert.equal(server.content(incrementPath).length, cut);
});

test('aof-load-corrupt-tail-max-size drops a smaller corrupt tail, with its transaction', () => {
  const { digests, log } = recorded;
  const tail = `${requestOf('MULTI')}${requestOf('SET', 'lost', '1')}junk\r\n${requestOf('EXEC')}`;
  const corrupt = latin1Bytes(latin1(log, 0, log.length) + tail);
  const start = (bytesMax: number) =>
    startWith(recorded, corrupt, [...on, '--aof-load-corrupt-tail-max-size', `${bytesMax}`]);
  const refused = start(tail.length);
  assert.equal(refused.isReady(), false);
  assert.equal(refused.content(incrementPath).length, corrupt.length);
  const server = start(tail.length + 1);
  assert(server.isReady());
  assert(server.machine.lines.some((line) => line.includes(`(remaining ${tail.length})`)));
  assert.equal(digestOf(server), digests.at(-1));
  assertAppendable(server, 'after a corrupt tail');
});

test('an incomplete file that is not the last prevents every start-up, and is not changed', () => {
  const { base, lengths, log, manifest } = recorded;
  const incomplete = log.slice(0, lengths[20] + 3);
  const next = 'appendonly.aof.2.incr.aof';
  const entries = `${latin1(manifest, 0, manifest.length)}file ${next} seq 2 type i\n`;
  const server = new SimServer(1);
  server.start(on, (platform) => {
    putFile(platform, basePath, base);
    putFile(platform, incrementPath, incomplete);
    putFile(platform, `/appendonlydir/${next}`, log);
    return putFile(platform, manifestPath, latin1Bytes(entries));
  });
  assert.equal(server.isReady(), false);
  assert(server.machine.lines.some((line) => line.includes('is not the last file')));
  assert.deepEqual(server.content(incrementPath), incomplete);
  server.start(on);
  assert.equal(server.isReady(), false);
});

test('invalid data prevents start-up, and the AOF is left unchanged', () => {
  const { lengths, log } = recorded;
  const broken = log.slice();
  broken[lengths[20]] = '!'.charCodeAt(0);
  const server = startWith(recorded, broken);
  assert.equal(server.isReady(), false);
  const { lines } = server.machine;
  assert(lines.at(-1)?.includes('Bad file format reading the append'));
  assert(lines.some((line) => line.includes(`offset ${lengths[20]} is not a valid command`)));
  assert.deepEqual(server.content(incrementPath), broken);
});

test('an AOF whose line endings became LF, wholly or at its end, is left unchanged', () => {
  const { lengths, log } = recorded;
  const text = latin1(log, 0, log.length);
  const asText = (from: string): string => from.replaceAll('\r\n', '\n');
  const good = text.slice(0, lengths[20]);
  for (const changed of [asText(text), good + asText('*1\r\n$4\r\nPING\r\n'), `${good}*1\n`]) {
    const server = startWith(recorded, latin1Bytes(changed));
    assert.equal(server.isReady(), false);
    const { lines } = server.machine;
    assert(lines.some((line) => line.includes('Bad file format reading the append')));
    assert(lines.some((line) => line.includes('line endings are no longer CRLF')));
    assert.deepEqual(server.content(incrementPath), latin1Bytes(changed));
  }
});

test('an old-format AOF that cannot be loaded is neither moved nor changed', () => {
  const text = '*2\n$6\nSELECT\n$1\n0\n*3\n$3\nSET\n$4\nuser\n$3\nann\n';
  const zeros = '\0'.repeat(100);
  for (const changed of [text, zeros]) {
    const server = new SimServer(1);
    const bytes = latin1Bytes(changed);
    server.start(on, (platform) => putFile(platform, '/appendonly.aof', bytes));
    assert.equal(server.isReady(), false);
    assert(server.machine.lines.some((line) => line.includes('Bad file format reading')));
    assert.deepEqual(server.content('/appendonly.aof'), bytes);
    assert.deepEqual(server.platform?.disk.readDirectoryNow('/'), ['appendonly.aof']);
  }
});

test('an unknown command prevents start-up', () => {
  const server = startWith(recorded, latin1Bytes('*1\r\n$5\r\nbla\r\n\r\n'));
  assert.equal(server.isReady(), false);
  assert(server.machine.lines.some((line) => line.includes("Unknown command 'bla")));
});

test('annotations are skipped, and an incomplete one is truncated', () => {
  const text = '#TS:1700000000\r\n*3\r\n$3\r\nSET\r\n$1\r\na\r\n$1\r\n1\r\n#TS:17';
  const server = startWith(recorded, latin1Bytes(text));
  assert(server.isReady());
  assert.equal(server.ask('GET', 'a'), '1');
  const left = server.content(incrementPath);
  assert.equal(latin1(left, 0, left.length), text.slice(0, -6));
});

test('a client that connects while a short AOF loads waits for the data', () => {
  const text = '*3\r\n$3\r\nSET\r\n$1\r\na\r\n$1\r\n1\r\n'.repeat(3);
  const server = startWith(recorded, latin1Bytes(text), [...on, '--key-load-delay', '20000']);
  assert.equal(server.ask('GET', 'a'), '1');
});

test('clients get -LOADING while an AOF loads', () => {
  const server = startWith(recorded, recorded.log, [...on, '--key-load-delay', '20000']);
  assert.equal(server.ask('GET', 'x'), '-LOADING Redis is loading the dataset in memory');
  assert.match(
    String(server.ask('INFO', 'persistence')),
    /loading:1\r\n[\s\S]*loading_total_bytes:\d/,
  );
  assert.equal(server.ask('PING'), '-LOADING Redis is loading the dataset in memory');
  assert(server.isReady());
  assert.equal(digestOf(server), recorded.digests.at(-1));
});

test('a single-file AOF is moved into the AOF directory', () => {
  const server = new SimServer(1);
  server.start(on, (platform) => putFile(platform, '/appendonly.aof', recorded.log));
  assert(server.isReady());
  assert.equal(digestOf(server), recorded.digests.at(-1));
  const manifest = server.content(manifestPath);
  assert.equal(
    latin1(manifest, 0, manifest.length),
    'file appendonly.aof seq 1 type b\nfile appendonly.aof.1.incr.aof seq 1 type i\n',
  );
  assert.deepEqual(server.content('/appendonlydir/appendonly.aof'), recorded.log);
});

test('a missing file that the manifest lists prevents start-up', () => {
  const server = new SimServer(1);
  server.start(on, (platform) => {
    putFile(platform, basePath, recorded.base);
    return putFile(platform, manifestPath, recorded.manifest);
  });
  assert.equal(server.isReady(), false);
  assert(server.machine.lines.some((line) => line.includes('Unable to obtain the AOF file')));
});

test('a rewritten base in either format and the later increments restore the data set', () => {
  for (const form of ['yes', 'no']) {
    const server = new SimServer(8);
    const random = new Prng(8);
    const args = [...on, '--aof-use-rdb-preamble', form];
    server.start(args);
    assert(server.isReady());
    const change = (): void => {
      const unit = someUnit(random);
      server.send(...unit);
      server.answers(unit.length);
    };
    for (let i = 0; i < 300; i++) server.ask('RPUSH', 'long', i);
    for (let round = 0; round < 3; round++) {
      for (let i = 0; i < 40; i++) change();
      server.ask('BGREWRITEAOF');
      for (let i = 0; i < 40 || !isIdle(server); i++) change();
    }
    const kind = form === 'yes' ? 'rdb' : 'aof';
    assert.equal(
      manifestOf(server),
      `file appendonly.aof.4.base.${kind} seq 4 type b\n` +
        'file appendonly.aof.4.incr.aof seq 4 type i\n',
    );
    const digest = digestOf(server);
    server.machine.stop();
    server.start(args);
    assert(server.isReady());
    assert.equal(digestOf(server), digest);
    const { disk } = server.platform ?? {};
    assert.deepEqual(disk?.readDirectoryNow('/appendonlydir'), [
      `appendonly.aof.4.base.${kind}`,
      'appendonly.aof.4.incr.aof',
      'appendonly.aof.manifest',
    ]);
  }
});

test('an AOF enabled at run time starts with the whole data set', () => {
  const server = new SimServer(9);
  const random = new Prng(9);
  server.start([...on, '--appendonly', 'no']);
  assert(server.isReady());
  const change = (): void => {
    const unit = someUnit(random);
    server.send(...unit);
    server.answers(unit.length);
  };
  for (let i = 0; i < 30; i++) change();
  assert.equal(server.ask('CONFIG', 'SET', 'appendonly', 'yes'), 'OK');
  for (let i = 0; i < 30 || !isIdle(server); i++) change();
  for (let i = 0; i < 10; i++) change();
  const digest = digestOf(server);
  server.machine.stop();
  server.start(on);
  assert(server.isReady());
  assert.equal(digestOf(server), digest);
  assert.equal(server.ask('CONFIG', 'SET', 'appendonly', 'no'), 'OK');
  change();
  server.machine.stop();
  server.start(on);
  assert(server.isReady());
  assert.equal(digestOf(server), digest, 'what changed while the log was off is not in it');
});

test('an AOF that has grown enough is rewritten automatically', () => {
  const server = new SimServer(10);
  server.start([...on, '--auto-aof-rewrite-min-size', '2000']);
  assert(server.isReady());
  const value = 'x'.repeat(100);
  for (let i = 0; i < 30; i++) server.ask('SET', 'k', value);
  server.advance(1000);
  assert(server.machine.lines.some((line) => line.includes('Starting automatic rewriting of AOF')));
  assert.equal(isIdle(server), true);
  assert.match(manifestOf(server), /base\.rdb seq 2 type b/);
});

test('a running rewrite restarts when the AOF is enabled, and on FLUSHALL', () => {
  const server = new SimServer(13);
  const slow = ['--enable-debug-command', 'yes', '--rdb-key-save-delay', '1000'];
  server.start(slow);
  assert(server.isReady());
  server.ask('DEBUG', 'POPULATE', 1000);
  const count = (text: string): number =>
    server.machine.lines.filter((line) => line.includes(text)).length;
  assert.equal(server.ask('BGREWRITEAOF'), 'Background append only file rewriting started');
  assert.equal(server.ask('CONFIG', 'SET', 'appendonly', 'yes'), 'OK');
  server.ask('SET', 'a', '1');
  server.advance(300);
  assert.equal(count('rewriting started by pid'), 2);
  server.ask('FLUSHALL');
  server.ask('SET', 'b', '2');
  server.advance(300);
  assert.equal(count('Background AOF rewrite finished successfully'), 1);
  server.machine.stop();
  server.start([...slow, '--appendonly', 'yes']);
  assert(server.isReady());
  assert.deepEqual(server.ask('KEYS', '*'), ['b']);
});
