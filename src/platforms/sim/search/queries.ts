/**
 * Generates random search queries. Each comes with a predicate that returns true if a given
 * document matches the query.
 */
import { asciiLower, asciiUpper } from '../../../common/base/ascii.ts';
import type { Prng } from '../../../common/base/prng.ts';

/** The fields of a hash, as they were written. */
export type Document = Partial<Record<'title' | 'body' | 'tags' | 'n' | 'v', string>>;

export interface RandomQuery {
  readonly text: string;
  matches(document: Document): boolean;
}

/** Each inner array holds words with the same stem. "the" is absent because it is a stop word. */
const families = [
  ['paint', 'paints', 'painted'],
  ['sail', 'sails', 'sailing'],
  ['harbor', 'harbors'],
  ['harp'],
  ['hard'],
  ['oak'],
  ['elm'],
  ...Array.from({ length: 16 }, (_, i) => [`item${i}`]),
];
const common = families.slice(0, 7).flat();
export const words = [...common, ...common, ...families.flat()];
export const tags = ['red', 'green', 'dark blue', 'a-b', 'reed'];

export function pick<T>(random: Prng, choices: readonly T[]): T {
  return choices[random.below(choices.length)];
}

type TextField = 'title' | 'body';
const textFields: readonly TextField[] = ['title', 'body'];

function wordsOf(document: Document, fields = textFields): string[] {
  const all = fields.flatMap((field) => asciiLower(document[field] ?? '').split(' '));
  return all.filter((word) => word !== 'the' && word !== '');
}

function familyOf(word: string): readonly string[] {
  return families.find((family) => family.includes(word)) ?? [];
}

function editDistance(a: string, b: string): number {
  let row = Array.from({ length: b.length + 1 }, (_, i) => i);
  for (let i = 0; i < a.length; i++) {
    const next = [i + 1];
    for (let j = 0; j < b.length; j++) {
      next.push(Math.min(next[j] + 1, row[j + 1] + 1, row[j] + Number(a[i] !== b[j])));
    }
    row = next;
  }
  return row[b.length];
}

function wordQuery(random: Prng, dialect: number): RandomQuery {
  const word = pick(random, words);
  const part = word.slice(0, 2 + random.below(3));
  const forms: [string, (found: string) => boolean][] = [
    [word, (found) => familyOf(word).includes(found)],
    [asciiUpper(word), (found) => familyOf(word).includes(found)],
    [`"${word}"`, (found) => found === word],
    [`${part}*`, (found) => found.startsWith(part)],
    [`*${word.slice(-3)}`, (found) => found.endsWith(word.slice(-3))],
    [`*${word.slice(1, 3)}*`, (found) => found.includes(word.slice(1, 3))],
    [`%${word}%`, (found) => editDistance(found, word) <= 1],
  ];
  if (dialect > 1)
    forms.push([`w'?${part.slice(1)}*'`, (found) => found.startsWith(part.slice(1), 1)]);
  const [text, accepts] = pick(random, forms);
  const field = random.chance(0.4) ? pick(random, textFields) : undefined;
  return {
    text: field === undefined ? text : `@${field}:${text}`,
    matches: (document) => wordsOf(document, field && [field]).some(accepts),
  };
}

/** Word positions continue from the title into the body, so a phrase can span both fields. */
function proximityQuery(random: Prng): RandomQuery {
  const first = pick(random, common);
  const second = pick(
    random,
    common.filter((word) => word !== first),
  );
  const isPhrase = random.chance(0.4);
  const slop = isPhrase ? 0 : random.below(3);
  const inOrder = isPhrase || random.chance(0.5);
  const attributes = `=>{$slop: ${slop}; $inorder: ${inOrder}}`;
  const isNear = (gap: number) => (inOrder ? gap > 0 : true) && Math.abs(gap) <= slop + 1;
  return {
    text: isPhrase ? `"${first} ${second}"` : `(("${first}") ("${second}"))${attributes}`,
    matches: (document) => {
      const all = wordsOf(document);
      return all.some((a, i) => a === first && all.some((b, j) => b === second && isNear(j - i)));
    },
  };
}

function tagQuery(random: Prng): RandomQuery {
  const wanted = [pick(random, tags), pick(random, tags)];
  const hasPrefix = random.chance(0.2);
  const list = wanted.map((tag) => tag.replace(/\W/g, '\\$&')).join(' | ');
  const accepts = (tag: string) => wanted.includes(tag) || (hasPrefix && tag.startsWith('re'));
  return {
    text: `@tags:{${list}${hasPrefix ? ' | re*' : ''}}`,
    matches: (document) => document.tags?.split(',').some(accepts) ?? false,
  };
}

function rangeQuery(random: Prng, dialect: number): RandomQuery {
  if (dialect > 1 && random.chance(0.2)) {
    return { text: 'ismissing(@n)', matches: ({ n }) => n === undefined };
  }
  const min = random.below(40) - 20;
  const max = min + random.below(25);
  const isOpen = random.chance(0.3);
  return {
    text: `@n:[${isOpen ? '(' : ''}${min} ${max}]`,
    matches: ({ n }) => Number(n) <= max && (isOpen ? Number(n) > min : Number(n) >= min),
  };
}

/** Every operand is in parentheses, so the query means the same in all dialects. */
export function randomQuery(random: Prng, dialect: number, depth = 3): RandomQuery {
  if (depth === 0 || random.chance(0.25)) {
    const leaf = pick(random, [wordQuery, wordQuery, proximityQuery, tagQuery, rangeQuery]);
    return leaf(random, dialect);
  }
  const parts = Array.from({ length: 2 + random.below(2) }, () =>
    randomQuery(random, dialect, depth - 1),
  );
  const texts = parts.map(({ text }) => `(${text})`);
  const [a, b] = parts;
  return pick<RandomQuery>(random, [
    { text: texts.join(' | '), matches: (found) => parts.some((part) => part.matches(found)) },
    { text: texts.join(' '), matches: (found) => parts.every((part) => part.matches(found)) },
    { text: `-${texts[0]}`, matches: (found) => !a.matches(found) },
    {
      text: `${texts[0]} (-${texts[1]})`,
      matches: (found) => a.matches(found) && !b.matches(found),
    },
    { text: `${texts[0]} (~${texts[1]})`, matches: a.matches },
  ]);
}
