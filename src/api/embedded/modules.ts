/**
 * Compares the modules of different calls of `open`. A framework compiles a module once for each
 * bundle and again after each edit, so neither the objects nor the text of their handlers show
 * whether two copies have the same code.
 */
import { readFileSync } from 'node:fs';
import { sha1Hex } from '../../common/base/sha1.ts';
import type { Declaration } from '../../common/module-api/definition.ts';
import { breakBetween } from '../../common/module-api/typed-name.ts';
import { warnOfVersion } from '../../common/module-api/version-warning.ts';
import { Failure } from '../../common/platform/failure.ts';
import { attempt } from '../../platforms/node/failures.ts';
import type { Settings } from './settings.ts';

type Modules = Settings['modules'];

/** Everything but the code of the handlers. */
export function declarationsOf(modules: Modules): string {
  return JSON.stringify(modules, (_, value) =>
    typeof value === 'function' ? ['function'] : value,
  );
}

/** The copy of each module that was evaluated last, which has the latest edits. */
export class LatestModules {
  readonly current: Modules[number][];
  /** A bundle that was not reloaded still passes its old copy, which must not come back. */
  readonly #seen: WeakSet<object>;

  constructor(modules: Modules) {
    this.current = [...modules];
    this.#seen = new WeakSet(modules.map(({ commands }) => commands));
  }

  /** Returns true if a copy is new. The copies must have the same declarations as `current`. */
  take(copies: Modules): boolean {
    // Nothing is edited in production, and another copy would have other variables.
    // Compilers would replace the usual spelling of this variable with its value at build time.
    const { NODE_ENV } = process.env;
    if (NODE_ENV === 'production') return false;
    const fresh = [...copies.entries()].filter(([, { commands }]) => !this.#seen.has(commands));
    for (const [i, copy] of fresh) {
      this.#seen.add(copy.commands);
      this.current[i] = copy;
    }
    return fresh.length > 0;
  }
}

export interface Versions {
  readonly version: number;
  /** The `compatibleSince` of each command. */
  readonly commands: Readonly<Record<string, number>>;
}

export function versionsOf(module: Modules[number]): Versions {
  const { commands, version = 1 } = module as Modules[number] & { readonly version?: number };
  const since = Object.entries<Declaration | undefined>({ ...commands }).map(([name, command]) => [
    name,
    command?.compatibleSince ?? 1,
  ]);
  return { version, commands: Object.fromEntries(since) };
}

/** `theirs` comes from the owner's record, and `owned` says who that is. */
export function warnOfOtherVersion(
  module: Modules[number],
  theirs: Partial<Versions> | undefined,
  owned: string,
): void {
  const own = versionsOf(module);
  const version = theirs?.version;
  if (typeof version !== 'number' || version === own.version) return;
  const broken = Object.entries(own.commands).flatMap(([name, compatibleSince]) => {
    const other = { version, compatibleSince: theirs?.commands?.[name] ?? 1 };
    return breakBetween({ version: own.version, compatibleSince }, other) === undefined
      ? []
      : [name];
  });
  const refused =
    broken.length === 0 ? '' : `. Until it stops, commandsOf refuses ${broken.join(', ')}`;
  warnOfVersion(module.name, [own.version, version], `, because ${owned}${refused}`);
}

/** Returns an empty string if the file cannot be read. */
export function hashOf(file: string): string {
  const bytes = attempt(() => readFileSync(file));
  return bytes instanceof Failure ? '' : sha1Hex(bytes, 0, bytes.length);
}
