/** Tests when a group commit keeps collecting changes for one fsync, and when it stops. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { GroupCommit } from './group-commit.ts';

/** Returns a group commit whose last fsync took 800 µs and released replies to ten clients. */
function afterTen(): GroupCommit {
  const groupCommit = new GroupCommit();
  groupCommit.ends(10, 800);
  return groupCommit;
}

test('a turn continues while each round brings new events, up to a limit', () => {
  const groupCommit = afterTen();
  let events = 0;
  while (groupCommit.shouldContinue(++events, 10, 0)) assert(events < 100);
  assert(events > 10);
  groupCommit.ends(10, 800);
  assert(groupCommit.shouldContinue(++events, 10, 0));
  assert(!groupCommit.shouldContinue(events, 10, 0));
});

test('it waits for the clients of the last turn, for an eighth of the fsync time', () => {
  const groupCommit = afterTen();
  assert(groupCommit.shouldContinue(1, 4, 1000));
  assert(groupCommit.shouldContinue(1, 4, 1010));
  assert(groupCommit.shouldContinue(1, 4, 1109));
  assert(groupCommit.shouldContinue(2, 9, 1150), 'one has come');
  assert(groupCommit.shouldContinue(2, 9, 1160));
  assert(groupCommit.shouldContinue(2, 9, 1259));
  assert(!groupCommit.shouldContinue(2, 9, 1260));
});

test('it does not wait if all of them have arrived, nor long after a slow fsync', () => {
  const all = afterTen();
  assert(all.shouldContinue(1, 10, 0));
  assert(!all.shouldContinue(1, 10, 0));
  const slow = new GroupCommit();
  slow.ends(10, 2_000_000);
  assert(slow.shouldContinue(1, 4, 0));
  assert(slow.shouldContinue(1, 4, 0));
  assert(!slow.shouldContinue(1, 4, 500));
});
