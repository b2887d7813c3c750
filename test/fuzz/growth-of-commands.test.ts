/** No argument of a command may overflow the stack, however it is grown (`growth.ts`). */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Prng } from '../../src/common/base/prng.ts';
import { commandsOf, schema, shapeOf } from '../matrix/data.ts';
import { drawRequest } from '../matrix/requests.ts';
import { table } from '../matrix/table.ts';
import {
  describeGrowth,
  GrowthHost,
  grown,
  growthsOf,
  repeatedWords,
  seeds,
  withFreeStack,
} from './growth.ts';

/** The stack that a script leaves to its commands (`src/database/lua/state.ts`). */
const commandStackBytes = 450 * 1024;
/** Repeated arguments need no recursion, and this stack cannot hold `manyWords` of them. */
const smallStackBytes = 100 * 1024;
const manyWords = 13_000;
/** Input just within a limit on nesting needs the most stack, so sizes near each one are tried. */
const sizesNearLimits = [60, 124, 250, 495, 990];
const largeSize = 6000;
/** Each seed tries all ways to nest an example, and this share of the ways to repeat a part. */
const repetitionShare = 0.25;

/**
 * Ordinary uses of each language that arguments are written in. Arguments are separated by two
 * spaces. Those after a `~` are grown, and the later commands then use what they have stored.
 */
const examples: readonly (readonly string[])[] = [
  ['SET  hello  1', 'KEYS  ~h*[a-e]?\\l*'],
  ['JSON.SET  j  $  ~{"a":[1,{"b":2}]}', 'JSON.RESP  j', 'JSON.GET  j  INDENT  x  $..b', 'DUMP  j'],
  ['JSON.SET  j  $  {"a":{}}', 'JSON.MERGE  j  ~$.a  ~{"a":{"b":null}}', 'COPY  j  k'],
  ['JSON.SET  j  $  {"a":[{"b":"x"}]}', 'JSON.GET  j  ~$..a[?(@.b>1||@[?(@)]&&$.a)]'],
  ['JSON.SET  j  $  ["ab"]', 'JSON.GET  j  $[?(@=~"~(?i)(a|b*)+c{1}~")]'],
  ['ARSET  a  0  ab', 'ARGREP  a  -  +  RE  ~(?i)(a|b*)?c{1}'],
  [
    'VADD  v  VALUES  1  1  e  SETATTR  ~{"o":{"p":1},"n":[1,2]}',
    'VSIM  v  ELE  e  FILTER  1 in .n',
  ],
  [
    'VADD  v  VALUES  1  1  e  SETATTR  {"n":1}',
    'VSIM  v  ELE  e  FILTER  ~!(.n**2>-1) or 1 in [1]',
  ],
  ['FT.SEARCH  i  ~@t:(nut -(a|b)) @g:{red}  WITHSCORES  EXPLAINSCORE  HIGHLIGHT  DIALECT  2'],
  ['FT.PROFILE  i  SEARCH  QUERY  ~nut (nut|~(nut))=>{$weight:2}'],
  ['FT.EXPLAIN  i  ~-(a|(b @n:[1 2]))'],
  ['FT.AGGREGATE  i  *  LOAD  1  n  APPLY  ~abs(-1 + @n^2)||!(@n<1)  AS  x  SORTBY  1  @x'],
  ['FT.AGGREGATE  i  *  GROUPBY  0  REDUCE  TOLIST  1  @n  AS  n  FILTER  1  LIMIT  0  1'],
  ['FT.CREATE  f  FILTER  ~!(@n + 1>2)  SCHEMA  n  NUMERIC', 'HSET  d  n  2', 'FT.DROPINDEX  f'],
  [
    'FT.CREATE  f  SCHEMA  s  GEOSHAPE',
    'HSET  e  s  ~POLYGON((0 0,0 1,1 1,0 0))',
    'FT.DROPINDEX  f',
  ],
  ['TS.CREATE  s  LABELS  a  b', 'TS.MRANGE  -  +  FILTER  ~a=(b,c)'],
  ['ACL  SETUSER  u  reset  ~(+get ~a*)', 'ACL  DRYRUN  u  GET  a', 'ACL  DELUSER  u'],
];
const reset = commandsOf(`FLUSHALL; FT.CREATE i PREFIX 1 d ${schema}; HSET d t nut g red n 1`);

