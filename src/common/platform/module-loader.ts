/** Loads the code of modules, which declare commands (docs/embedding/modules.md). */
import type { Failure } from './failure.ts';

export interface ModuleFile {
  readonly exports: unknown;
  /** The file's bytes. */
  readonly text: string;
}

/** Runs the file at an absolute path. The message of a failure is the cause, for the operator. */
export type ModuleLoader = (path: string) => ModuleFile | Failure;

/** Distinguishes JavaScript and TypeScript from the shared libraries of Redis's modules. */
export function isModuleFile(path: string): boolean {
  return /\.[cm]?[jt]s$/i.test(path);
}
