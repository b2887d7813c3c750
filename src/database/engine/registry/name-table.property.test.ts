/** Compares the name table with a Map of lower-case strings. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { asciiLower } from '../../../common/base/ascii.ts';
import { latin1Bytes } from '../../../common/base/bytes.ts';
import { fc } from '../../../common/base/fast-check.conformance.ts';
import { NameTable } from './name-table.ts';

/**
 * Names use a few letters, and pairs of other characters that differ only in the case bit (0x20).
 * Names that almost match are therefore common.
 */
const name = fc.string({
  unit: fc.constantFrom(
    'a',
    'b',
    'A',
    'B',
    '@',
    '`',
    '[',
    '{',
    '0',
    '\x10',
    '_',
    '\x7f',
    '|',
    '\\',
  ),
  maxLength: 9,
});

test('a name is found only if it was added, in any case and at any buffer offset', async () => {
  await fc.assert(
    fc.property(
      fc.array(name, { maxLength: 60 }),
      fc.array(name),
      fc.nat(5),
      (added, asked, at) => {
        const twin = new Map(added.map((text, i) => [asciiLower(text), i]));
        const table = new NameTable(twin);
        for (const text of [...added, ...asked]) {
          const bytes = latin1Bytes(`${'#'.repeat(at) + text}a`);
          const found = table.find(bytes, at, at + text.length);
          assert.equal(found, twin.get(asciiLower(text)));
        }
      },
    ),
    { numRuns: 300 },
  );
});

test('two names that differ in case only are refused', () => {
  assert.throws(() => new NameTable(new Map(Object.entries({ get: 1, GET: 2 }))), /unique/);
});
