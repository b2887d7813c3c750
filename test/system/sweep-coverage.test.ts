/** Checks that the command sweep (`test/sweep/README.md`) has an input for every command. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SimServer } from '../../src/sim/testing.ts';
import { exemptions, families } from '../sweep/families.ts';
import { commandsOf, inputsOf } from '../sweep/template.ts';

test('every command has either an input or an exemption', () => {
  const server = new SimServer(1);
  server.start([]);
  const names = server.ask('COMMAND', 'LIST') as string[];
  const covered = new Set(
    Object.values(families)
      .flatMap((family) => [...Object.values(family.fixtures), ...inputsOf(family)])
      .flatMap(commandsOf),
  );
  const isContainer = (name: string): boolean => names.some((one) => one.startsWith(`${name}|`));
  const uncovered = names.filter(
    (name) => !covered.has(name) && !isContainer(name) && !name.endsWith('|help'),
  );
  const exempt = Object.values(exemptions).join(' ').split(/\s+/);
  const missing = uncovered.filter((name) => !exempt.includes(name));
  assert.ok(
    missing.length === 0,
    `Add an input for ${missing.join(', ')} to test/sweep/inputs/, or an exemption to ` +
      'test/sweep/families.ts.',
  );
  const stale = exempt.filter((name) => !uncovered.includes(name));
  assert.ok(stale.length === 0, `Remove ${stale.join(', ')} from test/sweep/families.ts.`);
});
