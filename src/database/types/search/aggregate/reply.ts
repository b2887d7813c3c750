/** Writes the rows of an aggregation in RESP2 and RESP3. */
import type { ReplyWriter } from '../../../../common/resp/reply-writer.ts';
import { replyExpanded } from '../execute/expanded.ts';
import { isList, numberText, type Row, type Value } from '../expression/value.ts';
import { fixedSlots, type Plan } from './plan.ts';
import type { Result } from './result.ts';

export interface ReplyOptions {
  readonly plan: Pick<Plan, 'allSlot' | 'isGrouped' | 'outputs'>;
  readonly format: 'STRING' | 'EXPAND';
  readonly withScores: boolean;
  readonly hasContent: boolean;
}

export function replyResult(reply: ReplyWriter, result: Result, replyOptions: ReplyOptions): void {
  const { format, hasContent, plan, withScores } = replyOptions;
  const { rows, total, warnings } = result;
  const parts = Number(withScores) + Number(hasContent);
  const isMap = reply.resp === 3;
  if (isMap) {
    reply.map(5);
    reply.simple('attributes');
    reply.array(0);
    reply.simple('format');
    reply.simple(format);
    reply.simple('results');
    reply.array(rows.length);
  } else {
    reply.array(1 + parts * rows.length);
    reply.integer(total);
  }
  for (const row of rows) {
    if (isMap) reply.map(parts + 1);
    if (isMap && withScores) reply.simple('score');
    if (withScores) reply.double(plan.isGrouped ? 0 : (row[fixedSlots.score] as number));
    if (isMap && hasContent) reply.simple('extra_attributes');
    if (hasContent) replyRow(reply, row, replyOptions);
    if (!isMap) continue;
    reply.simple('values');
    reply.array(0);
  }
  if (!isMap) return;
  reply.simple('total_results');
  reply.integer(total);
  reply.simple('warning');
  reply.array(warnings.length);
  for (const warning of warnings) reply.simple(warning);
}

/** Writes a row as a map. Missing values are left out. */
export function replyRow(
  reply: ReplyWriter,
  row: Row,
  { format, plan }: Pick<ReplyOptions, 'format' | 'plan'>,
): void {
  const { allSlot, outputs } = plan;
  const isExpanded = format === 'EXPAND';
  const present = outputs.filter(({ slot }) => row[slot] !== undefined);
  const others = allSlot === undefined ? [] : othersOf(row[allSlot] as string[], present);
  reply.map(present.length + others.length / 2);
  for (const { jsonSlot, name, slot } of present) {
    const json = jsonSlot === undefined ? undefined : (row[jsonSlot] as string | undefined);
    reply.bulkText(name);
    if (json !== undefined && isExpanded) replyExpanded(reply, json);
    else replyValue(reply, json ?? (row[slot] as Value), isExpanded);
  }
  for (const text of others) reply.bulkText(text);
}

/**
 * Returns the field names and values that `LOAD *` loaded, without the fields that have the same
 * name as a property in `present`.
 */
function othersOf(all: readonly string[], present: readonly { name: string }[]): readonly string[] {
  if (present.length === 0) return all;
  const names = new Set(present.map(({ name }) => name));
  return all.filter((_, i) => !names.has(all[i - (i % 2)]));
}

function replyValue(reply: ReplyWriter, value: Value, isExpanded: boolean): void {
  if (value === null) reply.nullBulk();
  else if (isList(value)) {
    reply.array(value.length);
    for (const element of value) replyValue(reply, element, isExpanded);
  } else if (typeof value === 'string') reply.bulkText(value);
  else if (!isExpanded) reply.bulkText(numberText(value));
  else if (Number.isSafeInteger(value)) reply.integer(value + 0);
  else reply.double(value);
}
