/**
 * The two representations of a command: the command table row that declares it, and the compiled
 * `Command` object that is used on the hot path.
 *
 * - A row is meant to be easy to read: flags and ACL categories are words, and subcommands are
 *   nested. A row omits the ACL categories that its flags imply; this file adds them.
 *   `registry/row-builder.ts` has the notation for rows.
 * - A family is a group of related commands. The function `family` pairs the rows of a family with
 *   their handlers. A row without a handler, or a handler without a row, is a compile error.
 * - The command registry returns `Command` objects. They hold flags and categories as bit masks,
 *   the legacy key positions (first key, last key and step), and a sequential id for statistics.
 *
 * (1) A container command (one with subcommands, such as CONFIG) has no `run` handler unless its
 *     row sets `runsWithoutSubcommand`, as the row of COMMAND does.
 * (2) A command's name and id never change. Renaming a command changes only the name by which it is
 *     looked up.
 */

import { assert, Bug } from '../../common/base/assert.ts';
import type { Context } from './context.ts';
import { type FlagTable, maskOf } from './registry/flag-words.ts';
import { type KeyFinderName, keyFinders } from './registry/key-finders.ts';
import { type KeyFinder, type KeySpec, keyFlags } from './registry/key-specs.ts';
import { NameTable } from './registry/name-table.ts';
import type { Trait } from './registry/traits.ts';
import { traitsOf } from './registry/traits.ts';
import type { RequestBatch } from './request-batch.ts';

export type Handler = (ctx: Context) => void;

/**
 * Runs the pipelined requests [first, first + count) of a batch. These requests all have the same
 * command, key and argument count. The effect must be the same as running them one by one. The
 * handler can stop early: it returns the number of requests that it ran, and the rest are executed
 * individually. Every request that the handler ran must have modified the key. The handler must not
 * throw a reply error.
 */
export type BatchHandler = (
  ctx: Context,
  batch: RequestBatch,
  first: number,
  count: number,
) => number;

/** The group that COMMAND DOCS reports, such as `string` or `sorted-set`. */
export type CommandGroup = string;

export interface SubcommandRow {
  /** Argument count, including command and subcommand names. -N means at least N. */
  readonly arity: number;
  /**
   * Keywords of Valkey 9.2 that may follow the arguments of a command with a fixed arity. COMMAND
   * still reports the arity of Redis, and any other extra argument is still an arity error.
   */
  readonly extraKeywords?: readonly string[] | undefined;
  /** Words from `commandFlagWords`. */
  readonly flags: string;
  /** Words from `registry/traits.ts`. */
  readonly traits?: string | undefined;
  /** ACL categories, as words from `categoryWords`. Those that the flags imply are omitted. */
  readonly categories: string;
  readonly since: string;
  readonly keys?: readonly KeySpec[] | undefined;
  readonly keyFinder?: KeyFinderName | undefined;
  /** Hints for cluster clients. */
  readonly tips?: readonly string[] | undefined;
  /** The flag that COMMAND DOCS reports. `rowBuilder` derives `deprecated` from the next field. */
  readonly docFlags?: 'deprecated' | 'syscmd' | undefined;
  readonly deprecatedSince?: string | undefined;
  readonly replacedBy?: string | undefined;
  /** True if the command takes constant time although it lacks the `fast` flag. */
  readonly isConstant?: true | undefined;
}

export interface CommandRow extends SubcommandRow {
  readonly group: CommandGroup;
  readonly subcommands?: Readonly<Record<string, SubcommandRow>>;
  /** True if the container can also run without a subcommand, using the handler named `self`. */
  readonly runsWithoutSubcommand?: true;
}

export const commandFlags = {
  write: 1 << 0,
  readonly: 1 << 1,
  denyOom: 1 << 2,
  module: 1 << 3,
  admin: 1 << 4,
  pubsub: 1 << 5,
  noScript: 1 << 6,
  blocking: 1 << 8,
  loading: 1 << 9,
  stale: 1 << 10,
  noMonitor: 1 << 11,
  noSlowlog: 1 << 12,
  asking: 1 << 13,
  fast: 1 << 14,
  noAuth: 1 << 15,
  mayReplicate: 1 << 16,
  sentinel: 1 << 17,
  onlySentinel: 1 << 18,
  noMandatoryKeys: 1 << 19,
  protected: 1 << 20,
  noAsyncLoading: 1 << 23,
  noMulti: 1 << 24,
  movableKeys: 1 << 25,
  allowBusy: 1 << 26,
  touchesArbitraryKeys: 1 << 28,
} as const;

