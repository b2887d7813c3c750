/**
 * The style checks that the compiler, Biome and Knip cannot do. Reads every TypeScript file as
 * text, and prints one line for each problem, with the fix.
 *
 *   tidy/imports.ts    files import only from lower layers
 *   tidy/bans.ts       no banned APIs in the pure layers (those without Node.js APIs), no to-do
 *                      notes, and no "master" or "slave" in identifiers
 *   tidy/shape.ts      a comment at the top of each file, and a benchmark for each hot function
 *   tidy/settings.ts   settings that are logged as having no effect are never read
 *   tidy/links.ts      links in the docs have existing targets
 */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { filesMatching, root } from './project.ts';
import { checkBans } from './tidy/bans.ts';
import { checkImports, checkPureConfig } from './tidy/imports.ts';
import { checkLinks } from './tidy/links.ts';
import { checkIdleSettings } from './tidy/settings.ts';
import { checkDirectorySizes, checkShape } from './tidy/shape.ts';
import { isCode, readSource } from './tidy/source.ts';

/** Returns all problems in a tree of files, given as path → text. */
export function tidy(files: ReadonlyMap<string, string>): string[] {
  const sources = [...files]
    .filter(([path]) => isCode(path))
    .map(([path, text]) => readSource(path, text));
  const exists = (path: string): boolean => files.has(path);
  const config = files.get('tsconfig.pure.json');
  return [
    ...sources.flatMap((source) => [
      ...checkImports(source),
      ...checkBans(source),
      ...checkShape(source, exists),
    ]),
    ...checkDirectorySizes(sources),
    ...checkIdleSettings(sources),
    ...(config === undefined ? [] : checkPureConfig(config)),
  ];
}

function read(paths: readonly string[]): Map<string, string> {
  return new Map(paths.map((path) => [path, readFileSync(join(root, path), 'utf8')]));
}

function main(): void {
  const paths = filesMatching(['*', '{bench,docs,docs/.vitepress,examples,scripts,src,test}/**']);
  const code = paths.filter((path) => isCode(path) && /^(?:bench|scripts|src|test)\//.test(path));
  const files = read(['tsconfig.pure.json', ...code]);
  const documents = read(paths.filter((path) => path.endsWith('.md')));
  const problems = [...tidy(files), ...checkLinks(documents, paths)];
  for (const problem of problems) console.log(problem);
  console.log(`tidy: ${files.size} files, ${problems.length} problems`);
  process.exitCode = problems.length === 0 ? 0 : 1;
}

if (import.meta.main) main();
