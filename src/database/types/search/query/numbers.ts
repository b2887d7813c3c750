/** Parses and formats the numbers in queries and their options. */

const decimal = /^[-+]?(?:\d+(?:\.\d*)?|\.\d+)(?:e[-+]?\d+)?$/i;
const infinite = /^[-+]?inf(?:inity)?$/i;

/** Returns NaN if the text is not a number. */
export function numberOf(text: string): number {
  if (decimal.test(text)) return Number(text);
  if (!infinite.test(text)) return Number.NaN;
  return text.startsWith('-') ? Number.NEGATIVE_INFINITY : Number.POSITIVE_INFINITY;
}

/** Returns NaN if the text is not an integer. */
export function integerOf(text: string): number {
  return /^[-+]?\d{1,19}$/.test(text) ? Number(text) : Number.NaN;
}

/** Formats like C's `%f`. */
export function fixedText(value: number, decimals = 6): string {
  if (Number.isNaN(value)) return 'nan';
  if (!Number.isFinite(value)) return value < 0 ? '-inf' : 'inf';
  if (Math.abs(value) < 1e21) return value.toFixed(decimals);
  return `${BigInt(value)}.${'0'.repeat(decimals)}`;
}
