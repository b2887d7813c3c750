/** Directives: the defaults of new time series, as in Redis's `timeseries` module. */
import { asciiLower } from '../../../../common/base/ascii.ts';
import {
  chunkBytesMax,
  chunkBytesMin,
  formatCompactionPolicy,
  invalidChunkSize,
  isValidChunkSize,
  parseCompactionPolicy,
} from '../compaction-policy.ts';
import { type DirectiveTable, int64Max, type TextRow } from '../directive.ts';

/**
 * Defines a directive that accepts one of `choices`. Unlike an `enum` directive, it rejects other
 * values with the Redis module's error message. The first choice is the default.
 */
function oneOf(what: string, ...choices: string[]): TextRow {
  return {
    kind: 'text',
    default: choices[0],
    check: (text) => (choices.includes(asciiLower(text)) ? undefined : `Invalid ${what}: ${text}`),
    normalize: asciiLower,
  };
}

/** Redis cuts its error messages for module directives to this length. */
const messageLengthMax = 255;

function checkValueDifference(text: string): string | undefined {
  if (/^(?:\d+\.?\d*|\.\d+)(?:e[-+]?\d+)?$/i.test(text) && Number.isFinite(Number(text))) {
    return undefined;
  }
  const range = `[0.000000 .. ${BigInt(Number.MAX_VALUE)}]`;
  const message = `Invalid value for \`ts-ignore-max-val-diff\`. Value must be in the range ${range}`;
  return message.slice(0, messageLengthMax);
}

/** Formats the value with six decimals, as Redis does, unless rounding would change it. */
function normalizeValueDifference(text: string): string {
  const fixed = Number(text).toFixed(6);
  return Number(fixed) === Number(text) ? fixed : text;
}

export const timeSeriesDirectives = {
  'ts-chunk-size-bytes': {
    kind: 'integer',
    default: 4096,
    min: chunkBytesMin,
    max: chunkBytesMax,
    check: (bytes) => (isValidChunkSize(bytes) ? undefined : invalidChunkSize),
  },
  'ts-compaction-policy': {
    kind: 'text',
    default: '',
    check: (text) =>
      parseCompactionPolicy(text) === undefined ? `Invalid compaction policy: ${text}` : undefined,
    normalize: (text) => formatCompactionPolicy(parseCompactionPolicy(text)!),
  },
  'ts-duplicate-policy': oneOf('duplicate policy', 'block', 'first', 'last', 'min', 'max', 'sum'),
  'ts-encoding': oneOf('encoding', 'compressed', 'uncompressed'),
  'ts-ignore-max-time-diff': { kind: 'integer', default: 0, max: int64Max },
  'ts-ignore-max-val-diff': {
    kind: 'text',
    default: '0.000000',
    check: checkValueDifference,
    normalize: normalizeValueDifference,
  },
  'ts-libmr-protocol': { kind: 'text', default: 'INTERNAL' },
  'ts-num-threads': { kind: 'integer', default: 3, min: 1, max: 16, flags: ['immutable'] },
  'ts-retention-policy': { kind: 'integer', default: 0, max: int64Max },
} as const satisfies DirectiveTable;
