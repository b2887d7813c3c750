import assert from 'node:assert/strict';
import { test } from 'node:test';
import { isoText, momentOf } from './calendar.ts';
import { backoffAfter, isDue, nextTime, parseSchedule } from './cron.ts';

const hourMs = 3_600_000;

function next(schedule: string, after: string, offset: (ms: number) => number = () => 0): string {
  const parsed = parseSchedule(schedule);
  assert(parsed !== undefined, schedule);
  return isoText(nextTime(parsed, momentOf(after) ?? 0, offset) ?? 0).slice(0, 16);
}

test('the next time of a schedule is the first one after the last backup', () => {
  assert.equal(next('30m', '2026-12-21 14:02'), '2026-12-21T14:32');
  assert.equal(next('@hourly', '2026-12-21 14:00'), '2026-12-21T15:00');
  assert.equal(next('15 3 * * *', '2026-12-31 03:15'), '2027-01-01T03:15');
  assert.equal(next('*/20 1-2 * * 1-5', '2026-12-18 02:41'), '2026-12-21T01:00');
  assert.equal(next('0 0 29 2 *', '2026-12-21 14:02'), '2028-02-29T00:00');
  assert.equal(next('0 0 * * 7', '2026-12-21 14:02'), '2026-12-27T00:00');
  // As in cron, either day field may match.
  assert.equal(next('0 0 1 * 3', '2026-12-21 14:02'), '2026-12-23T00:00');
});

test('a calendar is that of local time, also where the clocks change', () => {
  const springMs = momentOf('2026-03-29 01:00') ?? 0;
  const berlin = (ms: number): number => (ms < springMs ? hourMs : 2 * hourMs);
  assert.equal(next('0 3 * * *', '2026-03-28 12:00', berlin), '2026-03-29T01:00');
  assert.equal(next('0 3 * * *', '2026-03-27 12:00', berlin), '2026-03-28T02:00');
});

test('months and weekdays have names, in any case', () => {
  assert.equal(next('0 3 * * MON', '2026-12-22 14:02'), '2026-12-28T03:00');
  assert.equal(next('0 3 1 Feb,jul *', '2026-12-22 14:02'), '2027-02-01T03:00');
  assert.equal(next('0 3 * JAN-MAR TUE-THU', '2026-12-22 14:02'), '2027-01-05T03:00');
  assert.equal(next('0 3 * * FRI-SUN', '2026-12-26 14:02'), '2026-12-27T03:00');
  assert.equal(next('@midnight', '2026-12-22 14:02'), '2026-12-23T00:00');
  assert.equal(next('@yearly', '2026-12-22 14:02'), '2027-01-01T00:00');
  for (const text of ['0 3 * MON *', '0 3 * * JAN', 'MON 3 * * *', '0 3 * 1JAN *', 'constructor']) {
    assert.equal(parseSchedule(text), undefined, text);
  }
});

test('in the repeated hour a wildcard schedule continues and a fixed time runs once', () => {
  const autumnMs = momentOf('2026-10-25 01:00') ?? 0;
  const berlin = (ms: number): number => (ms < autumnMs ? 2 * hourMs : hourMs);
  assert.equal(next('*/20 * * * *', '2026-10-25 00:20', berlin), '2026-10-25T00:40');
  assert.equal(next('*/20 * * * *', '2026-10-25 00:40', berlin), '2026-10-25T01:00');
  assert.equal(next('*/20 * * * *', '2026-10-25 01:00', berlin), '2026-10-25T01:20');
  assert.equal(next('@hourly', '2026-10-25 00:00', berlin), '2026-10-25T01:00');
  assert.equal(next('30 2 * * *', '2026-10-24 12:00', berlin), '2026-10-25T00:30');
  assert.equal(next('30 2 * * *', '2026-10-25 00:30', berlin), '2026-10-26T01:30');
  assert.equal(next('30 2 * * *', '2026-10-25 01:10', berlin), '2026-10-26T01:30');
});

test('a time that is skipped in spring runs after the change', () => {
  const springMs = momentOf('2026-03-08 07:00') ?? 0;
  const newYork = (ms: number): number => (ms < springMs ? -5 : -4) * hourMs;
  assert.equal(next('30 2 * * *', '2026-03-07 12:00', newYork), '2026-03-08T07:30');
});

test('an invalid schedule is refused', () => {
  for (const text of ['', 'x', '0m', '5s', '* * * *', '60 * * * *', '0 0 31 2 *', '5-1 * * * *']) {
    assert.equal(parseSchedule(text), undefined, text);
  }
});

test('failures cause exponential backoff, and missed runs are due once', () => {
  const schedule = parseSchedule('1h');
  assert(schedule !== undefined);
  const nowMs = 100 * hourMs;
  const times = { lastMs: 0, failures: 0, failedUs: 0, nowMs, nowUs: 1e9 };
  const due = (more: Partial<typeof times>): boolean =>
    isDue(schedule, { ...times, ...more }, () => 0);
  assert(due({}));
  assert(!due({ lastMs: nowMs - hourMs + 1 }));
  assert(!due({ failures: 2, failedUs: 1e9 - 9_999_000 }));
  assert(due({ failures: 2, failedUs: 1e9 - 10_000_000 }));
  assert.equal(backoffAfter(100), 600_000);
});
