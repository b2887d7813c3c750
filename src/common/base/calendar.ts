/**
 * The UTC calendar, for the layers that must not use `Date` directly, because it can read the clock
 * and the time zone. Nothing here does either. Days and milliseconds are counted from 1970-01-01.
 */
export const dayMs = 86_400_000;

/** `month` counts from 0, and `day` counts from 1. */
export interface CivilDate {
  readonly year: number;
  readonly month: number;
  readonly day: number;
}

/** The calendar repeats every 400 years. That extends it beyond the range of `Date`. */
const [cycleYears, cycleDays] = [400, 146_097];

export function dateOf(days: number): CivilDate {
  const cycles = Math.floor(days / cycleDays);
  const date = new Date((days - cycles * cycleDays) * dayMs);
  const year = date.getUTCFullYear() + cycles * cycleYears;
  return { year, month: date.getUTCMonth(), day: date.getUTCDate() };
}

export function daysOf({ day, month, year }: CivilDate): number {
  const cycles = Math.floor((year - 1970) / cycleYears);
  return Date.UTC(year - cycles * cycleYears, month, day) / dayMs + cycles * cycleDays;
}

/** Returns the day of the week, where 0 is Sunday. */
export function weekdayOf(days: number): number {
  return (((days + 4) % 7) + 7) % 7;
}

/** Formats a time as in `2026-12-21T14:02:59.123Z`. */
export function isoText(ms: number): string {
  // `toISOString` would throw if a damaged file has a time that is out of range.
  return new Date(ms).toJSON() ?? 'Invalid Date';
}

const isoPattern = /^(\d{4}-\d\d-\d\d)[T ](\d\d:\d\d(?::\d\d(?:\.\d{1,3})?)?)$/;

/**
 * Parses a UTC time such as `2026-12-21 14:02:59` into milliseconds. Returns undefined if the text
 * is invalid.
 */
export function momentOf(text: string): number | undefined {
  const [, day, time] = isoPattern.exec(text) ?? [];
  if (day === undefined) return undefined;
  const ms = Date.parse(`${day}T${time}Z`);
  // `Date` takes February 30 and 24:00 for a later day.
  return isoText(ms).startsWith(day) ? ms : undefined;
}

/** Parses the value of an HTTP `Date` header, such as `Mon, 21 Dec 2026 14:02:59 GMT`. */
export function httpMomentOf(text: string): number | undefined {
  const ms = text.endsWith(' GMT') ? Date.parse(text) : Number.NaN;
  return Number.isNaN(ms) ? undefined : ms;
}