/** Splits an argument into the text before the grown part, that part, and the text after it. */
function partsOf(word: string): readonly string[] {
  if (word.startsWith('~')) return ['', word.slice(1), ''];
  return /^(.*")~(.*)~(".*)$/.exec(word)?.slice(1) ?? [word, '', ''];
}

function growExample(host: GrowthHost, lines: readonly string[], prng: Prng): void {
  const parts = lines.map((line) => line.split('  ').map(partsOf));
  const requests = parts.map((words) => words.map((word) => word.join('')));
  assert.doesNotMatch(host.ask([...reset, ...requests], lines[0]), /^-(?!>|\d)/m);
  for (const [line, words] of parts.entries()) {
    for (const [at, [before, text, after]] of words.entries()) {
      for (const growth of growthsOf(text)) {
        const isNesting = growth[3] !== '';
        if (!isNesting && !prng.chance(repetitionShare)) continue;
        const sizes = isNesting ? sizesNearLimits : [prng.pick(sizesNearLimits)];
        const all = [...sizes, largeSize].flatMap((size) => {
          const changed = requests[line].with(at, before + grown(growth, size) + after);
          return requests.with(line, changed);
        });
        host.ask(all, `${requests[line][0]} ${describeGrowth(growth)}`);
      }
    }
  }
}

/** Options such as GROUPBY form a pipeline, so each group of adjacent arguments is repeated too. */
function repeatOptions(host: GrowthHost, lines: readonly string[]): void {
  const [words, ...rest] = lines.map((line) =>
    line.split('  ').map((word) => partsOf(word).join('')),
  );
  if (rest.length > 0) return;
  for (let from = 3; from < words.length; from++) {
    for (let to = from + 1; to <= words.length; to++) {
      const span = words.slice(from, to);
      const all = [124, 250, 2000].map((size) =>
        words.slice(0, from).concat(Array(size).fill(span).flat(), words.slice(to)),
      );
      host.ask([...reset, ...all], `${words[0]} «${span.join(' ')}»`);
    }
  }
}

test('no option of a query overflows the stack when it is repeated', () => {
  const host = new GrowthHost();
  withFreeStack(commandStackBytes, () => {
    for (const lines of examples) repeatOptions(host, lines);
  });
  host.assertNoCrash();
});

test('no language in the arguments of a command can overflow the stack', () => {
  const host = new GrowthHost();
  withFreeStack(commandStackBytes, () => {
    for (const seed of seeds) {
      for (const lines of examples) growExample(host, lines, new Prng(seed));
    }
  });
  host.assertNoCrash();
});

test('no command overflows the stack when its arguments are grown or repeated', () => {
  const host = new GrowthHost();
  for (const seed of seeds) {
    const prng = new Prng(seed);
    const drawn = table.map((entry) => drawRequest(entry, shapeOf(0, 0), prng));
    const cases = drawn.filter(({ words }) => words.length > 1);
    withFreeStack(commandStackBytes, () => {
      for (const { setup, words } of cases) {
        const all = words.flatMap((word, at) => {
          if (at === 0 || at > 8 || word === '' || word.length > 200) return [];
          return [words.with(at, grown(prng.pick(growthsOf(word)), largeSize))];
        });
        host.ask([...reset, ...setup, ...all], `grown: ${words.slice(0, 9).join(' ')}`);
      }
    });
    withFreeStack(smallStackBytes, () => {
      for (const { entry, setup, words } of cases) {
        if (entry.arity > 0 || words.some((word) => word.length > 200)) continue;
        const repeated = repeatedWords(words, manyWords, prng);
        host.ask([...reset, ...setup, repeated], `repeated: ${repeated.slice(0, 20).join(' ')}`);
      }
    });
  }
  host.assertNoCrash();
});
