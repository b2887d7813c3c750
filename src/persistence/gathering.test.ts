/** When a group commit keeps collecting changes, and when it ends. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Gathering } from './gathering.ts';

/** The last turn replied to ten clients after an fsync of 800 µs. */
function afterTen(): Gathering {
  const gathering = new Gathering();
  gathering.ends(10, 800);
  return gathering;
}

test('a turn continues while each round brings new events, up to a limit', () => {
  const gathering = afterTen();
  let events = 0;
  while (gathering.goesOn(++events, 10, 0)) assert(events < 100);
  assert(events > 10);
  gathering.ends(10, 800);
  assert(gathering.goesOn(++events, 10, 0));
  assert(!gathering.goesOn(events, 10, 0));
});

test('it waits for the clients of the last turn, for an eighth of the fsync time', () => {
  const gathering = afterTen();
  assert(gathering.goesOn(1, 4, 1000));
  assert(gathering.goesOn(1, 4, 1010));
  assert(gathering.goesOn(1, 4, 1109));
  assert(gathering.goesOn(2, 9, 1150), 'one has come');
  assert(gathering.goesOn(2, 9, 1160));
  assert(gathering.goesOn(2, 9, 1259));
  assert(!gathering.goesOn(2, 9, 1260));
});

test('it does not wait if all of them have arrived, nor long after a slow fsync', () => {
  const all = afterTen();
  assert(all.goesOn(1, 10, 0));
  assert(!all.goesOn(1, 10, 0));
  const slow = new Gathering();
  slow.ends(10, 2_000_000);
  assert(slow.goesOn(1, 4, 0));
  assert(slow.goesOn(1, 4, 0));
  assert(!slow.goesOn(1, 4, 500));
});
