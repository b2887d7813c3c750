/**
 * Selects the build that the value type tests run against. Normally this is the bundle, whose
 * programs and worker threads start many times faster. If a preloaded module registers a type, the
 * sources are used instead, because the bundle does not contain that type.
 */
import { fileURLToPath } from 'node:url';
import { bundleIfOld, shippedProgram } from '../../scripts/bundle.ts';
import type * as Api from '../../src/api/testkit/index.ts';

const preloads = process.execArgv.filter((flag) => flag.startsWith('--import='));
const isBundled = preloads.length === 0;

if (isBundled) await bundleIfOld();
export const api: typeof Api = await import(
  isBundled ? 'starling' : '../../src/api/testkit/index.ts'
);

/** Returns the arguments with which Node runs `starling-NAME`. */
export async function programArgs(name: string): Promise<string[]> {
  if (isBundled) return [await shippedProgram(`starling-${name}`)];
  const source = new URL(`../../src/apps/bin/starling-${name}.ts`, import.meta.url);
  return [...preloads, fileURLToPath(source)];
}
