/**
 * C's `strftime` and `strptime` in the C locale and in UTC, for the expression functions `timefmt`
 * and `parsetime`. No date library is used, because those libraries have different format syntaxes
 * and depend on `Date` and the local time zone.
 */
import { asciiLower, asciiUpper, isWhitespace } from '../../../../common/base/ascii.ts';
import { type CivilDate, dateOf, daysOf, weekdayOf } from '../../../../common/base/calendar.ts';

export const daySeconds = 86_400;

export interface DateTime extends CivilDate {
  /** The number of seconds since 1970-01-01. */
  readonly seconds: number;
  readonly hour: number;
  readonly minute: number;
  readonly second: number;
  /** 0 is Sunday. */
  readonly weekday: number;
  /** The day of the year, where 0 is January 1. */
  readonly yearDay: number;
}

const weekdays = 'Sunday Monday Tuesday Wednesday Thursday Friday Saturday'.split(' ');
const months =
  'January February March April May June July August September October November December'.split(
    ' ',
  );

const abbreviations: Readonly<Record<string, string>> = {
  c: '%a %b %e %H:%M:%S %Y',
  D: '%m/%d/%y',
  F: '%Y-%m-%d',
  h: '%b',
  r: '%I:%M:%S %p',
  R: '%H:%M',
  T: '%H:%M:%S',
  x: '%m/%d/%y',
  X: '%H:%M:%S',
};

/**
 * Matches a conversion such as `%d`. It can have a GNU padding or case flag, and a locale modifier
 * (E or O), which is ignored.
 */
const conversion = /%([-_0^]?)[EO]?([\0-\xff])/g;

/** Returns undefined if the time is not finite or too large to be exact. */
export function dateTimeAt(time: number): DateTime | undefined {
  const seconds = Math.trunc(time);
  if (!Number.isSafeInteger(seconds)) return undefined;
  const days = Math.floor(seconds / daySeconds);
  const rest = seconds - days * daySeconds;
  const { day, month, year } = dateOf(days);
  return {
    seconds,
    year,
    month,
    day,
    hour: Math.floor(rest / 3600),
    minute: Math.floor(rest / 60) % 60,
    second: rest % 60,
    weekday: weekdayOf(days),
    yearDay: days - daysOf({ year, month: 0, day: 1 }),
  };
}

function expanded(pattern: string): string {
  return pattern.replace(conversion, (whole, _, letter: string) => abbreviations[letter] ?? whole);
}

/**
 * Returns the Thursday of the ISO 8601 week that contains the given time. That day determines the
 * week's year and number.
 */
function thursdayOf({ seconds, weekday }: DateTime): DateTime {
  return dateTimeAt(seconds + (3 - ((weekday + 6) % 7)) * daySeconds) ?? dateTimeAt(seconds)!;
}

/** Each conversion returns text, or a number with its width and padding character. */
const writers: Readonly<
  Record<string, (dateTime: DateTime) => string | [number, number, string?]>
> = {
  a: ({ weekday }) => weekdays[weekday].slice(0, 3),
  A: ({ weekday }) => weekdays[weekday],
  b: ({ month }) => months[month].slice(0, 3),
  B: ({ month }) => months[month],
  C: ({ year }) => [Math.floor(year / 100), 2],
  d: ({ day }) => [day, 2],
  e: ({ day }) => [day, 2, ' '],
  g: (dateTime) => [((thursdayOf(dateTime).year % 100) + 100) % 100, 2],
  G: (dateTime) => [thursdayOf(dateTime).year, 1],
  H: ({ hour }) => [hour, 2],
  I: ({ hour }) => [hour % 12 || 12, 2],
  j: ({ yearDay }) => [yearDay + 1, 3],
  k: ({ hour }) => [hour, 2, ' '],
  l: ({ hour }) => [hour % 12 || 12, 2, ' '],
  m: ({ month }) => [month + 1, 2],
  M: ({ minute }) => [minute, 2],
  n: () => '\n',
  p: ({ hour }) => (hour < 12 ? 'AM' : 'PM'),
  P: ({ hour }) => (hour < 12 ? 'am' : 'pm'),
  s: ({ seconds }) => [seconds, 1],
  S: ({ second }) => [second, 2],
  t: () => '\t',
  u: ({ weekday }) => [weekday || 7, 1],
  U: ({ weekday, yearDay }) => [Math.floor((yearDay + 7 - weekday) / 7), 2],
  V: (dateTime) => [Math.floor(thursdayOf(dateTime).yearDay / 7) + 1, 2],
  w: ({ weekday }) => [weekday, 1],
  W: ({ weekday, yearDay }) => [Math.floor((yearDay + 7 - ((weekday + 6) % 7)) / 7), 2],
  y: ({ year }) => [((year % 100) + 100) % 100, 2],
  Y: ({ year }) => [year, 1],
  z: () => '+0000',
  Z: () => 'GMT',
  '%': () => '%',
};

