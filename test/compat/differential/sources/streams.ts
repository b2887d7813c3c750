/**
 * Generators for stream entries. IDs use a few small timestamps, so that about half of the IDs are
 * valid for a new entry or match an existing one. The most common ID for a new entry is `3-*`,
 * which is normally valid. No ID comes from the clock.
 */
import type { Draw, Sources } from '../template.ts';
import { pick, some } from './draws.ts';
import { counted } from './keys.ts';
import { oddNumbers } from './numbers.ts';

const oddIds = [
  '-',
  '+',
  '$',
  '>',
  '0',
  '0-0',
  '-1',
  '-5',
  '5-',
  '1-1-1',
  '1--1',
  '1--01',
  'x-1',
  '3-x',
  ' 3',
  '03-1',
  '+3-1',
  '3-1\x00x',
  '3-*',
  '18446744073709551615',
  '18446744073709551615-18446744073709551615',
  '18446744073709551616-0',
  '4294967296-4294967296',
] as const;

const id: Draw = (prng) => {
  const dice = prng.below(30);
  if (dice < 1) return [pick(prng, oddIds)];
  if (dice < 2) return [pick(prng, oddNumbers)];
  if (dice < 6) return [String(1 + prng.below(4))];
  return [`${1 + prng.below(3)}-${prng.below(24)}`];
};

const newId: Draw = (prng) => {
  const dice = prng.below(40);
  if (dice < 30) return ['3-*'];
  // After a higher ID is added, `3-*` fails on this stream until the key is deleted.
  return dice < 34 ? [`${1 + prng.below(3)}-*`] : id(prng);
};

const bound: Draw = (prng) => {
  const dice = prng.below(6);
  if (dice < 2) return [prng.below(2) === 0 ? '-' : '+'];
  return dice < 3 ? [`(${id(prng)[0]}`] : id(prng);
};

const fields = ['a', 'b', 'c'] as const;

/** Most entries have the same fields as the previous ones. */
const pairs: Draw = (prng) => {
  const value = (): string => pick(prng, ['1', '-70000', 'x', 'abc'.repeat(prng.below(30)), '']);
  if (prng.chance(0.8)) return fields.flatMap((field) => [field, value()]);
  return some(() => [pick(prng, [...fields, '12', 'long'.repeat(20)]), value()], 4)(prng);
};

export const streamSources: Sources = {
  id,
  ids: some(id, 4),
  'n-ids': counted(id),
  'new-id': newId,
  bound,
  pairs,
  group: (prng) => [pick(prng, ['g0', 'g1', 'g0', 'g1', 'g2', 'none'])],
  consumer: (prng) => [pick(prng, ['alice', 'bob', 'carol'])],
  /** Idle times that are either 0 or too long for any entry to reach. */
  idle: (prng) => [pick(prng, ['0', '0', '0', '3600000', '-1', 'x'])],
};
