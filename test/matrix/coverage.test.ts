/** Checks that the command matrix can draw a request for every command. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { templatesOf } from './requests.ts';
import { table, unknownExemptions } from './table.ts';

test('every command has a template or an exemption in test/matrix/templates.ts', () => {
  const missing = table.filter((entry) => templatesOf(entry).length === 0).map(({ name }) => name);
  assert.ok(
    missing.length === 0,
    `Add a template for ${missing.join(', ')} to test/compat/differential/families/. Commands of ` +
      'modules and for administration have theirs, or an exemption, in test/matrix/templates.ts.',
  );
  assert.ok(
    unknownExemptions.length === 0,
    `Remove ${unknownExemptions.join(', ')} from the exemptions in test/matrix/templates.ts.`,
  );
});
