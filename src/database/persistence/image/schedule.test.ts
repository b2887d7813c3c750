import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ImageSchedule } from './schedule.ts';

const dataBytes = 1e9;

/** Returns the seconds at which images start. A rewrite outdates each image at once. */
function starts(seconds: number, bytesIn: (second: number) => number): number[] {
  const schedule = new ImageSchedule();
  const need = { dataBytes, tailBytes: Number.POSITIVE_INFINITY };
  const found: number[] = [];
  for (let second = 1, appended = 0; second <= seconds; second++) {
    appended += bytesIn(second);
    if (!schedule.isDue(need, second * 1e6, appended)) continue;
    schedule.begun();
    found.push(second);
  }
  return found;
}

test('images add at most half to the bytes that a busy server appends', () => {
  for (const rate of [4e6, 2e7, 1e8]) {
    const later = starts(3600, () => rate).length - 1;
    assert.ok(later > 0 && later * dataBytes <= (3600 * rate) / 2, `${later} at ${rate}`);
  }
});

test('an image waits for the end of a bulk load, but for at most a minute', () => {
  assert.deepEqual(
    starts(100, (second) => (second <= 20 ? 5e7 : 0)),
    [21],
  );
  assert.deepEqual(
    starts(70, () => 5e7),
    [61],
  );
});

test('a short tail needs no new image', () => {
  assert.equal(new ImageSchedule().isDue({ dataBytes, tailBytes: 1e6 }, 0, 0), false);
});
