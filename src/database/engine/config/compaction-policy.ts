/**
 * Defines what is needed to validate time series directives: the aggregator names, the chunk size
 * limits and the grammar of `ts-compaction-policy`. A policy is a list of rules, separated by
 * semicolons:
 *
 *   aggregator:bucket:retention[:alignment]        for example  max:1M:1d;avg:1h:30d
 */
import { asciiLower } from '../../../common/base/ascii.ts';

/** The aggregators, in the order of their numeric codes in RDB files. The first code is 1. */
export const aggregatorNames = [
  'min',
  'max',
  'sum',
  'avg',
  'count',
  'first',
  'last',
  'range',
  'std.p',
  'std.s',
  'var.p',
  'var.s',
  'twa',
  'countnan',
  'countall',
] as const;

export const chunkBytesMin = 48;
export const chunkBytesMax = 1_048_576;
export const invalidChunkSize =
  'TSDB: CHUNK_SIZE value must be a multiple of 8 in the range [48 .. 1048576]';

export interface PolicyRule {
  readonly aggregator: (typeof aggregatorNames)[number];
  readonly durationMs: number;
  readonly retentionMs: number;
  readonly alignmentMs: number;
}

/** Duration units, from the largest to the smallest. `M` is minutes and `m` is milliseconds. */
const unitsMs: Readonly<Record<string, number>> = {
  d: 86_400_000,
  h: 3_600_000,
  M: 60_000,
  s: 1000,
  m: 1,
};
const rulesMax = 1024;

export function isValidChunkSize(bytes: number): boolean {
  return bytes >= chunkBytesMin && bytes <= chunkBytesMax && bytes % 8 === 0;
}

/** Returns undefined if the policy is invalid. */
export function parseCompactionPolicy(text: string): PolicyRule[] | undefined {
  const rules: PolicyRule[] = [];
  for (const part of text.split(';')) {
    if (part === '') continue;
    const [name, ...times] = part.split(':');
    const aggregator = aggregatorNames.find((known) => known === asciiLower(name));
    const numbers = times.map(parseDuration);
    const [durationMs, retentionMs, alignmentMs = 0] = numbers;
    const isValid = numbers.every(Number.isSafeInteger) && durationMs > 0;
    if (aggregator === undefined || !isValid || times.length < 2 || times.length > 3) {
      return undefined;
    }
    if (rules.push({ aggregator, durationMs, retentionMs, alignmentMs }) > rulesMax) {
      return undefined;
    }
  }
  return rules;
}

export function formatCompactionPolicy(rules: readonly PolicyRule[]): string {
  return rules
    .map(({ aggregator, alignmentMs, durationMs, retentionMs }) => {
      const times = [durationMs, retentionMs, ...(alignmentMs === 0 ? [] : [alignmentMs])];
      return [aggregator, ...times.map(formatDuration)].join(':');
    })
    .join(';');
}

function parseDuration(text: string): number {
  const [, digits, unit] = /^(\d+)([mMsShHdD]?)$/.exec(text) ?? [];
  if (digits === undefined) return Number.NaN;
  return Number(digits) * (unitsMs[unit] ?? unitsMs[asciiLower(unit)] ?? 1);
}

function formatDuration(ms: number): string {
  const [unit, unitMs] = Object.entries(unitsMs).find(([, size]) => ms % size === 0)!;
  return `${ms / unitMs}${unit}`;
}
