/**
 * Compares the output and exit status of starling-check-rdb and redis-check-rdb on valid, truncated
 * and corrupt files. `COMPAT_CHECK_RDB` overrides the program in PATH, `COMPAT_REDIS` selects the
 * server that creates the files, and `COMPAT_CHECKS` sets the number of corrupt files.
 */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { gunzipSync } from 'node:zlib';
import { shippedProgram } from '../../scripts/bundle.ts';
import { repetitions } from '../../src/common/base/extent.conformance.ts';
import { Prng } from '../../src/common/base/prng.ts';
import { RdbCheck } from '../../src/tools/check-rdb/check.ts';
import { Input } from '../../src/tools/file-input.ts';
import { scratchDirectory } from '../system/program.ts';
import type { Words } from './differential/wire.ts';
import { Peer } from './peer.ts';
import { dataSet } from './rdb-data.ts';

const peerProgram = process.env.COMPAT_CHECK_RDB ?? 'redis-check-rdb';
const peerServer = process.env.COMPAT_REDIS?.split(':')[0] ?? 'redis-server';
const ownProgram = await shippedProgram('starling-check-rdb');
const runs = Number(process.env.COMPAT_CHECKS ?? repetitions(40));

interface Ran {
  readonly isGood: boolean;
  readonly output: string;
}

