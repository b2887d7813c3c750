/** Writes timestamps, samples and labels as Redis does. */
import type { ReplyWriter } from '../../../common/resp/reply-writer.ts';
import type { Sample, Samples } from './samples.ts';
import type { Time } from './time.ts';

/**
 * A label in a reply. The value is undefined if SELECTED_LABELS names a label that the series
 * lacks.
 */
export type ShownLabel = readonly [name: string, value: string | undefined];

/** A value whose magnitude is at least 1 and below this limit is written without an exponent. */
const plainEnd = 1e16;

export function replyTime(reply: ReplyWriter, time: Time): void {
  if (typeof time === 'number') reply.integer(time);
  else reply.bigint(time);
}

/** Writes a sample as [timestamp, value], or an empty array if there is no sample. */
export function replySample(reply: ReplyWriter, sample: Sample | undefined): void {
  reply.array(sample === undefined ? 0 : 2);
  if (sample === undefined) return;
  replyTime(reply, sample.time);
  replyValue(reply, sample.value);
}

export function replySamples(reply: ReplyWriter, samples: Samples): void {
  const { count, values, width } = samples;
  reply.array(count);
  for (let i = 0; i < count; i++) {
    reply.array(1 + width);
    replyTime(reply, samples.time(i));
    for (let k = 0; k < width; k++) replyValue(reply, values[i * width + k]);
  }
}

/** Writes labels as a map in RESP3, or as an array of pairs in RESP2. */
export function replyLabels(reply: ReplyWriter, labels: readonly ShownLabel[]): void {
  replyEntries(reply, labels.length);
  for (const [name, value] of labels) {
    if (reply.resp === 2) reply.array(2);
    reply.bulkText(name);
    if (value === undefined) reply.nullBulk();
    else reply.bulkText(value);
  }
}

/** Starts a collection of `count` entries: a map in RESP3, or an array in RESP2. */
export function replyEntries(reply: ReplyWriter, count: number): void {
  if (reply.resp === 3) reply.map(count);
  else reply.array(count);
}

/**
 * In RESP2, a value is a simple string with the fewest digits that identify it, such as `1.5`,
 * `5E-1` or `1E21`.
 */
function replyValue(reply: ReplyWriter, value: number): void {
  const magnitude = Math.abs(value);
  if (reply.resp === 3) reply.double(value);
  else if (value === 0) reply.simple(Object.is(value, 0) ? '0' : '-0');
  else if ((magnitude >= 1 && magnitude < plainEnd) || !Number.isFinite(value)) {
    reply.simple(String(value));
  } else reply.simple(value.toExponential().replace(/e\+?/, 'E'));
}
