/**
 * Backup schedules. A schedule is an interval or a crontab expression:
 *
 *   30m   6h   1d              time since the last backup
 *   @hourly  @daily  @midnight  @weekly  @monthly  @yearly
 *   15 3 * * MON-FRI           minute, hour, day of the month, month, day of the week: local time
 *
 * (1) The time of the next backup depends only on the time of the last one. If backups were missed,
 *     exactly one is due immediately, no matter how many were missed.
 * (2) When the clocks go back, one hour occurs twice. A schedule with a wildcard as its minute or
 *     hour runs in both occurrences, and a schedule with fixed times runs only in the first. When
 *     the clocks go forward, backups scheduled for the skipped hour run after the change.
 */
import { asciiLower, trimEnds } from './ascii.ts';
import { dateOf, dayMs, weekdayOf } from './calendar.ts';

export type Schedule =
  | { readonly is: 'interval'; readonly ms: number }
  | {
      readonly is: 'calendar';
      readonly fields: readonly ReadonlySet<number>[];
      /**
       * True if it is enough for a day to match either of the two day fields (day of month, day of
       * week).
       */
      readonly isEither: boolean;
      /** Neither the minute nor the hour is a wildcard. */
      readonly isFixedTime: boolean;
    };

const unitsMs: Readonly<Record<string, number>> = {
  s: 1000,
  m: 60_000,
  h: 3_600_000,
  d: dayMs,
  w: 7 * dayMs,
};
const intervalMsMin = 10_000;
const words: ReadonlyMap<string, string> = new Map([
  ['@hourly', '0 * * * *'],
  ['@daily', '0 0 * * *'],
  ['@midnight', '0 0 * * *'],
  ['@weekly', '0 0 * * 0'],
  ['@monthly', '0 0 1 * *'],
  ['@yearly', '0 0 1 1 *'],
  ['@annually', '0 0 1 1 *'],
]);
const monthNames = 'jan feb mar apr may jun jul aug sep oct nov dec'.split(' ');
const weekdayNames = 'sun mon tue wed thu fri sat'.split(' ');
/** The first and the last value of each field. */
const bounds = [
  [0, 59],
  [0, 23],
  [1, 31],
  [1, 12],
  [0, 7],
] as const;
/** How far ahead `nextTime` searches. The next 29th of February may be eight years away. */
const daysMax = 8 * 366;

/** Returns undefined if the schedule is invalid or never matches. */
export function parseSchedule(text: string): Schedule | undefined {
  const interval = /^([1-9]\d{0,5})([smhdw])$/.exec(text);
  if (interval !== null) {
    const ms = Number(interval[1]) * unitsMs[interval[2]];
    return ms < intervalMsMin ? undefined : { is: 'interval', ms };
  }
  const lower = asciiLower(trimEnds(text));
  const parts = (words.get(lower) ?? lower).split(/[ \t]+/);
  if (parts.length !== bounds.length) return undefined;
  parts[3] = withNumbers(parts[3], monthNames, 1);
  // Sunday is 7 at the end of a range such as `fri-sun`.
  parts[4] = withNumbers(parts[4].replace(/(?<!sun|0)-sun/g, '-7'), weekdayNames, 0);
  const fields: ReadonlySet<number>[] = [];
  for (const [i, part] of parts.entries()) {
    const field = parseField(part, bounds[i]);
    if (field === undefined) return undefined;
    fields.push(field);
  }
  // As in cron, if both day fields are restricted, a day may match either of them.
  const isEither = !parts[2].startsWith('*') && !parts[4].startsWith('*');
  const isFixedTime = !parts[0].startsWith('*') && !parts[1].startsWith('*');
  const schedule: Schedule = { is: 'calendar', fields, isEither, isFixedTime };
  return nextTime(schedule, 0, () => 0) === undefined ? undefined : schedule;
}

function withNumbers(field: string, names: readonly string[], first: number): string {
  return field.replace(/(?<![/\w])[a-z]+\b/g, (name) =>
    names.includes(name) ? String(names.indexOf(name) + first) : name,
  );
}

