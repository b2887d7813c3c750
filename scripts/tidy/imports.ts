/**
 * Checks that files import only from their own directory and from lower layers
 * (`scripts/layers.ts`). Imports are found by running a regular expression over the source with its
 * comments removed. It matches `import`, `export … from`, and `import('…')`, which also occurs in
 * type annotations.
 */
import { posix } from 'node:path';
import { bundledLibraries, exceptions, isExcepted, layerOf, pureDirectories } from '../layers.ts';
import { isCode, isTest, lineAt, type Source } from './source.ts';

export interface Import {
  readonly specifier: string;
  readonly line: number;
}

const importForms =
  /\b(?:import|export)\b[^;'"`]*?\bfrom\s*['"]([^'"]+)['"]|\bimport\s*\(?\s*['"]([^'"]+)['"]/g;

/** Packages that only tests may use. */
const testPackages: ReadonlySet<string> = new Set(['fast-check']);

/** The module that property tests must import fast-check from, because it sets the random seed. */
const seededFastCheck = 'src/common/base/fast-check.conformance.ts';
const fastCheckWrapper = 'src/common/base/fast-check-runs.conformance.ts';

export function importsOf(source: Source): Import[] {
  const found: Import[] = [];
  for (const match of source.strings.matchAll(importForms)) {
    const isCode = /\S/.test(source.code[match.index] ?? ' ');
    const specifier = match[1] ?? match[2];
    if (!isCode || specifier === undefined) continue;
    found.push({ specifier, line: lineAt(source.text, match.index + match[0].length) });
  }
  return found;
}

export function checkImports(source: Source): string[] {
  if (!source.path.startsWith('src/') || source.path.endsWith('.d.ts')) return [];
  const place = layerOf(source.path);
  if (place === undefined) return [`${source.path}: its directory has no row in scripts/layers.ts`];
  if (isExcepted('imports', source.path)) return [];
  return importsOf(source).flatMap(({ specifier, line }) => {
    const problem = specifier.startsWith('.')
      ? fileProblem(source.path, posix.join(source.path, '..', specifier))
      : packageProblem(source.path, specifier);
    return problem === '' ? [] : [`${source.path}:${line}: ${problem}`];
  });
}

function fileProblem(from: string, to: string): string {
  const here = layerOf(from);
  const there = layerOf(to);
  if (here === undefined) return '';
  if (!isCode(to)) return `${to}: an import names the .ts file`;
  if (isTest(to) && !isTest(from)) return `${to}: only tests import tests`;
  if (there === undefined) return `${to}: src/ imports only directories of scripts/layers.ts`;
  if (there.directory === here.directory || there.layer < here.layer) return '';
  if (isTest(from) && ['platforms/sim', 'database/types'].includes(there.directory)) return '';
  const importer = `${here.directory}/ (layer ${here.layer})`;
  const both = `${importer} imports ${there.directory}/ (${there.layer})`;
  if (there.layer > here.layer) return `${both}: imports go down only`;
  return `${both}: directories in one layer must not import each other`;
}

function packageProblem(from: string, specifier: string): string {
  if (isTest(from)) {
    const isUnseeded = specifier === 'fast-check' && from !== fastCheckWrapper;
    return isUnseeded ? `fast-check without a seed: import { fc } from ${seededFastCheck}` : '';
  }
  const isBuiltIn = specifier.startsWith('node:');
  if (isBuiltIn && (layerOf(from)?.pure !== true || isExcepted('purity', from))) return '';
  if (isBuiltIn) return `${specifier} in a pure layer: use the platform (src/common/platform/)`;
  const allowed = bundledLibraries[layerOf(from)?.directory ?? ''] ?? [];
  if (allowed.some((name) => `${specifier}/`.startsWith(`${name}/`))) return '';
  if (testPackages.has(specifier)) return `${specifier}: a package for tests only`;
  return `${specifier}: Starling has no run-time dependency (a built-in is written node:…)`;
}

/** Checks that `tsconfig.pure.json` includes exactly the pure directories. */
export function checkPureConfig(text: string): string[] {
  const config = JSON.parse(text) as { include?: string[]; exclude?: string[] };
  const included = config.include ?? [];
  const wanted = pureDirectories().map((directory) => `src/${directory}`);
  const missing = wanted.filter((path) => !included.includes(path));
  const surplus = included.filter((path) => !wanted.includes(path) && !path.endsWith('.d.ts'));
  const excused = exceptions.filter((row) => row.rule === 'purity').map((row) => row.path);
  const hidden = (config.exclude ?? []).filter(
    (path) => !path.startsWith('src/**/*.') && !excused.includes(path),
  );
  return [
    ...missing.map((path) => `tsconfig.pure.json: ${path} is pure and is not included`),
    ...surplus.map((path) => `tsconfig.pure.json: ${path} has no pure row in scripts/layers.ts`),
    ...hidden.map((path) => `tsconfig.pure.json: ${path} is excluded without a row of exceptions`),
  ];
}
