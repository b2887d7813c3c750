/**
 * Compares starling-check-aof with redis-check-aof on valid and corrupt files: the output, the exit
 * status and the repaired files.
 */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { shippedProgram } from '../../scripts/bundle.ts';
import { extent } from '../../src/common/base/extent.conformance.ts';
import { Prng } from '../../src/common/base/prng.ts';
import { encodeRequest } from '../../src/common/resp/request-writer.ts';
import {
  fillAsOldServers,
  saved,
  testKeyspace,
} from '../../src/database/persistence/rdb/testing.ts';
import { rdbVersions } from '../../src/database/persistence/rdb/types.ts';

const peerProgram = process.env.COMPAT_CHECK_AOF ?? 'redis-check-aof';
/** The bundle, because it starts much faster than the compiled modules. */
const ownProgram = await shippedProgram('starling-check-aof');

type Files = Readonly<Record<string, string>>;

interface Ran {
  readonly code: number | null;
  readonly output: string;
  readonly files: Files;
}

function request(...words: string[]): string {
  return Buffer.from(encodeRequest(words)).toString('latin1');
}

function run(
  t: TestContext,
  command: readonly string[],
  files: Files,
  args: readonly string[],
): Ran {
  const directory = mkdtempSync(join(tmpdir(), 'check-'));
  t.after(() => rmSync(directory, { recursive: true, force: true }));
  mkdirSync(join(directory, 'aof'));
  for (const [name, text] of Object.entries(files)) {
    writeFileSync(join(directory, 'aof', name), text, 'latin1');
  }
  const ran = spawnSync(command[0], [...command.slice(1), ...args], {
    cwd: directory,
    input: 'y\n',
  });
  const left: Record<string, string> = {};
  for (const name of readdirSync(join(directory, 'aof')).sort()) {
    left[name] = readFileSync(join(directory, 'aof', name), 'latin1');
  }
  return { code: ran.status, output: withoutTime(ran.stdout.toString('latin1')), files: left };
}

/**
 * Removes what varies between runs: the PID and time in log lines, and the uninitialized memory
 * that Redis prints after the end of a string.
 */
