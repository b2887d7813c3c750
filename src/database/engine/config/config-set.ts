/**
 * CONFIG SET: sets several directives atomically. A *hook* is a callback that applies a directive's
 * new value to the running server.
 *
 *   look up all ──▶ store all ──▶ run the hooks of changed values ──▶ done
 *       │               │                    │
 *       └─ reject       └─ roll back         └─ roll back and run the hooks again
 *
 * (1) A failed CONFIG SET leaves every value unchanged.
 * (2) Each hook runs once, however many of its directives changed. Hooks run in the order of the
 *     directives that first triggered them.
 * (3) If a hook fails, the values are rolled back and all triggered hooks run, including those that
 *     had not run yet. This is safe because a hook applies the current values, not a difference.
 */
import { untilNul } from './c-text.ts';
import type { Config, Entry } from './config.ts';

/** Applies the stored values. Returns an error message on failure. */
export type Hook = () => string | undefined;

/** What CONFIG SET needs to know about its caller. */
export interface Caller {
  /** Connected over a Unix socket or the loopback interface. */
  readonly isLocal: boolean;
  /** A data set is being loaded. */
  readonly isLoading: boolean;
}

export type Pairs = readonly (readonly [name: string, value: string])[];

const loadingError = 'LOADING Redis is loading the dataset in memory';

interface PlannedHook {
  readonly hook: Hook;
  /** The directive that triggered the hook, which the error message names. */
  readonly cause: string;
}

/** Returns undefined on success, or the error reply. */
export function setAll(config: Config, pairs: Pairs, caller: Caller): string | undefined {
  const entries = entriesOf(config, pairs, caller);
  if (typeof entries === 'string') return entries;
  const undo = remember(entries);
  const planned = store(config, entries, pairs, undo);
  return typeof planned === 'string' ? planned : applyAll(config, planned, undo);
}

/**
 * Dry run of CONFIG SET: stores the values, calls `look` and rolls back, without running hooks.
 * Returns the error reply if a value is invalid.
 */
export function tryAll(
  config: Config,
  pairs: Pairs,
  caller: Caller,
  look: () => void,
): string | undefined {
  const entries = entriesOf(config, pairs, caller);
  if (typeof entries === 'string') return entries;
  const undo = remember(entries);
  const planned = store(config, entries, pairs, undo);
  if (typeof planned === 'string') return planned;
  look();
  rollBack(config, undo);
  return undefined;
}

/** Looks up the directives. Returns an error reply if one of them cannot be set. */
function entriesOf(config: Config, pairs: Pairs, caller: Caller): Entry[] | string {
  const entries: Entry[] = [];
  for (const [name] of pairs) {
    const entry = config.find(name);
    if (entry === undefined) {
      return `ERR Unknown option or number of arguments for CONFIG SET - '${untilNul(name)}'`;
    }
    const refused = refusal(config, entry, caller);
    if (refused !== undefined) return refused === loadingError ? refused : failed(name, refused);
    // Repeating a name is an error. A directive and its alias can both appear, and the later of
    // the two values is used.
    if (entries.includes(entry)) return failed(name, 'duplicate parameter');
    entries.push(entry);
  }
  return entries;
}

function refusal(config: Config, entry: Entry, caller: Caller): string | undefined {
  const flags = entry.slot.row.flags ?? [];
  if (flags.includes('immutable')) return "can't set immutable config";
  const isOpen = config.allows('enable-protected-configs', caller.isLocal);
  if (flags.includes('protected') && !isOpen) return "can't set protected config";
  return flags.includes('deny-loading') && caller.isLoading ? loadingError : undefined;
}

/** The error reply for a directive that cannot be set. */
export function failed(name: string, why: string): string {
  return `ERR CONFIG SET failed (possibly related to argument '${untilNul(name)}') - ${why}`;
}

function remember(entries: readonly Entry[]): Undo {
  return entries.map(({ slot }) => slot.remember());
}

/** Stores the values. Returns the hooks to run, or an error reply. */
function store(
  config: Config,
  entries: readonly Entry[],
  pairs: Pairs,
  undo: Undo,
): PlannedHook[] | string {
  const planned: PlannedHook[] = [];
  for (const [i, entry] of entries.entries()) {
    const before = entry.slot.get();
    const outcome = config.give(entry.slot, argumentsOf(entry, pairs[i][1]), 'command');
    if (typeof outcome === 'object') {
      rollBack(config, undo);
      return failed(entry.name, outcome.wrong);
    }
    if (outcome !== 'changed') continue;
    config.noteChange(entry.slot, before);
    plan(config, entry, planned);
  }
  for (const { slot } of entries) config.clamp(slot.name);
  return planned;
}

/** The value of a multi-argument directive is split at every space. */
export function argumentsOf(entry: Entry, value: string): string[] {
  if (entry.slot.row.flags?.includes('multi') !== true) return [value];
  return value === '' ? [] : value.split(' ');
}

function plan(config: Config, entry: Entry, planned: PlannedHook[]): void {
  for (const hook of config.hooksOf(entry.slot)) {
    if (!planned.some((other) => other.hook === hook)) planned.push({ hook, cause: entry.name });
  }
}

type Undo = readonly (() => string | undefined)[];

function applyAll(config: Config, planned: readonly PlannedHook[], undo: Undo): string | undefined {
  for (const { hook, cause } of planned) {
    const why = hook();
    if (why === undefined) continue;
    config.log(
      'warning',
      `Failed applying new configuration. Possibly related to new ${cause} setting. ` +
        'Restoring previous settings.',
    );
    rollBack(config, undo);
    applyAgain(config, planned);
    return failed(cause, why);
  }
  return undefined;
}

function rollBack(config: Config, undo: Undo): void {
  for (const restore of undo) {
    const why = restore();
    if (why !== undefined) {
      config.log(
        'warning',
        `Failed restoring failed CONFIG SET command. Error setting dir: ${why}`,
      );
    }
  }
}

function applyAgain(config: Config, planned: readonly PlannedHook[]): void {
  for (const { hook } of planned) {
    const why = hook();
    if (why === undefined) continue;
    config.log('warning', `Failed applying restored failed CONFIG SET command: ${why}`);
  }
}