/** The flags that COMMAND INFO shows, in the order in which it shows them. */
export const shownFlagWords: FlagTable = [
  ['write', commandFlags.write],
  ['readonly', commandFlags.readonly],
  ['denyoom', commandFlags.denyOom],
  ['module', commandFlags.module],
  ['admin', commandFlags.admin],
  ['pubsub', commandFlags.pubsub],
  ['noscript', commandFlags.noScript],
  ['blocking', commandFlags.blocking],
  ['loading', commandFlags.loading],
  ['stale', commandFlags.stale],
  ['skip_monitor', commandFlags.noMonitor],
  ['skip_slowlog', commandFlags.noSlowlog],
  ['asking', commandFlags.asking],
  ['fast', commandFlags.fast],
  ['no_auth', commandFlags.noAuth],
  ['no_mandatory_keys', commandFlags.noMandatoryKeys],
  ['no_async_loading', commandFlags.noAsyncLoading],
  ['no_multi', commandFlags.noMulti],
  ['movablekeys', commandFlags.movableKeys],
  ['allow_busy', commandFlags.allowBusy],
];

/** The flags that rows may use. `movablekeys` is excluded because it is derived from key specs. */
export const commandFlagWords: FlagTable = [
  ...shownFlagWords.filter(([word]) => word !== 'movablekeys'),
  ['may_replicate', commandFlags.mayReplicate],
  ['sentinel', commandFlags.sentinel],
  ['only_sentinel', commandFlags.onlySentinel],
  ['protected', commandFlags.protected],
  ['touches_arbitrary_keys', commandFlags.touchesArbitraryKeys],
];

export const aclCategories = {
  keyspace: 1 << 0,
  read: 1 << 1,
  write: 1 << 2,
  set: 1 << 3,
  sortedSet: 1 << 4,
  list: 1 << 5,
  hash: 1 << 6,
  string: 1 << 7,
  bitmap: 1 << 8,
  hyperLogLog: 1 << 9,
  geo: 1 << 10,
  stream: 1 << 11,
  pubsub: 1 << 12,
  admin: 1 << 13,
  fast: 1 << 14,
  slow: 1 << 15,
  blocking: 1 << 16,
  dangerous: 1 << 17,
  connection: 1 << 18,
  transaction: 1 << 19,
  scripting: 1 << 20,
} as const;

/** The ACL categories, in the order used by COMMAND INFO and ACL CAT. */
const categoryTable: [word: string, bit: number][] = [
  ['keyspace', aclCategories.keyspace],
  ['read', aclCategories.read],
  ['write', aclCategories.write],
  ['set', aclCategories.set],
  ['sortedset', aclCategories.sortedSet],
  ['list', aclCategories.list],
  ['hash', aclCategories.hash],
  ['string', aclCategories.string],
  ['bitmap', aclCategories.bitmap],
  ['hyperloglog', aclCategories.hyperLogLog],
  ['geo', aclCategories.geo],
  ['stream', aclCategories.stream],
  ['pubsub', aclCategories.pubsub],
  ['admin', aclCategories.admin],
  ['fast', aclCategories.fast],
  ['slow', aclCategories.slow],
  ['blocking', aclCategories.blocking],
  ['dangerous', aclCategories.dangerous],
  ['connection', aclCategories.connection],
  ['transaction', aclCategories.transaction],
  ['scripting', aclCategories.scripting],
];
export const categoryWords: FlagTable = categoryTable;

/**
 * Adds the ACL category of a value type from `types/registry.ts`. The new category is listed after
 * the category named `after`, or last if there is no such category.
 */
export function addAclCategory(word: string, after?: string): void {
  if (categoryTable.some(([known]) => known === word)) return;
  assert(categoryTable.length < 32, 'categories: they fit a 32-bit mask');
  const at = categoryTable.findIndex(([known]) => known === after);
  categoryTable.splice(at < 0 ? categoryTable.length : at + 1, 0, [
    word,
    1 << categoryTable.length,
  ]);
}

export type CommandRows = Readonly<Record<string, CommandRow>>;

/**
 * The handlers of a family: exactly one per command, with nested entries for subcommands. A
 * container that also runs without a subcommand has one more handler, `self`.
 */
export type HandlersOf<Rows extends CommandRows> = {
  readonly [Name in keyof Rows]: Rows[Name] extends { readonly subcommands: infer Subcommands }
    ? { readonly [Sub in keyof Subcommands]: Handler } & (Rows[Name] extends {
        readonly runsWithoutSubcommand: true;
      }
        ? { readonly self: Handler }
        : unknown)
    : Handler;
};

/** A row with its handler, for the registry. */
export interface CommandDefinition {
  /** The name in lower case. A subcommand's name does not include the name of its container. */
  readonly name: string;
  readonly row: SubcommandRow;
  readonly group: CommandGroup;
  /** Undefined for a container that cannot run without a subcommand. */
  readonly run: Handler | undefined;
  readonly runSimilar?: BatchHandler | undefined;
  readonly deniedKey?: KeyCheck | undefined;
  readonly subcommands: readonly CommandDefinition[];
}

