/**
 * The functions of the expression language. String functions work on bytes. As in Redis, a numeric
 * function returns NaN for an operand that is not a number, and a date function returns null.
 */
import { asciiLower, asciiUpper } from '../../../../common/base/ascii.ts';
import { latin1, latin1Bytes } from '../../../../common/base/bytes.ts';
import { daysOf } from '../../../../common/base/calendar.ts';
import { distance, GeoPoint, readScore } from '../../../../storage/values/geohash.ts';
import { refuse } from '../errors.ts';
import { parseCoordinates } from './coordinates.ts';
import { type DateTime, dateTimeAt, daySeconds, formatTime, parseTime } from './time.ts';
import { isList, isTruthy, numberOf, textOf, type Value } from './value.ts';

/** The maximum length of the string that `format` builds. */
export const resultBytesMax = 16 * 1024 * 1024;
const timeFormatBytesMax = 1024;
const splitPartsMax = 1024;
const termsMax = 100;
/**
 * Needles longer than this are found with a linear-time algorithm, because `indexOf` does not
 * guarantee linear time.
 */
const shortNeedleMax = 16;

export interface ExpressionFunction {
  /** The exact number of operands, or their minimum and maximum. */
  readonly arity: readonly [number, number?];
  run(values: readonly Value[], name: string): Value;
}

const definitions: Readonly<Record<string, ExpressionFunction>> = {
  abs: numeric(Math.abs),
  ceil: numeric(Math.ceil),
  exp: numeric(Math.exp),
  floor: numeric(Math.floor),
  log: numeric(Math.log),
  log2: numeric(Math.log2),
  sqrt: numeric(Math.sqrt),

  lower: { arity: [1], run: ([text]) => (typeof text === 'string' ? asciiLower(text) : null) },
  upper: { arity: [1], run: ([text]) => (typeof text === 'string' ? asciiUpper(text) : null) },
  strlen: { arity: [1], run: (values, name) => stringAt(values, 0, name).length },
  startswith: {
    arity: [2],
    run: (values, name) => Number(stringAt(values, 0, name).startsWith(stringAt(values, 1, name))),
  },
  contains: {
    arity: [2],
    run: (values, name) => occurrences(stringAt(values, 0, name), stringAt(values, 1, name)),
  },
  substr: { arity: [3], run: substring },
  format: { arity: [1, 65_535], run: format },
  split: { arity: [1, 3], run: split },
  to_number: { arity: [1], run: toNumber },
  to_str: { arity: [1], run: ([value]) => textOf(value) },

  minute: dateFunction(({ seconds }) => seconds - (seconds % 60)),
  hour: dateFunction(({ seconds }) => seconds - (seconds % 3600)),
  day: dateFunction(({ seconds }) => seconds - (seconds % daySeconds)),
  month: dateFunction(({ month, year }) => daysOf({ year, month, day: 1 }) * daySeconds),
  dayofweek: dateFunction(({ weekday }) => weekday),
  dayofmonth: dateFunction(({ day }) => day),
  dayofyear: dateFunction(({ yearDay }) => yearDay),
  monthofyear: dateFunction(({ month }) => month),
  year: dateFunction(({ year }) => year),
  timefmt: { arity: [1, 2], run: timeText },
  parsetime: {
    arity: [2],
    run: (values, name) => parseTime(stringAt(values, 0, name), timeFormatAt(values, name)) ?? null,
  },

  geodistance: { arity: [2, 4], run: geoDistance },

  // The compiler (expression.ts) treats these three functions specially. It evaluates only the
  // chosen branch of `case`, and allows the operand of `exists` to be a missing property. It gives
  // `matched_terms` an additional first operand: the query terms that the document matched.
  case: { arity: [3], run: ([test, ifTrue, ifFalse]) => (isTruthy(test) ? ifTrue : ifFalse) },
  exists: { arity: [1], run: ([value]) => Number(value !== null) },
  matched_terms: { arity: [0, 1], run: matchedTerms },
};

export const functions: ReadonlyMap<string, ExpressionFunction> = new Map(
  Object.entries(definitions),
);

function numeric(compute: (operand: number) => number): ExpressionFunction {
  return { arity: [1], run: ([value]) => compute(numberOf(value) ?? Number.NaN) };
}

function dateFunction(compute: (dateTime: DateTime) => number): ExpressionFunction {
  const run = ([value]: readonly Value[]): Value => {
    const seconds = numberOf(value) ?? -1;
    const dateTime = seconds < 0 ? undefined : dateTimeAt(seconds);
    return dateTime === undefined ? null : compute(dateTime);
  };
  return { arity: [1], run };
}

function stringAt(values: readonly Value[], index: number, name: string): string {
  const value = values[index];
  if (typeof value === 'string') return value;
  refuse('PARSE_ARGS', `Invalid type for argument ${index} in function '${name}'. Expected string`);
}

function integerAt(values: readonly Value[], index: number, name: string): number {
  const value = values[index];
  if (typeof value === 'number') return Math.trunc(value) || 0;
  refuse('PARSE_ARGS', `Invalid type for argument ${index} in function '${name}'. Expected number`);
}