/** Removes what varies between runs, and Redis's source locations. */
function plain(output: string): string {
  return (
    output
      .replace(/^\d+:C [^#]*# /gm, '# ')
      .replace(/^# rdb\w+ failed allocating.*\n/gm, '')
      .replace(/rdb\.c:\d+/g, 'rdb.c:0')
      // Redis 7.0 supports this type but has no name for it.
      .replace('Reading type 19 (unknown)', 'Reading type 19 (stream-v2)')
  );
}

function byPeer(path: string): Ran {
  const { status, stdout } = spawnSync(peerProgram, [path]);
  return { isGood: status === 0, output: plain(stdout.toString('latin1')) };
}

function byUs(path: string): Ran {
  const lines = [`[offset 0] Checking RDB file ${path}`];
  const file = new Input(path, 'r');
  const check = new RdbCheck(file, {
    print: (line) => lines.push(line),
    warn: (line) => lines.push(`# ${line}`),
    nowMs: Date.now(),
  });
  const isGood = check.run() === 'good';
  file.close();
  return { isGood, output: plain(`${lines.join('\n')}\n`) };
}

/** Values of types that are only skipped. */
const others: Words[] = [
  ['SELECT', '0'],
  ['FUNCTION', 'LOAD', "#!lua name=l\nredis.register_function('f', function() return 1 end)"],
  ['XADD', 'stream', '1-1', 'field', 'value'],
  ['XADD', 'stream', '1-2', 'field', 'x'.repeat(300)],
  ['XGROUP', 'CREATE', 'stream', 'group', '0'],
  ['XREADGROUP', 'GROUP', 'group', 'one', 'COUNT', '1', 'STREAMS', 'stream', '>'],
  ['XREADGROUP', 'GROUP', 'group', 'two', 'COUNT', '1', 'STREAMS', 'stream', '>'],
  ['SET', 'gone', 'soon', 'PX', '1'],
  ['SET', 'stays', 'long', 'PX', '100000000'],
];

async function madeFile(t: TestContext, seed: number): Promise<{ path: string; bytes: Buffer }> {
  const directory = scratchDirectory(t);
  const args = seed % 2 === 0 ? ['--rdbcompression', 'no'] : [];
  const peer = await Peer.start(t, peerServer, directory, args);
  await peer.run(...others, ...dataSet(seed, 20));
  await peer.text('SAVE');
  const path = join(directory, 'dump.rdb');
  return { path, bytes: readFileSync(path) };
}

/**
 * Returns a file that `madeFile` once created and that is stored in the repository. Redis writes
 * hash tables in a different order on every run, so a seed damages the same bytes each time only if
 * the file is fixed.
 */
function storedFile(t: TestContext, name: string): { path: string; bytes: Buffer } {
  const stored = new URL(`../golden/rdb/redis-7.0-${name}.rdb.gz`, import.meta.url);
  return { path: join(scratchDirectory(t), 'dump.rdb'), bytes: gunzipSync(readFileSync(stored)) };
}

test('a valid file and its summary', async (t) => {
  const { path } = await madeFile(t, 1);
  const peer = byPeer(path);
  assert.ok(peer.isGood);
  assert.deepEqual(byUs(path), peer);
  const { status, stdout } = spawnSync(process.execPath, [ownProgram, path]);
  const output = plain(stdout.toString('latin1'));
  assert.equal(status, 0);
  assert.equal(output.slice(0, peer.output.length), peer.output);
  const rest = output.slice(peer.output.length);
  assert.match(rest, /^\[summary\] hash: keys=\d+, file_bytes=\d+, memory_bytes=\d+\n/);
  assert.match(rest, /^\[summary\] stream: keys=1, /m);
  assert.match(
    rest,
    /^\[biggest\] "long" db=0, type=string, file_bytes=\d+, memory_bytes=200\d+$/m,
  );
});

test('invalid arguments and missing files', (t) => {
  const directory = scratchDirectory(t);
  for (const args of [[], ['a', 'b'], ['missing'], ['.']]) {
    const [peer, own] = [[peerProgram], [process.execPath, ownProgram]].map(([program, ...first]) =>
      spawnSync(program, [...first, ...args], { cwd: directory }),
    );
    assert.equal(own.status, peer.status);
    assert.equal(own.stdout.toString(), peer.stdout.toString());
    const usageOf = (text: Buffer): string => text.toString().replace(/Usage: \S+/, 'Usage:');
    assert.equal(usageOf(own.stderr), usageOf(peer.stderr));
  }
});

test('a file truncated at any byte', (t) => {
  const { bytes, path } = storedFile(t, 'plain');
  const random = new Prng(1);
  for (let i = 0; i < runs; i++) {
    writeFileSync(path, bytes.subarray(0, i < 15 ? i : random.below(bytes.length)));
    assert.deepEqual(byUs(path), byPeer(path));
  }
});

test('a file with a corrupt byte', (t) => {
  for (const seed of [3, 4]) {
    const { bytes, path } = storedFile(t, seed === 3 ? 'compressed' : 'plain');
    const random = new Prng(seed);
    for (let i = 0; i < runs; i++) {
      const at = random.below(random.chance(0.3) ? 2000 : bytes.length);
      const damaged = Buffer.from(bytes);
      damaged[at] ^= 1 << random.below(8);
      writeFileSync(path, damaged);
      const own = byUs(path);
      const peer = byPeer(path);
      // Redis accepts a non-numeric score, and reads it as 0 on access.
      const isScore = own.output.includes('Zset listpack integrity check failed.');
      if (isScore && peer.output.includes('RDB CRC error')) continue;
      // Redis reports an invalid score in the old text format as EOF; Starling names the problem.
      const isText = own.output.includes('A score is not a number');
      if (isText && peer.output.includes('Unexpected EOF reading RDB file')) continue;
      assert.equal(own.isGood, peer.isGood, `${seed}: byte ${at}`);
      assert.equal(own.output, peer.output, `${seed}: byte ${at}`);
    }
  }
});

test('a string whose declared length is impossible', (t) => {
  const path = join(scratchDirectory(t), 'dump.rdb');
  for (const length of ['80ffffffff', '817fffffffffffffff', 'c380ffffffff05']) {
    const value = Buffer.from(`000161${length}616263`, 'hex');
    writeFileSync(path, Buffer.concat([Buffer.from('REDIS0010'), value]));
    assert.deepEqual(byUs(path), byPeer(path), length);
  }
});

test('a stream truncated at any byte', async (t) => {
  const directory = scratchDirectory(t);
  const peer = await Peer.start(t, peerServer, directory, []);
  await peer.run(...others.slice(2, 7));
  await peer.text('SAVE');
  const path = join(directory, 'dump.rdb');
  const bytes = readFileSync(path);
  for (let end = bytes.indexOf('stream'); end < bytes.length; end++) {
    writeFileSync(path, bytes.subarray(0, end));
    assert.deepEqual(byUs(path), byPeer(path), `${end}`);
  }
});
