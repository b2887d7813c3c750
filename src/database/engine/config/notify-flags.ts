/**
 * Converts between the letters of `notify-keyspace-events` and a mask of event classes. `A` stands
 * for all classes except key misses (m), new keys (n), overwritten keys (o) and type changes (c).
 * The bit values match Redis's.
 *
 * Letters are formatted in the order of the tables below. If the result contains `A`, CONFIG GET
 * omits `n`, `o` and `c` even when they are set, as Redis 8.8 does. CONFIG REWRITE writes these
 * three letters, so that they survive a restart.
 */

export const notifyClasses = {
  keyspace: 1 << 0, // K: publish to __keyspace@DB__:KEY
  keyevent: 1 << 1, // E: publish to __keyevent@DB__:EVENT
  generic: 1 << 2, // g
  string: 1 << 3, // $
  list: 1 << 4, // l
  set: 1 << 5, // s
  hash: 1 << 6, // h
  zset: 1 << 7, // z
  expired: 1 << 8, // x
  evicted: 1 << 9, // e
  stream: 1 << 10, // t
  keyMiss: 1 << 11, // m
  module: 1 << 13, // d
  newKey: 1 << 14, // n
  overwritten: 1 << 15, // o
  typeChanged: 1 << 16, // c
  fieldsOfKey: 1 << 19, // S: publish fields to __subkeyspace@DB__:KEY
  fieldsOfEvent: 1 << 20, // T: publish fields to __subkeyevent@DB__:EVENT
  eventOfField: 1 << 21, // I: publish to __subkeyspaceitem@DB__:KEY\nFIELD
  fieldsOfBoth: 1 << 22, // V: publish fields to __subkeyspaceevent@DB__:EVENT|KEY
  array: 1 << 23, // a
} as const;

const letters: readonly (readonly [string, number])[] = [
  ['g', notifyClasses.generic],
  ['$', notifyClasses.string],
  ['l', notifyClasses.list],
  ['s', notifyClasses.set],
  ['h', notifyClasses.hash],
  ['z', notifyClasses.zset],
  ['x', notifyClasses.expired],
  ['e', notifyClasses.evicted],
  ['t', notifyClasses.stream],
  ['d', notifyClasses.module],
  ['a', notifyClasses.array],
];

const lettersOutsideAll: readonly (readonly [string, number])[] = [
  ['n', notifyClasses.newKey],
  ['o', notifyClasses.overwritten],
  ['c', notifyClasses.typeChanged],
];

const lettersBeside: readonly (readonly [string, number])[] = [
  ['K', notifyClasses.keyspace],
  ['E', notifyClasses.keyevent],
  ['m', notifyClasses.keyMiss],
  ['S', notifyClasses.fieldsOfKey],
  ['T', notifyClasses.fieldsOfEvent],
  ['I', notifyClasses.eventOfField],
  ['V', notifyClasses.fieldsOfBoth],
];

/** The mask of the classes that the letter `A` stands for. */
export const notifyAll = letters.reduce((mask, [, bit]) => mask | bit, 0);

const maskOf: ReadonlyMap<string, number> = new Map([
  ...letters,
  ...lettersOutsideAll,
  ...lettersBeside,
  ['A', notifyAll],
]);

/** Parses the letters into a mask. Returns undefined if a letter is unknown. */
export function parseNotifyFlags(text: string): number | undefined {
  let mask = 0;
  for (const letter of text) {
    const bits = maskOf.get(letter);
    if (bits === undefined) return undefined;
    mask |= bits;
  }
  return mask;
}

/** The letters that CONFIG GET shows. */
export function formatNotifyFlags(mask: number): string {
  if ((mask & notifyAll) === notifyAll) return `A${spell(lettersBeside, mask)}`;
  return formatAllNotifyFlags(mask);
}

/** Like `formatNotifyFlags`, but omits no letter, so the result parses back to the same mask. */
export function formatAllNotifyFlags(mask: number): string {
  const classes = (mask & notifyAll) === notifyAll ? 'A' : spell(letters, mask);
  return classes + spell(lettersOutsideAll, mask) + spell(lettersBeside, mask);
}

function spell(table: readonly (readonly [string, number])[], mask: number): string {
  return table.map(([letter, bit]) => ((mask & bit) === 0 ? '' : letter)).join('');
}
