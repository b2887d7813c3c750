/** Checks that each write command has chosen how it is replicated, and keeps to that choice. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Prng } from '../../src/common/base/prng.ts';
import { shapeOf } from './data.ts';
import { choices } from './propagation-choices.ts';
import { drawRequest } from './requests.ts';
import { Stage } from './stage.ts';
import { all, type Entry, table } from './table.ts';

const file = 'test/matrix/propagation-choices.ts';
const requestsPerCommand = 8;
/** The first two words of a command. */
const headPattern = /^\*\d+\r\n\$\d+\r\n(\S+)\r\n(?=(?:\$\d+\r\n(\S+))?)/gm;

const isWrite = ({ flags }: Entry): boolean => flags.includes('write');
const namesIn = (list: string): string[] => list.match(/\S+/g) ?? [];

test('every write command has chosen how it is replicated', () => {
  const writes = all.filter(isWrite).map(({ name }) => name);
  const listed = Object.values(choices).flatMap(namesIn);
  const missing = writes.filter((name) => !listed.includes(name));
  assert.ok(
    missing.length === 0,
    `Choose how ${missing.join(', ')} is replicated, and list it in ${file}. ` +
      'See "Replicating a write" in CONTRIBUTING.md.',
  );
  const extra = listed.filter((name, i) => !writes.includes(name) || listed.indexOf(name) !== i);
  assert.deepEqual(extra, [], `${file} lists these twice, or although they are not writes`);
});

test('a command that is listed as rewritten never reaches a replica', () => {
  const rewritten = namesIn(choices.rewritten);
  const sent = propagatedNames(table.filter(({ name }) => rewritten.includes(name)));
  assert.ok(sent.has('pexpireat') && sent.has('lpop'), 'the requests have changed data');
  const unchanged = rewritten.filter((name) => sent.has(name));
  assert.ok(
    unchanged.length === 0,
    `${unchanged.join(', ')} must call ctx.propagateAs whenever it changes data.`,
  );
});

/** Runs requests of these commands, and returns the names of all commands in the resulting AOF. */
function propagatedNames(entries: readonly Entry[]): Set<string> {
  const node = new Stage(1).add('primary', '--appendonly', 'yes').boot();
  const prng = new Prng(1);
  for (const entry of entries) {
    const commands = Array.from({ length: requestsPerCommand }, (_, i) => {
      const { setup, words } = drawRequest(entry, shapeOf(0, i), prng);
      // Some commands write only to a missing key. In a transaction, none of them blocks.
      return [...(i % 4 === 3 ? [] : setup), ['MULTI'], words, ['EXEC']];
    });
    node.askAll(commands.flat());
  }
  const aof = node.machine.disk.contentOf('/appendonlydir/appendonly.aof.1.incr.aof') ?? [];
  const heads = Buffer.from(aof).toString('latin1').toLowerCase().matchAll(headPattern);
  return new Set([...heads].flatMap(([, name, next]) => [name, `${name}|${next}`]));
}
