/**
 * Rejects words that stand in for an established technical term. Phrases are checked in the docs,
 * comments and test titles, and single words are checked in identifiers. The lists contain only
 * wording that has no legitimate use in this project.
 */
import { lineAt, type Source } from './source.ts';

const replacements: readonly (readonly [phrase: string, instead: string])[] = [
  ['whoever', 'the client, the caller, any node'],
  ['(?:its|their) kin', 'related commands'],
  ['anew', 'again'],
  ['processor time', 'CPU time'],
  ['mend(?:s|ed|ing)?', 'fix, repair'],
  ['growing rests', 'backoff'],
  ['in the place of', 'instead of'],
  ['taken for dead', 'marked as failed'],
  ['votes (?:are|were) shared', 'the vote is split'],
  ['full cop(?:y|ies)', 'full sync'],
  ['heirs?', 'promoted replica, new primary'],
  ['call(?:s|ed)? (?:it )?off', 'abort, cancel'],
  ['pass(?:es|ed) (?:it |them )?over', 'skip, ignore'],
  ['longest waits', 'tail latency'],
  ['program of one file', 'standalone executable'],
  ['road of a (?:command|request)', 'hot path'],
  ['up to so many', 'up to, with the name of the value'],
  ['in vain', 'without success, timed out'],
];

/** Words that must not be part of an identifier, in lower case, each with its replacement. */
const nameReplacements: ReadonlyMap<string, string> = new Map([
  ['folder', 'directory'],
  ['heir', 'successor'],
  ['anew', 'again'],
  ['mend', 'repair'],
  ['setback', 'failure'],
  ['hindrance', 'reason'],
  ['patience', 'timeout'],
  ['ordeal', 'crash recovery'],
]);

const nameWords = [...nameReplacements.keys()];
const capitalized = nameWords.map((word) => word[0].toUpperCase() + word.slice(1));
const namePattern = new RegExp(
  `((?<![a-zA-Z])(?:${nameWords.join('|')})|${capitalized.join('|')})s?(?![a-z])`,
  'g',
);

const titlePattern = /(?<![\w.])(?:test|it|describe)\(\s*(['"`]).*?\1/g;

/**
 * A space in a phrase also matches comment markers, because the phrase may span two comment lines.
 */
const patterns = replacements.map(
  ([phrase, instead]) =>
    [new RegExp(`\\b${phrase.replaceAll(' ', '[\\s*/]+')}\\b`, 'gi'), instead] as const,
);

export function checkSourceWording({ code, comments, path, strings }: Source): string[] {
  const names = [...code.matchAll(namePattern)].map(({ 1: word, index }) => {
    const instead = nameReplacements.get(word.toLowerCase());
    return `${path}:${lineAt(code, index)}: "${word}" in a name: write "${instead}"`;
  });
  return [...checkWording(path, comments), ...checkWording(path, titlesOf(strings)), ...names];
}

/**
 * Returns the test titles of a file. All line breaks are kept, so that line numbers stay correct.
 */
function titlesOf(code: string): string {
  let titles = '';
  let end = 0;
  for (const { 0: title, index } of code.matchAll(titlePattern)) {
    titles += code.slice(end, index).replace(/[^\n]+/g, '') + title;
    end = index + title.length;
  }
  return titles;
}

/**
 * Reports the banned phrases in `prose`, which must have the same line breaks as the file at `path`
 * so that line numbers are correct.
 */
export function checkWording(path: string, prose: string): string[] {
  return patterns.flatMap(([pattern, instead]) =>
    [...prose.matchAll(pattern)].map(({ 0: found, index }) => {
      const phrase = found.replace(/[\s*/]+/g, ' ');
      return `${path}:${lineAt(prose, index)}: "${phrase}": write "${instead}"`;
    }),
  );
}