/** A request that ACL DRYRUN does not run, with the rights of the user in question. */
export type DryRun = Pick<Context, 'args' | 'command' | 'db' | 'keyRights' | 'keyspace'>;

/** Returns the key or pattern for which the handler's own ACL checks would refuse the request. */
export type KeyCheck = (request: DryRun) => string | undefined;

/**
 * Returns the source file that has called `family`, for an error message. Tests run without a type
 * check, so those messages repeat what the compiler would say. A bundle has no source paths.
 */
function familyFile(): string | undefined {
  const frames = (new Bug().stack ?? '').replaceAll('\\', '/').matchAll(/.*\/(src\/.+)\.[jt]s:/g);
  return [...frames]
    .map(([, path]) => `${path}.ts`)
    .find((path) => path !== 'src/database/engine/command.ts');
}

function missingRow(name: string): Bug {
  const file = familyFile();
  const where = file
    ? `${file.replace(/[^/]+$/, 'rows.ts')}, or wherever ${file} gets its rows`
    : 'the rows of its family';
  return new Bug(`${name} has a handler but no row: add one to ${where}`);
}

/** Pairs each row of a command family with its handler. */
export function family<const Rows extends CommandRows>(
  rows: Rows,
  handlers: HandlersOf<NoInfer<Rows>>,
  alike: { readonly [Name in keyof NoInfer<Rows>]?: BatchHandler } = {},
): CommandDefinition[] {
  const named: Readonly<Record<string, unknown>> = handlers;
  for (const name in named) {
    if (!(name in rows)) throw missingRow(name);
  }
  return Object.entries(rows).map(([name, row]) => ({
    ...define(name, row, named[name]),
    runSimilar: alike[name],
  }));
}

function define(name: string, row: CommandRow, handlers: unknown): CommandDefinition {
  const { group } = row;
  if (row.subcommands === undefined) {
    return { name, row, group, run: handlerOf(name, handlers), subcommands: [] };
  }
  const named = (handlers ?? {}) as Readonly<Record<string, unknown>>;
  const run = row.runsWithoutSubcommand === true ? handlerOf(name, named.self) : undefined;
  const subcommands = Object.entries(row.subcommands).map(
    ([sub, subRow]): CommandDefinition => ({
      name: sub,
      row: subRow,
      group,
      run: handlerOf(sub, named[sub]),
      subcommands: [],
    }),
  );
  return { name, row, group, run, subcommands };
}

function handlerOf(name: string, value: unknown): Handler {
  if (typeof value === 'function') return value as Handler;
  throw new Bug(`${name} has a row but no handler: add one to ${familyFile() ?? 'its family'}`);
}

/** The compiled command. */
export class Command {
  /** The name in lower case. A subcommand's name includes its container: `config|set`. */
  readonly name: string;
  /** Commands and subcommands are numbered consecutively from 0, in the order of their families. */
  readonly id: number;
  readonly arity: number;
  /** Bits of `commandFlags`. */
  readonly flags: number;
  /** Bits of `aclCategories`, including those implied by the flags. */
  readonly categories: number;
  readonly isWrite: boolean;
  /** Its own traits come before those of its container. */
  readonly traits: readonly Trait[];
  /**
   * A bit mask of the gates that apply to this command, set by the registry. A gate is a check that
   * can refuse or queue a command before it runs, such as ACL (see gates/gates.ts).
   */
  gates = 0;
  /**
   * True if the command is usually short and never blocks. Pipelined calls of it may run in a row
   * (execute-rows.ts), and the scheduler does not defer it.
   */
  readonly isSmall: boolean;
  readonly keySpecs: readonly KeySpec[];
  readonly keyFinder: KeyFinder | undefined;
  /**
   * The legacy key positions: the argument indexes of the first and last key, and the step between
   * keys. A negative `lastKey` counts from the end.
   */
  readonly firstKey: number;
  readonly lastKey: number;
  readonly keyStep: number;
  readonly run: Handler | undefined;
  /** The batch handler, for a command that is often repeated many times in a pipeline. */
  readonly runSimilar: BatchHandler | undefined;
  readonly deniedKey: KeyCheck | undefined;
  readonly parent: Command | undefined;
  /** Empty unless the command is a container. */
  readonly subcommands: readonly Command[];
  /** A container's subcommands, keyed by name without the container's name. */
  readonly subcommandNames: NameTable<Command> | undefined;
  readonly group: CommandGroup;
  readonly row: SubcommandRow;

