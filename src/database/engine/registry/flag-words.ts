/**
 * Command definitions spell their flags as words, but at run time the flags are tested as bits. A
 * `FlagTable` maps words to bits. Its entries are in the order in which replies list the flags.
 */
import { assert } from '../../../common/base/assert.ts';

export type FlagTable = readonly (readonly [word: string, bit: number])[];

/** Cache of parsed masks. Many commands have the same flags, and all are parsed at start-up. */
const masks = new Map<FlagTable, Map<string, number>>();

/** Returns the mask for a space-separated list of words. An unknown word is a bug. */
export function maskOf(words: string, table: FlagTable): number {
  let known = masks.get(table);
  if (known === undefined) {
    known = new Map();
    masks.set(table, known);
  }
  let mask = known.get(words);
  if (mask === undefined) {
    mask = computed(words, table);
    known.set(words, mask);
  }
  return mask;
}

function computed(words: string, table: FlagTable): number {
  let mask = 0;
  for (const word of words.split(' ')) {
    if (word === '') continue;
    const row = table.find(([name]) => name === word);
    assert(row !== undefined, 'flags: every flag of a command is defined');
    mask |= row[1];
  }
  return mask;
}

/** Returns the words of a mask in table order, ignoring bits that are not in the table. */
export function wordsOf(mask: number, table: FlagTable): string[] {
  const words: string[] = [];
  for (const row of table) if ((mask & row[1]) !== 0) words.push(row[0]);
  return words;
}
