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
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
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

function readTree(root: string): Map<string, string> {
  const files = new Map([['tsconfig.pure.json', '']]);
  for (const directory of ['src', 'scripts', 'bench', 'test']) {
    for (const path of filesBelow(root, directory)) if (isCode(path)) files.set(path, '');
  }
  for (const path of files.keys()) files.set(path, readFileSync(join(root, path), 'utf8'));
  return files;
}

function checkDocuments(root: string): string[] {
  const top = entriesOf(root)
    .filter((entry) => entry.isFile())
    .map(({ name }) => name);
  const below = ['bench', 'docs', 'examples', 'scripts', 'src', 'test'].flatMap((directory) =>
    filesBelow(root, directory),
  );
  const paths = [...top, ...below];
  const documents = paths
    .filter((path) => path.endsWith('.md'))
    .map((path) => [path, readFileSync(join(root, path), 'utf8')] as const);
  return checkLinks(new Map(documents), paths);
}

function filesBelow(root: string, directory: string): string[] {
  let entries: ReturnType<typeof entriesOf>;
  try {
    entries = entriesOf(join(root, directory));
  } catch {
    return [];
  }
  return entries
    .filter(({ name }) => name !== 'node_modules')
    .sort((a, b) => (a.name < b.name ? -1 : 1))
    .flatMap((entry) => {
      const path = `${directory}/${entry.name}`;
      return entry.isDirectory() ? filesBelow(root, path) : [path];
    });
}

function entriesOf(directory: string): import('node:fs').Dirent[] {
  return readdirSync(directory, { withFileTypes: true });
}

function main(): void {
  const root = join(import.meta.dirname, '..');
  const files = readTree(root);
  const problems = [...tidy(files), ...checkDocuments(root)];
  for (const problem of problems) console.log(problem);
  console.log(`tidy: ${files.size} files, ${problems.length} problems`);
  process.exitCode = problems.length === 0 ? 0 : 1;
}

if (import.meta.main) main();
