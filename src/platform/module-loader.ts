/** Loads the code of modules, which declare commands (docs/operations/modules.md). */
import type { Failure } from './failure.ts';

/** Runs the file at an absolute path, and returns its exports. The message of a failure says why. */
export type ModuleLoader = (path: string) => { readonly exports: unknown } | Failure;

/** Distinguishes JavaScript and TypeScript from the shared libraries of Redis's modules. */
export function isModuleFile(path: string): boolean {
  return /\.[cm]?[jt]s$/i.test(path);
}