export function formatTime(dateTime: DateTime, pattern: string): string {
  return expanded(pattern).replace(conversion, (whole, flag: string, letter: string) => {
    const written = writers[letter]?.(dateTime) ?? whole;
    if (typeof written === 'string') return flag === '^' ? asciiUpper(written) : written;
    const [number, width, padding = '0'] = written;
    return String(number).padStart(width, { '-': '', _: ' ', 0: '0' }[flag] ?? padding);
  });
}

/** For each numeric conversion: the maximum number of digits, the minimum and the maximum value. */
const ranges: Readonly<Record<string, readonly [number, number, number]>> = {
  C: [2, 0, 99],
  d: [2, 1, 31],
  g: [2, 0, 99],
  G: [4, 0, 9999],
  H: [2, 0, 23],
  I: [2, 1, 12],
  j: [3, 1, 366],
  m: [2, 1, 12],
  M: [2, 0, 59],
  s: [15, 0, Infinity],
  S: [2, 0, 61],
  u: [1, 1, 7],
  U: [2, 0, 53],
  V: [2, 0, 53],
  w: [1, 0, 6],
  W: [2, 0, 53],
  y: [2, 0, 99],
  Y: [4, 0, 9999],
};
const synonyms: Readonly<Record<string, string>> = { A: 'a', B: 'b', e: 'd', k: 'H', l: 'I' };
const names: Readonly<Record<string, readonly string[]>> = {
  a: weekdays,
  b: months,
  p: ['AM', 'PM'],
};

type Fields = Record<string, number | undefined>;

/** Returns seconds since 1970, or undefined if the start of `text` does not match the pattern. */
export function parseTime(text: string, pattern: string): number | undefined {
  const fields: Fields = {};
  let at = 0;
  for (const [whole, letter] of expanded(pattern).matchAll(/%[-_0^]?[EO]?([\0-\xff])|[\0-\xff]/g)) {
    if (isWhitespace(whole[0]) || letter === 'n' || letter === 't') at = skipWhitespace(text, at);
    else if (letter === undefined || letter === '%') at = text[at] === whole[0] ? at + 1 : -1;
    else at = readField(text, skipWhitespace(text, at), synonyms[letter] ?? letter, fields);
    if (at < 0) return undefined;
  }
  return secondsOf(fields);
}

function skipWhitespace(text: string, from: number): number {
  let at = from;
  while (at < text.length && isWhitespace(text[at])) at++;
  return at;
}

/**
 * Parses the text for one conversion, and stores the value in `fields` under the conversion's
 * letter. Returns the position after that text, or -1 if the text does not match.
 */
function readField(text: string, at: number, letter: string, fields: Fields): number {
  const ahead = asciiLower(text.slice(at, at + 16));
  if (letter in ranges) {
    const [width, min, max] = ranges[letter];
    const digits = /^\d*/.exec(ahead.slice(0, width))![0];
    fields[letter] = Number(digits);
    return digits !== '' && Number(digits) >= min && Number(digits) <= max
      ? at + digits.length
      : -1;
  }
  if (letter === 'Z') return at + /^[a-z]*/.exec(ahead)![0].length;
  if (letter === 'z') {
    const zone = /^(?:z|([-+])(\d\d)(?::?([0-5]\d))?)/.exec(ahead);
    if (zone === null) return -1;
    const [whole, sign, hours = 0, minutes = 0] = zone;
    fields.z = (sign === '-' ? -60 : 60) * (Number(hours) * 60 + Number(minutes));
    return at + whole.length;
  }
  for (const [index, name] of (names[letter] ?? []).entries()) {
    const found = [name, name.slice(0, 3)].find((form) => ahead.startsWith(asciiLower(form)));
    if (found === undefined) continue;
    fields[letter] = index;
    return at + found.length;
  }
  return -1;
}

/** Missing fields have the values of a zeroed `struct tm`: day 0 of January 1900. */
function secondsOf(fields: Fields): number {
  const { b, C, d, H, I, j, M, m, p, S, s, Y, y, z } = fields;
  if (s !== undefined) return s;
  const century = C ?? (y !== undefined && y < 69 ? 20 : 19);
  const year = Y ?? century * 100 + (y ?? 0);
  const month = m === undefined ? (b ?? 0) : m - 1;
  const isOrdinal = d === undefined && j !== undefined;
  const days = daysOf(isOrdinal ? { year, month: 0, day: j } : { year, month, day: d ?? 0 });
  const hour = I === undefined ? (H ?? 0) : (I % 12) + 12 * (p ?? 0);
  return days * daySeconds + hour * 3600 + (M ?? 0) * 60 + (S ?? 0) - (z ?? 0);
}
