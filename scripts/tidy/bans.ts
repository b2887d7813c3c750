/**
 * Checks for banned APIs and words. Most bans apply to the pure layers: the directories of `src/`
 * that must not use the clock, I/O or randomness directly. Each ban names an alternative. The
 * compiler already rejects Node's globals in those layers (`tsconfig.pure.json`). The checks here
 * cover standard JavaScript APIs.
 */
import { isExcepted, layerOf, wireWords } from '../layers.ts';
import { isTest, lineAt, type Source } from './source.ts';

interface Ban {
  readonly what: string;
  readonly found: RegExp;
  readonly instead: string;
}

const effects = 'decide here and emit an effect, or take a callback from the platform';
const clock = 'take nowMs as an argument; only server/ reads platform.clock';

/** Matches `word` unless it is a property: `options.async` is not `async`. */
function name(word: string, after = '\\b'): RegExp {
  return new RegExp(`(?<![.\\w$#])(?:${word})${after}`, 'g');
}

const purityBans: readonly Ban[] = [
  { what: 'Date', found: name('Date'), instead: clock },
  { what: 'Math.random', found: /\bMath\s*\.\s*random\b/g, instead: 'take a Random or Prng' },
  { what: 'Promise', found: name('Promise|PromiseLike'), instead: effects },
  { what: 'await', found: name('await', '\\b(?!\\s*[:?,;)])'), instead: effects },
  {
    what: 'async',
    found: name('async', '(?=\\s+(?:function\\b|[\\w$#]+\\s*(?:\\(|=>))|\\s*\\([^()]*\\)\\s*=>)'),
    instead: effects,
  },
  { what: 'Intl', found: name('Intl'), instead: 'format the text without locale support' },
  {
    what: 'a locale method',
    found: /\.(?:toLocale\w*|localeCompare)\b/g,
    instead: 'compare bytes (base/bytes.ts), format numbers with base/number.ts',
  },
  {
    what: 'WeakRef',
    found: name('WeakRef|FinalizationRegistry'),
    instead: 'free explicitly; garbage collection must not affect behaviour',
  },
  {
    what: 'Atomics.wait',
    found: /\bAtomics\s*\.\s*wait(?:Async)?\b/g,
    instead: 'platform.threads; results must not depend on thread timing',
  },
];

const textBans: readonly Ban[] = [
  {
    what: 'a function for Unicode letters',
    found: /\.(?:to(?:Lower|Upper)Case|trim(?:Start|End)?)\(\)/g,
    instead: 'strings hold bytes here, so use base/ascii.ts',
  },
  {
    what: '\\s in a pattern',
    found: /(?<!\\)\\[sS]/g,
    instead: 'it matches the byte A0 inside UTF-8 characters; write [ \\t-\\r]',
  },
];

const leftovers = /\b(?:TODO|FIXME|XXX)\b/g;
const oldRoles = /[\w$]*(?:slave|master)[\w$]*/gi;
const oldRolesStay = "Redis's old terms may appear only in strings";

export function checkBans(source: Source): string[] {
  return [
    ...purity(source),
    ...leftoverNotes(source),
    ...words(source),
    ...raft(source),
    ...platformMath(source),
    ...floatingProperties(source),
  ];
}

/** Their results are only replied, or are propagated as values, or are corrected afterwards. */
const mayApproximate =
  /^src\/\w+\/(types\/search\/|values\/geohash|commands\/server\/debug-|base\/long-double)/;

function platformMath(source: Source): string[] {
  const { code, path } = source;
  const stores =
    /^src\/(common\/base|database\/(commands|persistence|types)|storage\/(?!memory)\w+)\//.test(
      path,
    );
  if (!stores || isTest(path) || mayApproximate.test(path)) return [];
  const found = /\bMath\s*\.\s*(?:log\w*|exp\w*|pow|cbrt|hypot|a?(?:sin|cos|tan)[h2]?)\b/g;
  return hits(
    source,
    code,
    found,
    (word) => `${word} differs between CPUs: use base/portable-math`,
  );
}

function raft(source: Source): string[] {
  if (!/^src\/database\/(commands|types|scripting)\//.test(source.path) || isTest(source.path))
    return [];
  const say = (): string => 'commands do not know about Raft: use a trait or the mode';
  return hits(source, source.strings, /\braft|Raft/g, say);
}

/** Biome allows floating promises in tests, because `test()` returns one. */
function floatingProperties(source: Source): string[] {
  const say = (): string => 'fc.assert returns a promise: await it';
  return hits(source, source.code, /^ *fc\.assert\(/gm, say);
}

function purity(source: Source): string[] {
  const pure = layerOf(source.path)?.pure === true && !source.path.endsWith('.d.ts');
  if (!pure || isTest(source.path) || isExcepted('purity', source.path)) return [];
  const find = (ban: Ban, text: string): string[] =>
    hits(source, text, ban.found, () => `${ban.what} in a pure layer: ${ban.instead}`);
  const hasOwnLetters = source.path === 'src/common/base/ascii.ts';
  return [
    ...purityBans.flatMap((ban) => find(ban, source.code)),
    ...(hasOwnLetters ? [] : textBans.flatMap((ban) => find(ban, source.strings))),
  ];
}

function leftoverNotes(source: Source): string[] {
  const say = (word: string): string =>
    `${word}: do it now, or name it in docs/reference/compatibility.md`;
  return hits(source, source.comments, leftovers, say);
}

function words(source: Source): string[] {
  if (isExcepted('words', source.path)) return [];
  return [...source.code.matchAll(oldRoles)]
    .filter((match) => !wireWords.has(match[0]))
    .map((match) =>
      at(source, match.index, `${match[0]}: say primary or replica; ${oldRolesStay}`),
    );
}

function hits(
  source: Source,
  text: string,
  found: RegExp,
  say: (word: string) => string,
): string[] {
  return [...text.matchAll(found)].map((match) => at(source, match.index, say(match[0].trim())));
}

function at(source: Source, offset: number, message: string): string {
  return `${source.path}:${lineAt(source.text, offset)}: ${message}`;
}
