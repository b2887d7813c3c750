/**
 * The notation in which every command table is written. A family creates a `row` function with the
 * values that its commands share, and calls it once for each command and subcommand:
 *
 *     const row = rowBuilder({ group: 'string', categories: 'string' });
 *
 *     export const stringRows = {
 *       get: row(2, 'readonly fast', { since: '1.0.0', key: 'RO access' }),
 *       mget: row(-2, 'readonly fast', { since: '1.0.0', keys: [keysFrom(1, 'RO access')] }),
 *     } satisfies CommandRows;
 *
 * A container adds its subcommands to its own row: `{ ...row(-2, '', { since }), subcommands }`.
 */
import type { CommandRow, SubcommandRow } from '../command.ts';
import { type KeySpec, keyAt } from './key-specs.ts';

/** Returns the function that builds the rows of one family. `categories` defaults to none. */
export function rowBuilder(
  family: Pick<CommandRow, 'group'> & Partial<Pick<CommandRow, 'categories'>>,
): (arity: number, flags: string, details: RowDetails) => CommandRow {
  const { group, categories = '' } = family;
  // All rows are built at start-up, so the fields are copied by name, which is cheaper than `...`.
  return (arity, flags, details) => ({
    arity,
    flags,
    since: details.since,
    group: details.group ?? group,
    categories: details.categories ?? categories,
    keys: details.key === undefined ? details.keys : firstArgumentKey(details.key),
    keyFinder: details.keyFinder,
    extraKeywords: details.extraKeywords,
    traits: details.traits,
    tips: details.tips,
    isConstant: details.isConstant,
    docFlags: details.deprecatedSince === undefined ? details.docFlags : 'deprecated',
    deprecatedSince: details.deprecatedSince,
    replacedBy: details.replacedBy,
  });
}

/** The rest of a row. `group` and `categories` replace those of the family. */
type RowDetails = Omit<SubcommandRow, 'arity' | 'categories' | 'flags' | 'keys'> &
  Partial<Pick<CommandRow, 'categories' | 'group'>> &
  (
    | { readonly keys?: readonly KeySpec[]; readonly key?: never }
    /** Short for `keys: [keyAt(1, FLAGS)]`: the first argument is the only key. */
    | { readonly key: string; readonly keys?: never }
  );

/** Most commands have one of a few key specs, so they share the objects. */
const specsByFlags = new Map<string, readonly KeySpec[]>();

function firstArgumentKey(flags: string): readonly KeySpec[] {
  let specs = specsByFlags.get(flags);
  if (specs === undefined) {
    specs = [keyAt(1, flags)];
    specsByFlags.set(flags, specs);
  }
  return specs;
}
