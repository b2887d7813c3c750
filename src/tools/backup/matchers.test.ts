import assert from 'node:assert/strict';
import { test } from 'node:test';
import { joinBytes } from '../../common/base/bytes.ts';
import { encodeRequest } from '../../common/resp/request-writer.ts';
import type { Matcher } from '../../server/services/backup/change-search.ts';
import { type ChangesFile, changesName, parseName } from '../../server/services/backup/names.ts';
import { ChangesScan } from '../../server/services/backup/segment.ts';
import { changeMatcher, commandMatchers } from './matchers.ts';

const file = parseName(changesName({ atMs: 0, stream: 'aaaa0001', number: 1 }), 0) as ChangesFile;
const everything = { keys: [], patterns: [], database: undefined };
const onlyK = { ...everything, keys: ['k'] };

/** Returns the log lines at which the units of the matches start. */
function matches(newMatcher: () => Matcher, log: readonly string[]): string[] {
  const requests = log.map((line) => encodeRequest(line.split(' ').map(withSpaces)));
  const lines = new Map<number, string>();
  let at = 0;
  for (const [i, { length }] of requests.entries()) {
    lines.set(at, log[i]);
    at += length;
  }
  const matcher = newMatcher();
  const found: string[] = [];
  const scan = new ChangesScan(undefined, (command) => {
    const change = matcher(file, { ...command, second: 1000, argument: command.argument });
    if (change !== undefined) found.push(lines.get(change.unitAt) ?? '');
  });
  assert(scan.add(joinBytes(requests)));
  return found;
}

function withSpaces(word: string): string {
  return word.replaceAll('~', ' ');
}

test("a key's changes are the commands that write it, not those that mention it", () => {
  const writes = ['MSET a 1 k 2', 'RENAME a k', 'XGROUP DESTROY k g', 'FLUSHDB', 'NEW.CMD x k'];
  const others = ['SET a k', 'HSET h k 1', 'SUNIONSTORE d k', 'PING k', 'SELECT 0'];
  assert.deepEqual(matches(changeMatcher(onlyK), [...others, ...writes]), writes);
  const intoOne = ['MOVE k 1', 'COPY a k DB 1', 'SWAPDB 1 2', 'FLUSHALL'];
  const log = ['DEL k', 'FLUSHDB', 'SWAPDB 0 2', 'COPY a k', ...intoOne];
  assert.deepEqual(matches(changeMatcher({ ...onlyK, database: 1 }), log), intoOne);
});

test('a command can be named with its subcommand, and a script by the keys that it wrote', () => {
  const log = ['XGROUP DESTROY k g', 'XGROUP CREATE k g 0', 'MULTI', 'DEL a', 'DEL k', 'EXEC'];
  assert.deepEqual(matches(commandMatchers('xgroup destroy', onlyK).usual, log), [log[0]]);
  assert.deepEqual(matches(commandMatchers('EVALSHA', onlyK).usual, log), ['MULTI']);
  assert.deepEqual(matches(commandMatchers('EVALSHA', everything).usual, log), []);
});

test('the drop of an index starts where the deletion of its documents starts', () => {
  const { usual } = commandMatchers('FT.DROPINDEX', everything);
  const drop = 'FT._DROPINDEXIFX i _FORCEKEEPDOCS';
  const [start, slice] = ['PING starling:purge~i', 'PING starling:purging~i'];
  const purge = [start, 'DEL a', 'SET x 1', slice, 'DEL b', start, 'DEL c', drop];
  assert.deepEqual(matches(usual, purge), [start]);
  assert.deepEqual(matches(usual, purge.slice(1)), [], 'it started before the snapshot');
  assert.deepEqual(matches(usual, [...purge, 'DEL d', drop]), [start, drop]);
  const unannotated = Array.from({ length: 600 }, (_, i) => `DEL d${i}`);
  unannotated.splice(300, 0, 'SET x 1');
  assert.deepEqual(matches(usual, ['DEL a', 'SET x 1', 'SET x 2', ...unannotated, drop]), [
    'DEL d0',
  ]);
  assert.deepEqual(matches(commandMatchers('FT.DROP other', everything).usual, purge), []);
});
