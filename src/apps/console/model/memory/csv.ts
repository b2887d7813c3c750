/**
 * Exports a breakdown as CSV (RFC 4180), in pieces.
 *
 * (1) A name is written as redis-cli shows it, with its quotes and escapes. A spreadsheet therefore
 *     takes no name for a formula, a number or a date, and a binary name loses no byte.
 * (2) The name is the first field. A spreadsheet that expects semicolons honors quotes only there.
 */
import { quotedText } from '../../../../common/replies/text.ts';
import { typeLabel } from '../key-types.ts';
import { type Breakdown, facets } from './breakdown.ts';
import type { Inventory } from './inventory.ts';
import type { Ranking } from './ranking.ts';

/** Without it, Excel does not read the file as UTF-8. */
const byteOrderMark = '\ufeff';
const pieceRows = 5000;

export function* keysCsv(inventory: Inventory, { keys }: Breakdown): Generator<string, void> {
  yield `${byteOrderMark}key,database,type,bytes,ttl_ms\r\n`;
  yield* rowsOf(keys, (i) => {
    const { bytes, database, name, ttlMs, type } = inventory.keyAt(i);
    return `${nameField(name)},${database},${typeLabel(type)},${bytes},${ttlMs < 0 ? '' : ttlMs}`;
  });
}

export function* totalsCsv({ totals }: Breakdown): Generator<string, void> {
  yield `${byteOrderMark}group,grouped_by,keys,bytes\r\n`;
  for (const facet of facets) {
    yield* rowsOf(totals[facet], ({ bytes, id, keys }) =>
      [facet === 'prefix' ? nameField(id) : id, facet, keys, bytes].join(),
    );
  }
}

function* rowsOf<Item>(items: Ranking<Item>, rowOf: (item: Item) => string): Generator<string> {
  for (let at = 0; at < items.length; at += pieceRows) {
    const rows = items.slice(at, at + pieceRows).map(rowOf);
    yield `${rows.join('\r\n')}\r\n`;
  }
}

function nameField(name: string): string {
  const isPlain = /^[ !#-[\]-~]*$/.test(name);
  return isPlain ? `"""${name}"""` : `"${quotedText(name).replaceAll('"', '""')}"`;
}
