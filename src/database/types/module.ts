/**
 * Describes the Redis module that a value type corresponds to, and accepts `loadmodule` lines for
 * that module, so that the configuration files of Redis 8 and Redis Stack work unchanged.
 *
 * A module's settings are ordinary configuration directives. To add settings, define them in a file
 * in `src/database/engine/config/directives/`, and list that file in `table.ts` in the same
 * directory.
 */
import { asciiLower } from '../../common/base/ascii.ts';
import type { Config } from '../engine/config/config.ts';
import type { DirectiveName } from '../engine/config/directives/table.ts';
import type { ListedModule } from '../engine/modules.ts';

export interface ModuleDescriptor extends ListedModule {
  /** Matches the lower-cased file name of the module's shared library, such as `rejson.so`. */
  readonly file?: RegExp;
  /** Maps the name of each `loadmodule` argument, in lower case, to the directive that it sets. */
  readonly arguments?: Readonly<Record<string, DirectiveName>>;
}

/**
 * Applies the arguments of a `loadmodule` line to the configuration. As in Redis, they take
 * precedence over directives. If the line is invalid, returns an error message to log, and the
 * server must not start.
 */
export function loadModule(
  [path, ...args]: readonly string[],
  modules: readonly ModuleDescriptor[],
  config: Config,
): string | undefined {
  const fileName = asciiLower(path).split(/[/\\]/).at(-1)!;
  const module = modules.find(({ file }) => file?.test(fileName));
  if (module === undefined) return `Can't load module from ${path}: server aborting`;
  const directives = new Map(Object.entries(module.arguments ?? {}));
  let ignored = 0;
  for (let i = 0; i < args.length; i++) {
    const directive = directives.get(asciiLower(args[i]));
    if (directive === undefined) {
      ignored++;
      continue;
    }
    const { slot } = config.find(directive)!;
    const name = args[i];
    const value = slot.row.kind === 'bool' ? switchValue(args[i + 1]) : args[i + 1];
    if (value !== undefined) i++;
    else if (slot.row.kind !== 'bool') return `Module '${module.name}': ${name} needs a value`;
    const outcome = config.give(slot, [value ?? 'yes'], 'file');
    if (typeof outcome === 'object') return `Module '${module.name}': ${name}: ${outcome.wrong}`;
  }
  config.log('notice', `Module '${module.name}' is built in. ${path} is not loaded.`);
  // The arguments are not logged, because one of them may be a password.
  if (ignored > 0) {
    config.log('warning', `${ignored} argument(s) of module '${module.name}' have no effect.`);
  }
  return undefined;
}

/**
 * Parses the word after a boolean argument. The value is optional, so this returns undefined if the
 * word is not a boolean.
 */
function switchValue(word: string | undefined): string | undefined {
  const lower = asciiLower(word ?? '');
  if (lower === 'true' || lower === 'yes') return 'yes';
  return lower === 'false' || lower === 'no' ? 'no' : undefined;
}
