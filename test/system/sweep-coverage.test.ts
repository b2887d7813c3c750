/** Checks that the command sweep (`test/sweep/README.md`) has an input for every command. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SimServer } from '../../src/platforms/sim/testing.ts';
import { exemptions, families } from '../sweep/families.ts';
import { commandsOf, inputsOf } from '../sweep/template.ts';

/** Nothing large is at work in a command that takes constant time and has a fixed arity. */
function isAlwaysSmall(server: SimServer, name: string): boolean {
  const [[, arity]] = server.ask('COMMAND', 'INFO', name) as [string, number][];
  const [, docs] = server.ask('COMMAND', 'DOCS', name) as string[][];
  return arity > 0 && docs[docs.indexOf('complexity') + 1] === 'O(1)';
}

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
  const missing = uncovered.filter(
    (name) => !exempt.includes(name) && !isAlwaysSmall(server, name),
  );
  assert.ok(
    missing.length === 0,
    `Add an input for ${missing.join(', ')} to test/sweep/inputs/, or an exemption to ` +
      'test/sweep/families.ts.',
  );
  const stale = exempt.filter((name) => !uncovered.includes(name));
  assert.ok(stale.length === 0, `Remove ${stale.join(', ')} from test/sweep/families.ts.`);
});
