import assert from 'node:assert/strict';
import { test } from 'node:test';
import { latestText, recentEntry, sumOf } from './nodes-recent.ts';

const first = recentEntry(sumOf('synced'), 'later\nlater');
const second = recentEntry(sumOf('synced'), 'latest');

test('the last entry counts, if it follows the synced text', () => {
  assert.equal(latestText('synced', ''), 'synced');
  assert.equal(latestText('synced', first), 'later\nlater');
  assert.equal(latestText('synced', first + second), 'latest');
  assert.equal(latestText('synced anew', first + second), 'synced anew');
});

test('an entry that is truncated anywhere is ignored', () => {
  for (let length = 0; length < second.length; length++) {
    assert.equal(latestText('synced', first + second.slice(0, length)), 'later\nlater');
  }
});
