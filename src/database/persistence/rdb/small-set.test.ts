import assert from 'node:assert/strict';
import { test } from 'node:test';
import { latin1, latin1Bytes } from '../../../common/base/bytes.ts';
import { fc } from '../../../common/base/fast-check.conformance.ts';
import { checkListpack } from '../../../storage/structures/listpack-check.ts';
import { missing, RdbInput, RdbString } from './rdb-input.ts';
import { SmallSetReader, smallSetMax } from './small-set.ts';

function readerOf(members: readonly string[], cut: number) {
  const bytes = latin1Bytes(members.map((m) => String.fromCharCode(m.length) + m).join(''));
  const input = new RdbInput();
  input.begin(bytes, 0, bytes.length - cut);
  return { input, reader: new SmallSetReader(input), listpack: new RdbString() };
}

test('members become a listpack, and every duplicate is detected', async () => {
  const member = fc.oneof(
    fc.constantFrom('', 'a', 'b', 'member:1:x', 'member:2:x'),
    fc.string({ maxLength: 60 }),
  );
  const anyMembers = fc
    .array(member, { minLength: 1, maxLength: smallSetMax })
    .map((members) => members.map((m) => latin1(latin1Bytes(`:${m}`), 0, m.length + 1)));
  await fc.assert(
    fc.property(anyMembers, (members) => {
      const { input, listpack, reader } = readerOf(members, 0);
      const length = reader.read(members.length, 64, listpack);
      assert.equal(checkListpack(listpack.bytes, 0, length), members.length);
      assert.equal(input.at, input.end);
      let at = 6;
      for (const expected of members) {
        const end = at + 1 + (listpack.bytes[at] & 0x3f);
        assert.equal(latin1(listpack.bytes, at + 1, end), expected);
        at = end + 1;
      }
      if (new Set(members).size < members.length) assert.ok(reader.mayRepeat);
    }),
    { numRuns: 300 },
  );
});

test('distinct members with typical names need no second check', () => {
  const { listpack, reader } = readerOf(['user:1:a', 'user:2:a', 'user:10:a', 'x', 'y'], 0);
  assert.ok(reader.read(5, 64, listpack) > 0);
  assert.equal(reader.mayRepeat, false);
});

test('integers and long members are left to the general reader', () => {
  for (const other of ['12', '-9223372036854775808', 'm'.repeat(21)]) {
    const { input, listpack, reader } = readerOf(['a', other], 0);
    assert.equal(reader.read(2, 20, listpack), 0);
    assert.equal(input.at, 0);
  }
});

test('it waits for the last byte', () => {
  const { listpack, reader } = readerOf(['a', 'bc'], 1);
  assert.equal(reader.read(2, 64, listpack), missing);
});
