/**
 * The last step of FT.SEARCH: writes the result rows, one per document, as a reply.
 */
import { formatDouble } from '../../../../common/base/number.ts';
import type { ReplyWriter } from '../../../../common/resp/reply-writer.ts';
import type { ResultRow, StreamedResult } from './collect.ts';
import { replyExpanded } from './expanded.ts';
import type { SortKey } from './ranking.ts';
import type { SearchRequest } from './request.ts';
import type { Explanation } from './scoring.ts';

export function replySearch(
  reply: ReplyWriter,
  request: SearchRequest,
  result: StreamedResult,
): void {
  const { total, rows, warnings } = result;
  const { hasContent, withPayloads, withScores, withSortKeys } = request;
  const parts = 1 + [hasContent, withPayloads, withScores, withSortKeys].filter(Boolean).length;
  if (reply.resp === 2) {
    reply.array(1 + rows.length * parts);
    reply.integer(total);
    for (const row of rows) replyRow(reply, request, row);
    return;
  }
  reply.map(5);
  reply.simple('attributes');
  reply.array(0);
  reply.simple('format');
  reply.simple(request.options.format);
  reply.simple('results');
  reply.array(rows.length);
  for (const row of rows) {
    reply.map(parts + 1);
    replyRow(reply, request, row);
    reply.simple('values');
    reply.array(0);
  }
  reply.simple('total_results');
  reply.integer(total);
  reply.simple('warning');
  reply.array(warnings.length);
  for (const warning of warnings) reply.simple(warning);
}

function replyRow(reply: ReplyWriter, request: SearchRequest, row: ResultRow): void {
  label(reply, 'id');
  reply.bulkText(row.key);
  if (request.withScores) {
    label(reply, 'score');
    if (row.explanation !== undefined) reply.array(2);
    reply.double(row.score);
    if (row.explanation !== undefined) replyExplanation(reply, row.explanation);
  }
  if (request.withPayloads) {
    label(reply, 'payload');
    replyText(reply, row.payload);
  }
  if (request.withSortKeys) {
    label(reply, 'sortkey');
    replyText(reply, sortKeyText(row.sortKey));
  }
  if (!request.hasContent) return;
  label(reply, 'extra_attributes');
  reply.map(row.fields.length);
  for (const [name, value] of row.fields) {
    reply.bulkText(name);
    if (value !== null && request.options.format === 'EXPAND') replyExpanded(reply, value);
    else replyText(reply, value);
  }
}

/** Names a part of a row in RESP3. RESP2 has no names, and identifies the parts by their order. */
function label(reply: ReplyWriter, name: string): void {
  if (reply.resp === 3) reply.simple(name);
}

function replyText(reply: ReplyWriter, text: string | null | undefined): void {
  if (typeof text === 'string') reply.bulkText(text);
  else reply.nullBulk();
}

function sortKeyText(key: SortKey): string | undefined {
  if (key === undefined) return undefined;
  return typeof key === 'number' ? `#${formatDouble(key)}` : `$${key}`;
}

function replyExplanation(reply: ReplyWriter, explanation: Explanation): void {
  if (typeof explanation === 'string') {
    reply.simple(explanation);
    return;
  }
  const [line, parts] = explanation;
  reply.array(2);
  reply.simple(line);
  reply.array(parts.length);
  for (const part of parts) replyExplanation(reply, part);
}
