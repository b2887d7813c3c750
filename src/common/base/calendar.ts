/**
 * Civil calendar arithmetic, based on Hinnant's algorithms, for the layers of the code that are not
 * allowed to use `Date`. Days and milliseconds are counted from 1970-01-01.
 */
export const dayMs = 86_400_000;

/** `month` counts from 0, and `day` counts from 1. */
export interface CivilDate {
  readonly year: number;
  readonly month: number;
  readonly day: number;
}

export function dateOf(days: number): CivilDate {
  const shifted = days + 719_468;
  const era = Math.floor(shifted / 146_097);
  const dayOfEra = shifted - era * 146_097;
  const yearOfEra = Math.floor(
    (dayOfEra -
      Math.floor(dayOfEra / 1460) +
      Math.floor(dayOfEra / 36_524) -
      Math.floor(dayOfEra / 146_096)) /
      365,
  );
  const dayOfYear =
    dayOfEra - (365 * yearOfEra + Math.floor(yearOfEra / 4) - Math.floor(yearOfEra / 100));
  const shiftedMonth = Math.floor((5 * dayOfYear + 2) / 153);
  const day = dayOfYear - Math.floor((153 * shiftedMonth + 2) / 5) + 1;
  const month = (shiftedMonth + 2) % 12;
  return { year: yearOfEra + era * 400 + (month < 2 ? 1 : 0), month, day };
}

export function daysOf({ day, month, year }: CivilDate): number {
  const shiftedYear = month < 2 ? year - 1 : year;
  const era = Math.floor(shiftedYear / 400);
  const yearOfEra = shiftedYear - era * 400;
  const dayOfYear = Math.floor((153 * ((month + 10) % 12) + 2) / 5) + day - 1;
  const dayOfEra =
    yearOfEra * 365 + Math.floor(yearOfEra / 4) - Math.floor(yearOfEra / 100) + dayOfYear;
  return era * 146_097 + dayOfEra - 719_468;
}

/** Returns the day of the week, where 0 is Sunday. */
export function weekdayOf(days: number): number {
  return (((days + 4) % 7) + 7) % 7;
}

/** Formats a time as in `2026-12-21T14:02:59.123Z`. */
export function isoText(ms: number): string {
  const days = Math.floor(ms / dayMs);
  const { day, month, year } = dateOf(days);
  const rest = ms - days * dayMs;
  const seconds = Math.floor(rest / 1000);
  const date = [pad(year, 4), pad(month + 1, 2), pad(day, 2)].join('-');
  const clock = [Math.floor(seconds / 3600), Math.floor(seconds / 60) % 60, seconds % 60]
    .map((part) => pad(part, 2))
    .join(':');
  return `${date}T${clock}.${pad(rest % 1000, 3)}Z`;
}

const isoPattern = /^(\d{4})-(\d\d)-(\d\d)[T ](\d\d):(\d\d)(?::(\d\d)(?:\.(\d{1,3}))?)?$/;

/**
 * Parses a UTC time such as `2026-12-21 14:02:59` into milliseconds. Returns undefined if the text
 * is invalid.
 */
export function momentOf(text: string): number | undefined {
  const found = isoPattern.exec(text);
  if (found === null) return undefined;
  const [year, month, day, hours, minutes, seconds] = found
    .slice(1, 7)
    .map((part) => Number(part ?? 0));
  const days = daysOf({ year, month: month - 1, day });
  const date = dateOf(days);
  const isDate = date.year === year && date.month === month - 1 && date.day === day;
  if (!isDate || hours > 23 || minutes > 59 || seconds > 59) return undefined;
  const ms = Number((found[7] ?? '0').padEnd(3, '0'));
  return days * dayMs + ((hours * 60 + minutes) * 60 + seconds) * 1000 + ms;
}

function pad(value: number, digits: number): string {
  return String(value).padStart(digits, '0');
}
