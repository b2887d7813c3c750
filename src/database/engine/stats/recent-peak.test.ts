import assert from 'node:assert/strict';
import { test } from 'node:test';
import { RecentPeak } from './recent-peak.ts';

test('a peak is reported for 8 seconds, and then gives way to a later, lower one', () => {
  const peak = new RecentPeak();
  peak.note(100, 50_000);
  peak.note(10, 50_900);
  peak.note(40, 53_000);
  assert.deepEqual(
    [57_999, 58_000, 61_000].map((nowMs) => peak.at(nowMs)),
    [100, 40, 0],
  );
  peak.note(5, 66_000);
  assert.equal(peak.at(66_000), 5);
});
