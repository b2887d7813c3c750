/** Formats numbers with their units. The results are unambiguous and short enough for a table. */

export type Unit =
  'count' | 'bytes' | 'micros' | 'seconds' | 'percent' | 'perSecond' | 'bytesPerSecond';

/** The placeholder for an unknown value. An unknown value must never be displayed as zero. */
export const unknown = '–';

export function shown(value: number | undefined, unit: Unit): string {
  if (value === undefined || !Number.isFinite(value)) return unknown;
  switch (unit) {
    case 'bytes':
      return bytes(value);
    case 'bytesPerSecond':
      return `${bytes(value)}/s`;
    case 'micros':
      return micros(value);
    case 'seconds':
      return micros(value * 1e6);
    case 'percent':
      return `${digits(value)}%`;
    case 'perSecond':
      return `${count(value)}/s`;
    default:
      return count(value);
  }
}

export function count(value: number): string {
  if (!Number.isFinite(value)) return unknown;
  const size = Math.abs(value);
  if (size < 10_000) return size < 100 ? digits(value) : grouped(Math.round(value));
  if (size < 999_500) return `${digits(value / 1e3)} k`;
  if (size < 999.5e6) return `${digits(value / 1e6)} M`;
  return `${digits(value / 1e9)} G`;
}

/** Formats a number followed by a noun in the singular or plural: `1 key`, `2 keys`. */
export function counted(value: number, noun: string, plural = `${noun}s`): string {
  return `${count(value)} ${value === 1 ? noun : plural}`;
}

/** Formats all digits, with thousands separators. */
export function grouped(value: number): string {
  if (!Number.isFinite(value)) return unknown;
  return String(value).replace(/\B(?=(\d{3})+$)/g, ',');
}

/** Uses binary units (1 MB is 2^20 bytes), as the configuration does. */
export function bytes(value: number): string {
  if (!Number.isFinite(value)) return unknown;
  const names = ['B', 'KB', 'MB', 'GB', 'TB', 'PB'];
  let size = value;
  let at = 0;
  while (Math.abs(size) >= 1000 && at < names.length - 1) {
    size /= 1024;
    at++;
  }
  return `${at === 0 ? String(Math.round(size)) : digits(size)} ${names[at]}`;
}

export function micros(value: number): string {
  if (!Number.isFinite(value)) return unknown;
  const size = Math.abs(value);
  if (size === 0) return '0 s';
  if (size < 1000) return `${size < 10 ? digits(value) : Math.round(value)} µs`;
  if (size < 1e6) return `${digits(value / 1e3)} ms`;
  if (size < 120e6) return `${digits(value / 1e6)} s`;
  return span(value / 1e6);
}

/** Formats a duration with its two largest units. */
export function span(seconds: number): string {
  if (!Number.isFinite(seconds)) return unknown;
  const parts: readonly (readonly [number, string])[] = [
    [86_400, 'd'],
    [3600, 'h'],
    [60, 'min'],
    [1, 's'],
  ];
  const whole = Math.round(seconds);
  const found = parts.findIndex(([size]) => whole >= size);
  const at = found < 0 ? parts.length - 1 : found;
  const [size, name] = parts[at];
  const [nextSize, nextName] = parts[at + 1] ?? [1, 's'];
  const rest = Math.floor((whole % size) / nextSize);
  return `${Math.floor(whole / size)} ${name}${rest > 0 && size > 1 ? ` ${rest} ${nextName}` : ''}`;
}

/** Rounds to about three significant digits. */
function digits(value: number): string {
  const size = Math.abs(value);
  const places = size >= 99.95 || Number.isInteger(value) ? 0 : size >= 9.995 ? 1 : 2;
  return value
    .toFixed(places)
    .replace(/(\.\d*?)0+$/, '$1')
    .replace(/\.$/, '');
}

const two = (value: number): string => String(value).padStart(2, '0');

/** Formats the time of day in the browser's time zone. */
export function timeOfDay(ms: number): string {
  const date = new Date(ms);
  return [date.getHours(), date.getMinutes(), date.getSeconds()].map(two).join(':');
}

export function day(ms: number): string {
  const date = new Date(ms);
  return [date.getFullYear(), date.getMonth() + 1, date.getDate()].map(two).join('-');
}

/** Returns the CSS width of a timestamp column, given the oldest timestamp in the column. */
export function momentWidth(oldestMs: number | undefined, nowMs = Date.now()): string {
  return day(oldestMs ?? nowMs) === day(nowMs) ? '6.3rem' : '11rem';
}

/** Formats a timestamp. The date is included unless the timestamp is on the same day as `nowMs`. */
export function moment(ms: number, nowMs = Date.now()): string {
  return day(ms) === day(nowMs) ? timeOfDay(ms) : `${day(ms)} ${timeOfDay(ms)}`;
}

/** Joins names: `a, b`, or `a, b, c and 2 more`. */
export function listed(names: readonly string[], max = 3): string {
  const more = names.length > max ? ` and ${names.length - max} more` : '';
  return names.slice(0, max).join(', ') + more;
}