/** Counts overlapping occurrences, with the Knuth-Morris-Pratt algorithm for long needles. */
function occurrences(text: string, needle: string): number {
  if (needle === '') return text.length + 1;
  let count = 0;
  if (needle.length <= shortNeedleMax) {
    for (let at = text.indexOf(needle); at >= 0; at = text.indexOf(needle, at + 1)) count++;
    return count;
  }
  const borders = new Int32Array(needle.length + 1);
  const extended = (matched: number, letter: string): number => {
    let length = matched;
    while (length > 0 && needle[length] !== letter) length = borders[length];
    return needle[length] === letter ? length + 1 : 0;
  };
  for (let at = 1; at < needle.length; at++) borders[at + 1] = extended(borders[at], needle[at]);
  for (let at = 0, matched = 0; at < text.length; at++) {
    matched = extended(matched, text[at]);
    if (matched === needle.length) count++;
  }
  return count;
}

/** A negative offset counts from the end. A length of -n omits the last n bytes of the string. */
function substring(values: readonly Value[], name: string): Value {
  const offset = integerAt(values, 1, name);
  const length = integerAt(values, 2, name);
  const [text] = values;
  if (typeof text !== 'string') refuse('PARSE_ARGS', 'Invalid type for substr. Expected string');
  const start = offset < 0 ? text.length + offset : offset;
  if (start < 0) return '';
  return copyOf(text, start, length < 0 ? Math.max(0, text.length + length) : start + length);
}

/**
 * Copies a substring. A slice would keep the whole string alive, and the memory limit of an
 * aggregation would not account for that.
 */
function copyOf(text: string, start: number, end: number): string {
  const bytes = latin1Bytes(text.slice(start, end));
  return latin1(bytes, 0, bytes.length);
}

function format(values: readonly Value[], name: string): Value {
  const pattern = stringAt(values, 0, name);
  let result = '';
  let next = 1;
  let from = 0;
  for (let at = pattern.indexOf('%'); at >= 0; at = pattern.indexOf('%', from)) {
    const letter = pattern[at + 1];
    if (letter === undefined) refuse('PARSE_ARGS', 'Bad format string!');
    if (letter !== '%' && next === values.length) {
      refuse('PARSE_ARGS', 'Not enough arguments for format');
    }
    if (letter !== '%' && letter !== 's') refuse('PARSE_ARGS', 'Unknown format specifier passed');
    const value = letter === '%' ? '%' : values[next++];
    result = joined(result + pattern.slice(from, at), value === null ? '(null)' : textOf(value));
    from = at + 2;
  }
  return joined(result, pattern.slice(from));
}

function joined(head: string, tail: string): string {
  if (head.length + tail.length <= resultBytesMax) return head + tail;
  refuse('LIMIT_OVER', `The result of format is longer than ${resultBytesMax} bytes`);
}

/**
 * Splits a string at any of the separator characters. Trims the characters of the third operand (by
 * default, spaces) from both ends of each part, and drops empty parts.
 */
function split(values: readonly Value[], name: string): Value {
  const text = stringAt(values, 0, name);
  const separators = new Set(values.length > 1 ? stringAt(values, 1, name) : ',');
  const stripped = new Set(values.length > 2 ? stringAt(values, 2, name) : ' ');
  const parts: string[] = [];
  for (let from = 0, at = 0; at <= text.length; at++) {
    if (at < text.length && !separators.has(text[at])) continue;
    let end = at;
    while (from < end && stripped.has(text[from])) from++;
    while (from < end && stripped.has(text[end - 1])) end--;
    if (from < end && parts.push(copyOf(text, from, end)) > splitPartsMax) {
      refuse('LIMIT_OVER', `The result of split has more than ${splitPartsMax} elements`);
    }
    from = at + 1;
  }
  return parts;
}

function toNumber([value]: readonly Value[]): Value {
  const number = numberOf(value);
  if (number !== undefined) return number;
  refuse('PARSE_ARGS', `to_number: cannot convert string '${textOf(value).slice(0, 200)}'`);
}

function timeFormatAt(values: readonly Value[], name: string): string {
  const pattern = stringAt(values, 1, name);
  if (pattern.length <= timeFormatBytesMax) return pattern;
  refuse('LIMIT_OVER', `The format of ${name} is longer than ${timeFormatBytesMax} bytes`);
}

function timeText(values: readonly Value[], name: string): Value {
  const pattern = values.length > 1 ? timeFormatAt(values, name) : '%FT%TZ';
  const dateTime = dateTimeAt(numberOf(values[0]) ?? Number.NaN);
  return dateTime === undefined || pattern === '' ? null : formatTime(dateTime, pattern);
}

/**
 * Each of the two points is given either as one operand ("longitude,latitude" or a geohash score)
 * or as two numeric operands.
 */
function geoDistance(values: readonly Value[]): Value {
  const isFirstSingle = values.length === 2 || (values.length === 3 && !isNumeral(values[0]));
  const cut = isFirstSingle ? 1 : 2;
  const metres = distance(pointOf(values.slice(0, cut)), pointOf(values.slice(cut)));
  return Math.round(metres * 100) / 100;
}

function isNumeral(value: Value): boolean {
  return numberOf(value) !== undefined;
}

function pointOf(values: readonly Value[]): GeoPoint {
  const [first, second] = values;
  if (second !== undefined) {
    return { longitude: numberOf(first) ?? Number.NaN, latitude: numberOf(second) ?? Number.NaN };
  }
  if (typeof first === 'number') {
    const point = new GeoPoint();
    readScore(first, point);
    return point;
  }
  const point = parseCoordinates(textOf(first));
  if (point === undefined) refuse('PARSE_ARGS', 'Invalid geo string');
  return point;
}

function matchedTerms([terms, limit]: readonly Value[]): Value {
  if (!isList(terms) || terms.length === 0) return null;
  const wanted = numberOf(limit) ?? 0;
  return terms.slice(0, wanted >= 1 ? Math.min(wanted, termsMax) : termsMax);
}