  constructor(definition: CommandDefinition, parent: Command | undefined, nextId: () => number) {
    const { row } = definition;
    const keySpecs = row.keys ?? [];
    const legacy = legacyKeys(keySpecs);
    this.name = parent === undefined ? definition.name : `${parent.name}|${definition.name}`;
    this.id = nextId();
    this.arity = row.arity;
    this.flags =
      maskOf(row.flags, commandFlagWords) | (legacy.movable ? commandFlags.movableKeys : 0);
    this.categories = withImplied(maskOf(row.categories, categoryWords), this.flags);
    this.isWrite = (this.flags & commandFlags.write) !== 0;
    const isFast = (this.flags & commandFlags.fast) !== 0 || row.isConstant === true;
    this.isSmall = isFast && (this.flags & commandFlags.blocking) === 0;
    this.traits = traitsOf(row.traits, parent?.traits);
    this.keySpecs = keySpecs;
    this.keyFinder = row.keyFinder === undefined ? undefined : keyFinders[row.keyFinder];
    this.firstKey = legacy.first;
    this.lastKey = legacy.last;
    this.keyStep = legacy.step;
    this.run = definition.run;
    this.runSimilar = definition.runSimilar;
    this.deniedKey = definition.deniedKey;
    this.parent = parent;
    this.group = definition.group;
    this.row = row;
    this.subcommands = definition.subcommands.map((sub) => new Command(sub, this, nextId));
    this.subcommandNames = tableOf(definition.subcommands, this.subcommands);
  }

  has(trait: Trait): boolean {
    return this.traits.includes(trait);
  }
}

function tableOf(
  definitions: readonly CommandDefinition[],
  commands: readonly Command[],
): NameTable<Command> | undefined {
  if (commands.length === 0) return undefined;
  return new NameTable(new Map(definitions.map(({ name }, i) => [name, commands[i]])));
}

/**
 * Adds the categories implied by the flags. A command that is not @fast is @slow, unless it has the
 * `module` flag.
 */
function withImplied(explicit: number, flags: number): number {
  let categories = explicit;
  if ((flags & commandFlags.write) !== 0) categories |= aclCategories.write;
  // Read-only scripts are in @scripting but not @read, so +@read does not allow them.
  if ((flags & commandFlags.readonly) !== 0 && (explicit & aclCategories.scripting) === 0) {
    categories |= aclCategories.read;
  }
  if ((flags & commandFlags.admin) !== 0)
    categories |= aclCategories.admin | aclCategories.dangerous;
  if ((flags & commandFlags.pubsub) !== 0) categories |= aclCategories.pubsub;
  if ((flags & commandFlags.blocking) !== 0) categories |= aclCategories.blocking;
  categories |= (flags & commandFlags.fast) !== 0 ? aclCategories.fast : 0;
  if ((flags & commandFlags.module) !== 0) return categories;
  return (categories & aclCategories.fast) !== 0 ? categories : categories | aclCategories.slow;
}

interface LegacyKeys {
  readonly first: number;
  readonly last: number;
  readonly step: number;
  /** True if `first`, `last` and `step` do not cover all of the command's keys. */
  readonly movable: boolean;
}

/**
 * Reduces key specs to the three numbers that older clients use: first key, last key and step.
 * Adjacent index ranges are joined into one.
 */
function legacyKeys(specs: readonly KeySpec[]): LegacyKeys {
  if (specs.length === 0) return { first: 0, last: 0, step: 0, movable: false };
  if (specs.length === 1) {
    const [{ begin, find, flags }] = specs;
    if (begin.by === 'index' && find.by === 'range') {
      const movable = (flags & keyFlags.incomplete) !== 0;
      const last = find.lastKey < 0 ? find.lastKey : begin.index + find.lastKey;
      return { first: begin.index, last, step: find.step, movable };
    }
  }
  return joinedKeys(specs);
}

function joinedKeys(specs: readonly KeySpec[]): LegacyKeys {
  let movable = false;
  let first = 0;
  let last = 0;
  for (const { begin, find, flags } of specs) {
    if (begin.by !== 'index' || find.by !== 'range' || find.step !== 1) {
      movable = true;
      continue;
    }
    if (last !== 0 && last !== begin.index - 1) {
      movable = true;
      continue;
    }
    if ((flags & keyFlags.incomplete) !== 0) movable = true;
    first = first === 0 ? begin.index : Math.min(first, begin.index);
    const end = find.lastKey < 0 ? find.lastKey : begin.index + find.lastKey;
    // Compare as unsigned, so that a negative index (counted from the end) is the larger one.
    last = Math.max(last >>> 0, end >>> 0) | 0;
  }
  if (first === 0) return { first: 0, last: 0, step: 0, movable: true };
  return { first, last, step: 1, movable };
}
