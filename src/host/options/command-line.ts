/**
 * Parses the command line of programs that start several nodes. An option takes a number, is a
 * flag, or is a configuration directive for the servers.
 */

import { likelyName } from '../../common/base/likely-name.ts';
import { isModuleFile } from '../../common/platform/module-loader.ts';
import { likelyDirective } from '../../database/engine/config/likely-directive.ts';
import { splitOption } from '../../database/engine/config/split-args.ts';

export interface Known<Name extends string> {
  /** Options that take a number. */
  readonly numbers: readonly Name[];
  /** Options without a value. */
  readonly flags: readonly string[];
}

export interface Given<Name extends string> {
  readonly numbers: Partial<Record<Name, number>>;
  readonly directives: Readonly<Record<string, string | readonly string[]>>;
  readonly flags: ReadonlySet<string>;
}

export function optionsOf<Name extends string>(
  words: readonly string[],
  known: Known<Name>,
): Given<Name> {
  const values = new Map<string, string[]>();
  for (const word of words) {
    const [name, ...attached] = splitOption(word);
    if (attached.length > 0 && known.flags.includes(name.slice(2)))
      throw new TypeError(`${name} takes no value`);
    if (word.startsWith('--')) {
      const files = name === '--loadmodule' ? values.get('loadmodule') : undefined;
      // A word without dashes belongs to the map's last entry.
      values.delete(name.slice(2));
      values.set(name.slice(2), [...(files?.filter(isModuleFile) ?? []), ...attached]);
    } else if (values.size > 0) [...values.values()].at(-1)?.push(word);
    else throw new TypeError(`not an option: ${word}`);
  }
  // As in redis-server, this means no save points.
  if (values.get('save')?.length === 0) values.set('save', ['']);
  const flags = new Set(known.flags.filter((name) => values.delete(name)));
  const numbers: Partial<Record<Name, number>> = {};
  for (const name of known.numbers) {
    const value = values.get(name);
    if (value !== undefined) numbers[name] = value.length === 1 ? Number(value[0]) : Number.NaN;
    values.delete(name);
  }
  const names = [...known.numbers, ...known.flags, 'help', 'version'];
  for (const name of values.keys()) refuseUnknown(name, names);
  return { numbers, directives: Object.fromEntries(values), flags };
}

/** Throws if `name` is neither an option of the program nor a directive. */
function refuseUnknown(name: string, options: readonly string[]): void {
  const directive = likelyDirective(name);
  if (directive === name.toLowerCase()) return;
  const isCount = name === 'nodes' && options.includes('primaries');
  const option = isCount ? 'primaries and --replicas' : likelyName(name, options);
  const meant = option ?? directive;
  const hint = meant === undefined ? 'See --help' : `Did you mean --${meant}?`;
  throw new TypeError(`there is no option --${name}. ${hint}`);
}
