/**
 * Checks the length of lines, the size of directories, and the number of members of `Context` in
 * `engine/context.ts`. Also checks that each file starts with a comment (its design note) and that
 * each hot function has a benchmark.
 */
import {
  isClassDeclaration,
  isIdentifier,
  isInterfaceDeclaration,
  type Node,
} from 'typescript/ast';
import { API } from 'typescript/sync';
import { isExcepted, limits } from '../layers.ts';
import { isTest, lineAt, type Source } from './source.ts';

export function checkShape(source: Source, exists: (path: string) => boolean): string[] {
  return [
    ...designNote(source),
    ...longLines(source),
    ...hotLeaves(source, exists),
    ...contextBudget(source),
  ];
}

/** Test files need no design note, because their test titles already describe them. */
function designNote(source: Source): string[] {
  if (source.path.endsWith('.test.ts')) return [];
  const start = source.text.startsWith('#!') ? source.text.indexOf('\n') + 1 : 0;
  if (source.text.startsWith('/**', start)) return [];
  return [`${source.path}:1: open the file with its design note, /** … */`];
}

/**
 * Reports overlong lines. A line is exempt if it contains a URL or is mostly one literal, because
 * such a line cannot be wrapped.
 */
function longLines(source: Source): string[] {
  if (isExcepted('line-length', source.path)) return [];
  const code = source.code.split('\n');
  return source.text.split('\n').flatMap((line, i) => {
    if (line.length <= limits.lineColumns || /https?:\/\//.test(line)) return [];
    const literal = longestLiteral((code[i] ?? '').trim());
    if (line.length - literal <= limits.lineColumns - 40) return [];
    return [`${source.path}:${i + 1}: ${line.length} columns, at most ${limits.lineColumns}`];
  });
}

function longestLiteral(text: string): number {
  return Math.max(0, ...(text.match(/ +/g) ?? []).map((run) => run.length));
}

/** Matches the tag of a hot function and the rest of its comment, which may name a benchmark. */
const hotMark = /(?<!`)@hot\b((?:(?!\*\/)[\s\S]){0,300})/g;

/**
 * Checks that each `@hot` function has a benchmark. If the function's comment names none,
 * `bench/micro/` must have a file with the same name as the source file.
 */
function hotLeaves(source: Source, exists: (path: string) => boolean): string[] {
  return [...source.comments.matchAll(hotMark)].flatMap((match) => {
    const named = /bench\/[\w./-]+\.ts/.exec(match[1] ?? '')?.[0];
    const bench = named ?? `bench/micro/${source.path.split('/').at(-1) ?? ''}`;
    if (exists(bench)) return [];
    return [`${source.path}:${lineAt(source.text, match.index)}: @hot needs ${bench}`];
  });
}

function contextBudget(source: Source): string[] {
  if (source.path !== 'src/database/engine/context.ts') return [];
  const count = membersOf(source.text, 'Context');
  if (count <= limits.contextMembers) return [];
  const most = `at most ${limits.contextMembers}`;
  return [`${source.path}: Context has ${count} members, ${most}: it must stay narrow`];
}

/** Counts the members of an interface or class, except `#private` ones and the constructor. */
export function membersOf(text: string, name: string): number {
  using compiler = new API();
  const declaration = compiler
    .createSourceFile('/members.ts', text)
    .sourceFile.statements.filter((it) => isClassDeclaration(it) || isInterfaceDeclaration(it))
    .find((it) => it.name?.text === name);
  const members: readonly (Node & { name?: Node })[] = declaration?.members ?? [];
  return new Set(members.flatMap(({ name }) => (name && isIdentifier(name) ? [name.text] : [])))
    .size;
}

/** Reports directories of `src/` that have too many source files. Test files do not count. */
export function checkDirectorySizes(sources: readonly Source[]): string[] {
  const counts = new Map<string, number>();
  for (const { path } of sources) {
    if (!path.startsWith('src/') || isTest(path)) continue;
    const directory = path.slice(0, path.lastIndexOf('/'));
    counts.set(directory, (counts.get(directory) ?? 0) + 1);
  }
  return [...counts]
    .filter(([, count]) => count > limits.directoryFiles)
    .map(([path, count]) => `${path}: ${count} source files, at most ${limits.directoryFiles}`);
}
