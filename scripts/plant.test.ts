import assert from 'node:assert/strict';
import { test } from 'node:test';
import { plant } from './plant.ts';
import { plantedBugs } from './planted/bugs.ts';

test('the code that each planted bug replaces exists in the sources', () => {
  for (const bug of plantedBugs) assert.ok(plant(bug).length > 0);
});
