/** Loads RDB files that the reference implementation of Zstandard has compressed. */
import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { latin1Bytes } from '../../src/common/base/bytes.ts';
import { Prng } from '../../src/common/base/prng.ts';
import {
  rdbFile,
  record,
  strings,
} from '../../src/database/persistence/newest-formats.conformance.ts';
import {
  digestOf,
  feedAll,
  testKeyspace,
  testReader,
} from '../../src/database/persistence/rdb/testing.ts';

const skip = spawnSync('zstd', ['--version']).status !== 0 && 'needs zstd';

function digestAfterLoading(file: Uint8Array): string {
  const keyspace = testKeyspace(1);
  assert.equal(feedAll(testReader(keyspace, {}), file, [file.length], 20_000).error, undefined);
  return digestOf(keyspace);
}

test('files load at every kind of compression level', { skip }, () => {
  const prng = new Prng(1);
  const draw = (count: number, each: () => string): string =>
    Array.from({ length: count }, each).join('');
  // Each kind of data leads to other encodings of the literals and the tables.
  const values = [
    readFileSync(new URL('../../docs/reference/directives.md', import.meta.url), 'latin1'),
    draw(30_000, () => `user:${prng.below(1000)};`),
    draw(150_000, () => String.fromCharCode(prng.below(256))),
    draw(150_000, () => String.fromCharCode(prng.below(prng.below(256) + 1))),
    draw(300, () => String.fromCharCode(prng.below(4)).repeat(prng.below(2000))),
    'x'.repeat(300_000),
  ];
  const records = values.map((value, i) => record(0, `${i}`, strings(value)));
  const input = latin1Bytes(rdbFile('VALKEY081', ...records));
  const expected = digestAfterLoading(input);
  for (const options of ['--fast=5', '-1', '-3', '-9', '-19', '-3 --zstd=wlog=10']) {
    const frame = execFileSync('zstd', options.split(' '), { input, maxBuffer: 2 * input.length });
    const file = Buffer.concat([latin1Bytes('VCS\x01\x02\x00\x01'), frame]);
    assert.equal(digestAfterLoading(file), expected, options);
  }
});