function withoutTime(output: string): string {
  return (
    output
      .replace(/^\d+:C [^#]*# /gm, '# ')
      .replace(/^Usage: \S+/, 'Usage:')
      .replace(/rdb\.c:\d+/g, 'rdb.c:0')
      // Redis 7.0 omits the directory.
      .replace('Checking RDB file aof/', 'Checking RDB file ')
      .replace(/got: 00.*/g, 'got: 00')
  );
}

function compare(t: TestContext, files: Files, ...args: string[]): Ran {
  const peer = run(t, [peerProgram], files, args);
  const own = run(t, [process.execPath, ownProgram], files, args);
  assert.deepEqual(own, peer);
  return own;
}

const good =
  request('SELECT', '0') +
  request('SET', 'k', 'v') +
  request('MULTI') +
  request('SET', 'a', 'b\r\nc') +
  request('EXEC') +
  request('SET', 'k', '');

test('a valid, an empty and a missing AOF', (t) => {
  assert.equal(compare(t, { 'a.aof': good }, 'aof/a.aof').code, 0);
  assert.equal(compare(t, { 'a.aof': '' }, 'aof/a.aof').code, 0);
  assert.equal(compare(t, {}, 'aof/a.aof').code, 1);
});

test('the AOF directory instead of its manifest', (t) => {
  const { code, output } = compare(t, { 'a.aof': good }, 'aof');
  assert.deepEqual([code, output], [1, 'Cannot read file: aof\n']);
  assert.equal(compare(t, { 'a.aof': good }, '--fix', 'aof').code, 1);
});

test('invalid arguments', (t) => {
  for (const args of [[], ['--fix'], ['a', 'b'], ['--fix', 'a', 'b'], ['a', 'b', 'c', 'd']]) {
    assert.equal(compare(t, {}, ...args).code, 1);
  }
  compare(t, { 'a.aof': good }, '--truncate-to-timestamp', '12x', 'aof/a.aof');
});

test('an AOF truncated at any byte', (t) => {
  for (let cut = 1; cut < good.length; cut += extent(23, 3)) {
    const files = { 'a.aof': good.slice(0, cut) };
    compare(t, files, 'aof/a.aof');
    compare(t, files, '--fix', 'aof/a.aof');
  }
});

test('an AOF with a corrupt byte', (t) => {
  const random = new Prng(1);
  for (let i = 0; i < extent(8, 60); i++) {
    const at = random.below(good.length);
    const byte = String.fromCharCode(random.below(256));
    compare(t, { 'a.aof': good.slice(0, at) + byte + good.slice(at + 1) }, 'aof/a.aof');
  }
});

test('malformed transactions', (t) => {
  for (const text of [
    request('MULTI') + request('MULTI'),
    request('EXEC') + request('SET', 'a', 'b'),
    request('SET', 'a', 'b') + request('multi') + request('SET', 'a', 'b'),
    request('SET', 'a', 'b') + request('MULTI') + request('SET', 'a', 'b').slice(0, -4),
  ]) {
    compare(t, { 'a.aof': text }, 'aof/a.aof');
    compare(t, { 'a.aof': text }, '--fix', 'aof/a.aof');
  }
});

const stamped =
  `#TS:1000\r\n${request('SET', 'a', '1')}` +
  `#TS:2000\r\n${request('SET', 'a', '2')}#TS:3000\r\n${request('SET', 'a', '3')}`;

test('an AOF is truncated to a timestamp', (t) => {
  for (const time of ['500', '1000', '1500', '2000', '2999', '5000', '-1', '0']) {
    compare(t, { 'a.aof': stamped }, '--truncate-to-timestamp', time, 'aof/a.aof');
  }
  const odd = `${request('SET', 'a', '1')}#TS:x\r\n${request('SET', 'a', '1')}`;
  compare(t, { 'a.aof': odd }, '--truncate-to-timestamp', '5', 'aof/a.aof');
  compare(t, { 'a.aof': `${stamped}#TS:40` }, '--truncate-to-timestamp', '5000', 'aof/a.aof');
});

function log(...increments: string[]): Files {
  const files: Record<string, string> = { 'x.aof.1.base.aof': good };
  let manifest = 'file x.aof.1.base.aof seq 1 type b\n';
  for (const [i, text] of increments.entries()) {
    files[`x.aof.${i + 1}.incr.aof`] = text;
    manifest += `file x.aof.${i + 1}.incr.aof seq ${i + 1} type i\n`;
  }
  files['x.aof.manifest'] = manifest;
  return files;
}

test('multi-part AOFs', (t) => {
  const name = 'aof/x.aof.manifest';
  assert.equal(compare(t, log(), name).code, 0);
  assert.equal(compare(t, log(good), name).code, 0);
  assert.equal(compare(t, log(good, ''), name).code, 0);
  assert.equal(compare(t, log(good.slice(0, -3), good), name).code, 1);
  assert.equal(compare(t, log(good.slice(0, -3), good), '--fix', name).code, 1);
  assert.equal(compare(t, log(good, good.slice(0, -3)), '--fix', name).code, 0);
  assert.equal(compare(t, log(`${good}x`, good), name).code, 1);
  for (const time of ['500', '1500', '5000']) {
    compare(t, log(good, stamped), '--truncate-to-timestamp', time, name);
    compare(t, log(stamped, good), '--truncate-to-timestamp', time, name);
  }
});

test('RDB files as bases, and as the preamble of old AOFs', (t) => {
  const keyspace = testKeyspace(1);
  fillAsOldServers(keyspace, new Prng(1), 12);
  const bytes = saved(keyspace, { version: rdbVersions.redis70, aux: [['aof-base', '1']] });
  const rdb = Buffer.from(bytes).toString('latin1');
  const damaged = `${rdb.slice(0, -1)}?`;
  const text = 'file x.1.base.rdb seq 1 type b\nfile x.1.incr.aof seq 1 type i\n';
  for (const [base, code] of [
    [rdb, 0],
    [rdb.slice(0, -9), 1],
    [damaged, 1],
    [`REDIS0010\x04\x01k\x02\x01a\x01b\x01a\x01c${rdb.slice(9)}`, 1],
  ] as const) {
    const files = { 'x.1.base.rdb': base, 'x.1.incr.aof': good, 'x.manifest': text };
    assert.equal(compare(t, files, 'aof/x.manifest').code, code);
    assert.equal(compare(t, { 'a.aof': base + good }, 'aof/a.aof').code, code);
  }
});

test('invalid manifests', (t) => {
  const name = 'aof/x.aof.manifest';
  for (const text of [
    'file x seq 1\n',
    'file x seq 1 type b\nfile y seq 2 type b\n',
    'file x seq 1 type z\n',
    '# a comment\nfile ../x seq 1 type b\n',
    'file x seq 1 type i\nfile y seq 1 type i\n',
    'file missing seq 1 type i\n',
    'file x seq 1 type b',
  ]) {
    compare(t, { 'x.aof.manifest': text }, name);
  }
});

test('line endings that became LF are restored, whereas Redis truncates the whole AOF', (t) => {
  const plain = good.replace('b\r\nc', 'b cc') + stamped;
  const fix = (text: string): Ran =>
    run(t, [process.execPath, ownProgram], { 'a.aof': text }, ['--fix', 'aof/a.aof']);
  const changed = plain.replaceAll('\r\n', '\n');
  assert.deepEqual(run(t, [peerProgram], { 'a.aof': changed }, ['--fix', 'aof/a.aof']).files, {
    'a.aof': '',
  });
  for (const text of [changed, good + changed]) {
    const fixed = fix(text);
    assert.equal(fixed.code, 0, fixed.output);
    assert.deepEqual(fixed.files, { 'a.aof': text === changed ? plain : good + plain });
  }
  // One value also contained a CRLF, so its length becomes wrong.
  const lost = good.replaceAll('\r\n', '\n');
  const kept = fix(lost);
  assert.equal(kept.code, 1);
  assert.match(kept.output, /the damage is not limited to line endings/);
  assert.deepEqual(kept.files, { 'a.aof': lost });
});
