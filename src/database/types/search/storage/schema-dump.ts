/**
 * Decodes the arguments of FT._RESTOREIFNX. For this command, Redis serializes one index as it does
 * in an RDB file, where indexes are auxiliary data of the module type `ft_index0`
 * (docs/formats/search.md). However, it omits the module ID, the index count and the end tag.
 */

import type { ModuleItem } from '../../../../storage/keyspace/auxiliary.ts';
import type { Args } from '../../../engine/args.ts';
import { fail, wrongArity } from '../../../engine/reply-error.ts';
import { ModuleInput } from '../../../persistence/rdb/module-codec.ts';
import { RdbInput } from '../../../persistence/rdb/rdb-input.ts';
import { integerAt, keywordAt } from '../query/arguments.ts';
import { versions } from './format.ts';
import { readIndexes } from './index-reader.ts';
import type { StoredIndex } from './index-writer.ts';

/** Limits the estimated memory of the decoded items, because compressed strings can expand. */
const decodedBytesMax = 256 * 1024 * 1024;
const itemOverheadBytes = 64;

/** FT._RESTOREIFNX SCHEMA [index] version schema. The schema also contains the index's name. */
export function parseSchemaDump(args: Args): StoredIndex {
  if (keywordAt(args, 1) !== 'SCHEMA') fail('Unknown subcommand');
  if (args.count > 5) fail(wrongArity('FT._RESTOREIFNX'));
  const version = integerAt(args, args.count - 2);
  if (!(version >= versions.oldest && version <= versions.newest)) {
    fail(`ERR The schema's version must be from ${versions.oldest} to ${versions.newest}`);
  }
  const items = itemsOf(args.copy(args.count - 1));
  const indexes = typeof items === 'string' ? items : readIndexes([1n, ...items], version);
  return typeof indexes === 'string' ? fail(`ERR Invalid schema: ${indexes}`) : indexes[0];
}

/** Returns the decoded items, or an error message if the bytes are invalid. */
function itemsOf(bytes: Uint8Array): ModuleItem[] | string {
  const input = new RdbInput();
  input.begin(bytes, 0, bytes.length);
  const reader = new ModuleInput(input);
  const items: ModuleItem[] = [];
  for (let room = decodedBytesMax; input.at < input.end;) {
    const item = reader.item() < 0 ? undefined : reader.lastItem;
    if (item === undefined) return `item ${items.length + 1} cannot be decoded`;
    room -= itemOverheadBytes + (item instanceof Uint8Array ? item.length : 0);
    if (room < 0) return 'it is too large';
    items.push(item instanceof Uint8Array ? new Uint8Array(item) : item);
  }
  return items;
}
