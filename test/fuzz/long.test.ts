/**
 * Checks that long pathological files are read in linear time. Each would take minutes if part of
 * it were rescanned repeatedly.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { latin1Bytes } from '../../src/common/base/bytes.ts';
import { Prng } from '../../src/common/base/prng.ts';
import { logs, manifests } from './log.ts';
import { payloads, rdbFiles } from './rdb.ts';
import type { Target } from './target.ts';

/** The CPU time limit. Linear parsing needs a small fraction of it. */
const secondsMax = 5;
const many = 100_000;

const set = '*3\r\n$3\r\nSET\r\n$1\r\nk\r\n$1\r\nv\r\n';
const longBytes = 30_000_000;

for (const [what, target, make] of [
  ['a manifest of many lines', manifests, () => 'file a seq 1 type h\n'.repeat(many)],
  ['a transaction without an end', logs, () => `*1\r\n$5\r\nMULTI\r\n${set.repeat(many)}`],
  ['a log that ends in zeros', logs, () => set + '\x00'.repeat(longBytes)],
  ['a line without an end', logs, () => `${set}#${'T'.repeat(longBytes)}`],
  [
    'a value that is cut off',
    logs,
    () => `${set.slice(0, -5)}0000000000\r\n${'x'.repeat(longBytes)}`,
  ],
  ['a command with many arguments', logs, () => `*${many}\r\n${'$1\r\na\r\n'.repeat(many - 1)}`],
  ['keys that are all the same', rdbFiles, () => `REDIS0011${'\x00\x01k\x01v'.repeat(many)}`],
  [
    'a set whose members are all the same',
    payloads,
    () => `\x02\x80\x00\x01\x86\xa0${'\x01a'.repeat(many)}`,
  ],
  ['a list of many nodes', payloads, () => `\x12\x80\x00\x01\x86\xa0${'\x01\x01a'.repeat(many)}`],
] as const satisfies readonly (readonly [string, Target, () => string])[]) {
  test(`${what} does not take long`, () => {
    const bytes = latin1Bytes(make());
    const before = process.cpuUsage();
    target.read(bytes, new Prng(1));
    const { system, user } = process.cpuUsage(before);
    assert.ok((system + user) / 1e6 < secondsMax, `${(system + user) / 1e6} s`);
  });
}
