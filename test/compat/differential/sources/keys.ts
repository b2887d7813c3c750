/** Key names. There are few, so that commands often use the same keys. */
import type { Draw, Sources } from '../template.ts';
import { choice, pick, some } from './draws.ts';
import { oddNumbers } from './numbers.ts';

/** The keys of each type. Some have awkward names that could expose bugs. */
const keysOfType = {
  string: ['s0', 's1', 's2', 's3', '', 'w_1', 'w_2', 'w_m1'],
  hash: ['h0', 'h1', 'h2', 'h3', '__proto__', 'w_3'],
  list: ['l0', 'l1', 'l2', 'l3', 'constructor'],
  set: ['t0', 't1', 't2', 't3', '\x00\xff\r\n'],
  zset: ['z0', 'z1', 'z2', 'z3', 'toString'],
  hll: ['p0', 'p1', 'p2'],
  geo: ['g0', 'g1', 'g2'],
  stream: ['x0', 'x1', 'x2', 'valueOf'],
} as const;

type TypeName = keyof typeof keysOfType;

const typeNames = Object.keys(keysOfType) as TypeName[];

/**
 * Sorted sets in which all members have the same score. Lexicographic order is undefined for other
 * sorted sets.
 */
const lexKeys = ['y0', 'y1', 'y2', 'y0', 'y1', 'not-a-sorted-set'] as const;

/**
 * Keys that are always lists, for SORT. Elements that compare equal are returned in a defined order
 * for a list, but not for a set.
 */
const ownLists = ['q0', 'q1'] as const;

/** HyperLogLogs that are never corrupted, so a multi-element PFADD cannot fail midway. */
export const ownHlls: readonly string[] = ['r0', 'r1'];

/** Vector sets have their own keys, because Redis does not copy or dump them as Starling does. */
export const vectorKeys = ['v0', 'v1', 'v2', 'not-a-vector-set'] as const;

/** Keys for arrays. Only the array commands use them. */
const arrayKeys = ['a0', 'a1', 'a2', 'not-an-array'] as const;

/**
 * Keys whose contents must keep a property described above. Commands that name them are never
 * randomly mutated.
 */
export const keptKeys: ReadonlySet<string> = new Set([
  ...lexKeys,
  ...ownLists,
  ...ownHlls,
  ...vectorKeys,
  ...arrayKeys,
]);

const allKeys: readonly string[] = [...typeNames.flatMap((t) => keysOfType[t]), 'gone'];

/** Generates a key that usually has this type. */
function keyOf(type: TypeName): Draw {
  const own = keysOfType[type];
  return (prng) => [pick(prng, prng.chance(0.06) ? allKeys : own)];
}

export const anyKey: Draw = (prng) => [pick(prng, allKeys)];

/** Generates a count, occasionally wrong, followed by the keys or members. */
export function counted(one: Draw): Draw {
  const keys = some(one, 4);
  return (prng) => {
    const drawn = keys(prng);
    const count = prng.chance(0.95) ? String(drawn.length) : pick(prng, oddNumbers);
    return [count, ...drawn];
  };
}

export const keySources: Sources = {
  string: keyOf('string'),
  hash: keyOf('hash'),
  list: keyOf('list'),
  set: keyOf('set'),
  zset: keyOf('zset'),
  stream: keyOf('stream'),
  lex: choice(...lexKeys),
  'own-list': choice(...ownLists),
  key: anyKey,
  hll: keyOf('hll'),
  'own-hll': choice(...ownHlls),
  vectors: choice(...vectorKeys),
  arrays: choice(...arrayKeys),
  geo: keyOf('geo'),
  strings: some(keyOf('string'), 4),
  hlls: some(keyOf('hll'), 3),
  lists: some(keyOf('list'), 3),
  sets: some(keyOf('set'), 4),
  zsets: some(keyOf('zset'), 3),
  keys: some(anyKey, 4),
  'n-lists': counted(keyOf('list')),
  'n-sets': counted(keyOf('set')),
  'n-zsets': counted((prng) => keyOf(prng.chance(0.8) ? 'zset' : 'set')(prng)),
};