function parseField(
  text: string,
  [least, most]: readonly [number, number],
): ReadonlySet<number> | undefined {
  const values = new Set<number>();
  for (const part of text.split(',')) {
    const found = /^(?:\*|(\d{1,2})(?:-(\d{1,2}))?)(?:\/(\d{1,2}))?$/.exec(part);
    if (found === null) return undefined;
    const from = Number(found[1] ?? least);
    const isOne = found[1] !== undefined && found[2] === undefined && found[3] === undefined;
    const to = isOne ? from : Number(found[2] ?? most);
    const step = Number(found[3] ?? 1);
    if (from < least || to > most || from > to || step === 0) return undefined;
    for (let value = from; value <= to; value += step) values.add(value);
  }
  return values;
}

/**
 * Returns the first scheduled time after `afterMs`. `offsetMs` gives the offset of local time from
 * UTC at a given time.
 */
export function nextTime(
  schedule: Schedule,
  afterMs: number,
  offsetMs: (atMs: number) => number,
): number | undefined {
  if (schedule.is === 'interval') return afterMs + schedule.ms;
  const [minutes, hours] = schedule.fields.map((field) => [...field].sort((a, b) => a - b));
  const today = Math.floor((afterMs + offsetMs(afterMs)) / dayMs);
  for (let day = today; day <= today + daysMax; day++) {
    if (!isDay(schedule, day)) continue;
    // The two offsets differ if the clocks change on or near this day.
    const offsets = [offsetMs((day - 1) * dayMs), offsetMs((day + 2) * dayMs)];
    let nextMs = Number.POSITIVE_INFINITY;
    for (const hour of hours) {
      for (const minute of minutes) {
        const localMs = day * dayMs + (hour * 60 + minute) * 60_000;
        const [firstMs, secondMs = firstMs] = instantsOf(localMs, offsets, offsetMs);
        const atMs = firstMs > afterMs || schedule.isFixedTime ? firstMs : secondMs;
        if (atMs > afterMs) nextMs = Math.min(nextMs, atMs);
      }
    }
    if (Number.isFinite(nextMs)) return nextMs;
  }
  return undefined;
}

/**
 * Returns the UTC times that correspond to a local time. There is normally one, but there are two
 * in an hour that repeats because the clocks go back. See (2).
 */
function instantsOf(
  localMs: number,
  [before, after]: readonly number[],
  offsetMs: (atMs: number) => number,
): readonly number[] {
  const valid =
    before === after ? [] : [before, after].filter((one) => offsetMs(localMs - one) === one);
  return (valid.length === 0 ? [before] : valid).map((offset) => localMs - offset);
}

function isDay({ fields, isEither }: Schedule & { is: 'calendar' }, days: number): boolean {
  const [, , monthDays, months, weekdays] = fields;
  const { day, month } = dateOf(days);
  if (!months.has(month + 1)) return false;
  const weekday = weekdayOf(days);
  const isWeekday = weekdays.has(weekday) || (weekday === 0 && weekdays.has(7));
  const isMonthDay = monthDays.has(day);
  return isEither ? isWeekday || isMonthDay : isWeekday && isMonthDay;
}

export interface SnapshotTimes {
  /** The start time of the last successful backup, at most `nowMs`. Undefined if there is none. */
  readonly lastMs: number | undefined;
  /**
   * `failures` counts the failed attempts since the last successful backup. `failedUs` is the
   * monotonic time of the last failure.
   */
  readonly failures: number;
  readonly failedUs: number;
  readonly nowMs: number;
  readonly nowUs: number;
}

const backoffMsFirst = 5000;
const backoffMsMax = 600_000;

/** Returns true if a backup should start now. */
export function isDue(
  schedule: Schedule,
  { failedUs, failures, lastMs, nowMs, nowUs }: SnapshotTimes,
  offsetMs: (atMs: number) => number,
): boolean {
  if (failures > 0 && nowUs - failedUs < backoffAfter(failures) * 1000) return false;
  if (lastMs === undefined) return true;
  const nextMs = nextTime(schedule, lastMs, offsetMs);
  return nextMs !== undefined && nextMs <= nowMs;
}

/** Returns the backoff after this many consecutive failures, in milliseconds. */
export function backoffAfter(failures: number): number {
  return Math.min(backoffMsMax, backoffMsFirst * 2 ** Math.min(20, failures - 1));
}
