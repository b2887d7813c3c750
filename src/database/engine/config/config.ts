/**
 * A server's configuration. Each directive is declared by a *row* of the directive table, and its
 * current value is held by an object called a *slot*. Values are read through typed getters and
 * CONFIG GET, and changed by CONFIG SET. The class does no I/O itself: the logger and the function
 * that `dir` uses to change the working directory are passed to the constructor.
 *
 *   defaults ──▶ file, standard input, command line (config-file.ts) ──▶ CONFIG SET (config-set.ts)
 *                                                                  └──▶ CONFIG REWRITE (rewrite.ts)
 *
 * (1) A directive's name, legacy alias and Valkey name refer to the same slot. Lookup ignores case.
 * (2) Each getter does a lookup by name. Code that needs a value for every command should cache the
 *     value and update it through `watch`.
 * (3) Hooks are callbacks that apply changed values. They run once each, after CONFIG SET has
 *     stored all new values. Loading the file runs no hooks, because the server is built from the
 *     loaded configuration.
 */
import { asciiLower } from '../../../common/base/ascii.ts';
import { assert, unreachable } from '../../../common/base/assert.ts';
import { latin1Bytes } from '../../../common/base/bytes.ts';
import { globMatch } from '../../../common/base/glob.ts';
import { untilNul } from './c-text.ts';
import { type Caller, type Hook, setAll } from './config-set.ts';
import type { CheckContext, DirectiveRow } from './directive.ts';
import {
  type BoolName,
  type Choice,
  type DirectiveName,
  directives,
  type EnumName,
  type Flag,
  type FlagsName,
  type IntegerName,
  type TextName,
} from './directives/table.ts';
import { type ChangeDirectory, DirectorySlot } from './slots/directory.ts';
import {
  areOomScoresUnordered,
  bindGrammar,
  notifyGrammar,
  oomScoresGrammar,
  outputLimitsGrammar,
  percentilesGrammar,
  replicaOfGrammar,
} from './slots/grammars.ts';
import { IntegerSlot } from './slots/integer.ts';
import { BoolSlot, EnumSlot, FlagsSlot, TextSlot } from './slots/plain.ts';
import { SaveSlot } from './slots/save.ts';
import type { Origin, SetOutcome, Slot } from './slots/slot.ts';
import { SpecialSlot } from './slots/special.ts';
import type { Address, OomScores, OutputLimit, OutputLimits, SavePoint } from './values.ts';

export type LogLevel = 'debug' | 'notice' | 'warning';

export interface ConfigOptions {
  /** The absolute path of the working directory at start. */
  readonly directory: string;
  readonly changeDirectory: ChangeDirectory;
  readonly log: (level: LogLevel, text: string) => void;
  readonly isSentinel?: boolean;
  readonly memoryLimitBytes?: () => number;
}

/** An accepted name for a directive: its own or an alias. */
export interface Entry {
  readonly name: string;
  /** The name as bytes, for glob matching. */
  readonly bytes: Uint8Array;
  readonly slot: Slot;
  readonly isAlias: boolean;
}

export class Config implements CheckContext {
  readonly isSentinel: boolean;
  /** What a percentage of memory refers to. */
  readonly memoryLimitBytes: (() => number) | undefined;
  readonly log: ConfigOptions['log'];
  /**
   * The directives that a command or the server has set, until a rewrite saves them. A secret comes
   * with the value that the files had then, which shows whether they were edited afterwards.
   */
  readonly unsaved = new Map<string, string | undefined>();
  /** Reads a directive from the files. Returns undefined if they do not load. */
  storedText: ((name: string) => string | undefined) | undefined;

  readonly #bools = new Map<string, BoolSlot>();
  readonly #integers = new Map<string, IntegerSlot>();
  readonly #texts = new Map<string, TextSlot>();
  readonly #enums = new Map<string, EnumSlot>();
  readonly #flags = new Map<string, FlagsSlot>();
  readonly #directory: DirectorySlot;
  readonly #save = new SaveSlot(directives.save);
  readonly #bind = new SpecialSlot('bind', directives.bind, bindGrammar);
  readonly #replicaOf = new SpecialSlot('replicaof', directives.replicaof, replicaOfGrammar);
  readonly #outputLimits = new SpecialSlot(
    'client-output-buffer-limit',
    directives['client-output-buffer-limit'],
    outputLimitsGrammar,
  );
  readonly #oomScores = new SpecialSlot(
    'oom-score-adj-values',
    directives['oom-score-adj-values'],
    oomScoresGrammar,
  );
  readonly #notify = new SpecialSlot(
    'notify-keyspace-events',
    directives['notify-keyspace-events'],
    notifyGrammar,
  );
  readonly #percentiles = new SpecialSlot(
    'latency-tracking-info-percentiles',
    directives['latency-tracking-info-percentiles'],
    percentilesGrammar,
  );

  /** Entries by name, in table order. Each alias directly follows its directive. */
  readonly #entries = new Map<string, Entry>();
  /** The entries that patterns can match. Metrics scrapers ask for all of them. */
  #listed: readonly Entry[] | undefined;
  readonly #valkeyNames = new Map<string, Entry>();
  readonly #configured = new Set<Slot>();
  readonly #touched = new Set<Slot>();
  readonly #hooks = new Map<Slot, Hook[]>();
  readonly #before = new Map<string, string>();

  constructor(options: ConfigOptions) {
    this.isSentinel = options.isSentinel === true;
    this.memoryLimitBytes = options.memoryLimitBytes;
    this.log = options.log;
    const { directory, changeDirectory } = options;
    this.#directory = new DirectorySlot(directives.dir, directory, changeDirectory);
    for (const [name, row] of Object.entries<DirectiveRow>(directives)) {
      const slot = this.#slotFor(name, row);
      this.#entries.set(name, entryOf(name, slot, false));
      const { alias, valkeyName } = row;
      if (alias !== undefined) this.#entries.set(alias, entryOf(alias, slot, true));
      if (valkeyName !== undefined) {
        this.#valkeyNames.set(valkeyName, entryOf(valkeyName, slot, true));
      }
    }
  }

  bool(name: BoolName): boolean {
    const slot = this.#bools.get(name);
    assert(slot !== undefined, 'config: every directive of the table has its slot');
    return slot.value;
  }

  /**
   * Returns an integer directive, rounded if it exceeds 2^53. A percentage n% is returned as -n.
   */
  integer(name: IntegerName): number {
    const slot = this.#integers.get(name);
    assert(slot !== undefined, 'config: every directive of the table has its slot');
    return slot.value;
  }

  /**
   * Returns true if the directive was set explicitly. Some directives behave differently when they
   * are left unset.
   */
  isGiven(name: IntegerName | BoolName): boolean {
    return (this.#integers.get(name) ?? this.#bools.get(name))?.isGiven === true;
  }

  text(name: TextName): string {
    const slot = this.#texts.get(name);
    assert(slot !== undefined, 'config: every directive of the table has its slot');
    return slot.value;
  }

  enumeration<N extends EnumName>(name: N): Choice<N> {
    const slot = this.#enums.get(name);
    assert(slot !== undefined, 'config: every directive of the table has its slot');
    // The slot holds only choices from its row.
    return slot.value as Choice<N>;
  }

  flags<N extends FlagsName>(name: N): readonly Flag<N>[] {
    const slot = this.#flags.get(name);
    assert(slot !== undefined, 'config: every directive of the table has its slot');
    // The slot holds only choices from its row.
    return slot.value as readonly Flag<N>[];
  }

  /** The absolute path of the working directory. */
  directory(): string {
    return this.#directory.value;
  }

  /** True if the configuration has a `save` line. */
  get hasGivenSavePoints(): boolean {
    return this.#save.isFromFile;
  }

  savePoints(): readonly SavePoint[] {
    return this.#save.value.map(({ seconds, changes }) => ({ seconds: Number(seconds), changes }));
  }

  outputLimits(): OutputLimits {
    const limits = this.#outputLimits.value;
    const limit = (name: keyof OutputLimits): OutputLimit => ({
      hardBytes: Number(limits[name].hard),
      softBytes: Number(limits[name].soft),
      softSeconds: limits[name].seconds,
    });
    return { normal: limit('normal'), replica: limit('replica'), pubsub: limit('pubsub') };
  }

  /**
   * The bind addresses as written: `*`, `::*` or an address. A leading `-` marks an optional
   * address. An empty list disables TCP.
   */
  binds(): readonly string[] {
    return this.#bind.value;
  }

  /** Undefined for a primary. */
  replicaOf(): Address | undefined {
    return this.#replicaOf.value;
  }

  oomScores(): OomScores {
    return this.#oomScores.value;
  }

  /** A mask of `notifyClasses`. */
  notifyFlags(): number {
    return this.#notify.value;
  }

  latencyPercentiles(): readonly number[] {
    return this.#percentiles.value;
  }

  /** Returns true if an `enable-*` directive grants access to the caller. */
  allows(
    name: 'enable-protected-configs' | 'enable-debug-command' | 'enable-module-command',
    isLocal: boolean,
  ): boolean {
    const allowed = this.enumeration(name);
    return allowed === 'yes' || (allowed === 'local' && isLocal);
  }

  /** Returns true if the directive's value must be redacted in the slow log and MONITOR. */
  isSensitive(name: string): boolean {
    return this.find(name)?.slot.row.flags?.includes('sensitive') === true;
  }

  /** Finds a directive by name or alias, ignoring case. */
  find(name: string): Entry | undefined {
    const exact = this.#entries.get(name);
    if (exact !== undefined) return exact;
    const lower = asciiLower(name);
    return this.#entries.get(lower) ?? this.#valkeyNames.get(lower);
  }

  /** Returns each slot once, in table order. */
  slots(): Slot[] {
    return [...this.#entries.values()].filter((entry) => !entry.isAlias).map(({ slot }) => slot);
  }

  textOf(directive: string): string {
    const entry = this.find(directive);
    assert(entry !== undefined, 'config: a check refers to a defined directive');
    return entry.slot.get();
  }

  /** Called for each name and value of a successful CONFIG SET. */
  wasSet: ((name: string, value: string) => void) | undefined;

  /**
   * CONFIG GET. A plain name is returned as the client spelled it. A glob matches the names and
   * aliases that are not hidden, in table order. No name appears twice.
   */
  get(patterns: readonly string[]): (readonly [name: string, value: string])[] {
    const found: (readonly [string, string])[] = [];
    // Only different patterns can find a name twice.
    const seen = patterns.length > 1 ? new Set<string>() : undefined;
    for (const pattern of new Set(patterns)) {
      const glob = untilNul(pattern);
      const entries = isGlob(glob) ? this.#matching(glob) : this.#named(pattern);
      for (const { name, slot } of entries) {
        if (seen?.has(asciiLower(name))) continue;
        seen?.add(asciiLower(name));
        found.push([name, slot.get()]);
      }
    }
    return found;
  }

  /** CONFIG SET, which is atomic. Returns undefined on success, or the error reply. */
  set(
    pairs: readonly (readonly [name: string, value: string])[],
    caller: Caller,
  ): string | undefined {
    const error = setAll(this, pairs, caller);
    if (error !== undefined) return error;
    for (const [name, value] of pairs) {
      const { name: own } = this.find(name)!.slot;
      this.unsaved.set(own, this.isSensitive(own) ? this.storedText?.(own) : undefined);
      this.wasSet?.(name, value);
    }
    return undefined;
  }

  /**
   * Registers a hook that runs once when CONFIG SET changes any of the directives. If the hook
   * returns an error message, all values are rolled back and the hooks run again.
   */
  onApply(names: readonly DirectiveName[], hook: Hook): void {
    for (const name of names) {
      const slot = this.find(name)?.slot;
      assert(slot !== undefined, 'config: every directive of the table has its slot');
      const hooks = this.#hooks.get(slot);
      if (hooks === undefined) this.#hooks.set(slot, [hook]);
      else hooks.push(hook);
    }
  }

  /** Calls `read` immediately and after each change to the directives, to update cached values. */
  watch(names: readonly DirectiveName[], read: () => void): void {
    read();
    this.onApply(names, () => {
      read();
      return undefined;
    });
  }

  /** The directives that CONFIG SET has changed, with their start-up values. */
  get changes(): ReadonlyMap<string, string> {
    return this.#before;
  }

  /** Records a directive's previous value when CONFIG SET first changes it. */
  noteChange({ name }: Slot, before: string): void {
    if (!this.#before.has(name)) this.#before.set(name, before);
  }

  hooksOf(slot: Slot): readonly Hook[] {
    return this.#hooks.get(slot) ?? [];
  }

  /** Returns true if the configuration file or the command line sets the directive. */
  isConfigured(name: DirectiveName): boolean {
    return this.#configured.has(this.find(name)!.slot);
  }

  /** Returns true if the directive has been set in any way, even to its default. */
  isTouched(name: DirectiveName): boolean {
    return this.#touched.has(this.find(name)!.slot);
  }

  /** Sets a directive from its arguments, without running hooks. */
  give(slot: Slot, args: readonly string[], origin: Origin): SetOutcome {
    const outcome = slot.set(args, origin, this);
    this.#touched.add(slot);
    if (origin === 'file') this.#configured.add(slot);
    if (slot === this.#oomScores && outcome === 'changed') this.#warnOfOomScores();
    return outcome;
  }

  /**
   * Sets a directive on the server's own initiative. Examples are lowering `maxclients` to fit the
   * file descriptor limit, and updating `replicaof` after REPLICAOF. No hooks run.
   */
  decide(name: DirectiveName, ...args: readonly string[]): void {
    const slot = this.find(name)?.slot;
    const outcome = slot?.set(args, 'command', this);
    if (slot !== undefined) this.#touched.add(slot);
    this.unsaved.set(name, undefined);
    assert(
      outcome === 'changed' || outcome === 'same',
      'config: values set by the server are valid',
    );
  }

  /** Recomputes a directive if it was given as a percentage of memory, and then returns true. */
  renewShare(name: IntegerName): boolean {
    const slot = this.#integers.get(name);
    if (slot?.share === undefined) return false;
    this.decide(name, `${slot.share}%`);
    for (const hook of this.hooksOf(slot)) hook();
    return true;
  }

  /**
   * Changes a directive's default. Call it before loading the configuration. CONFIG REWRITE then
   * uses the new default to decide whether to write the directive.
   */
  changeDefault(name: BoolName, value: boolean): void {
    this.#bools.get(name)?.changeDefault(value);
  }

  /** Clamps an integer directive to its row's `clampedTo` range. */
  clamp(directive: string): void {
    this.#integers.get(directive)?.clamp();
  }

  #warnOfOomScores(): void {
    if (!areOomScoresUnordered(this.#oomScores.value)) return;
    this.log(
      'warning',
      'The oom-score-adj-values configuration may not work for non-privileged processes! ' +
        'Please consult the documentation.',
    );
  }

  #named(name: string): Entry[] {
    const entry = this.find(name);
    return entry === undefined ? [] : [{ ...entry, name }];
  }

  #matching(pattern: string): readonly Entry[] {
    this.#listed ??= [...this.#entries.values()].filter(({ slot }) => {
      return slot.row.flags?.includes('hidden') !== true;
    });
    if (pattern === '*') return this.#listed;
    const glob = latin1Bytes(pattern);
    return this.#listed.filter(({ bytes }) => {
      return globMatch(glob, 0, glob.length, bytes, 0, bytes.length, true);
    });
  }

  #slotFor(name: string, row: DirectiveRow): Slot {
    switch (row.kind) {
      case 'bool':
        return keep(this.#bools, new BoolSlot(name, row));
      case 'integer':
        return keep(this.#integers, new IntegerSlot(name, row));
      case 'text':
        return keep(this.#texts, new TextSlot(name, row));
      case 'enum':
        return keep(this.#enums, new EnumSlot(name, row));
      case 'flags':
        return keep(this.#flags, new FlagsSlot(name, row));
      case 'special':
        return this.#specialFor(name);
      default:
        return unreachable(row);
    }
  }

  #specialFor(name: string): Slot {
    const slot = [
      this.#directory,
      this.#save,
      this.#bind,
      this.#replicaOf,
      this.#outputLimits,
      this.#oomScores,
      this.#notify,
      this.#percentiles,
    ].find((special) => special.name === name);
    assert(slot !== undefined, 'config: every special directive has a parser');
    return slot;
  }
}

const nameBytes = new Map<string, Uint8Array>();

function entryOf(name: string, slot: Slot, isAlias: boolean): Entry {
  let bytes = nameBytes.get(name);
  if (bytes === undefined) {
    bytes = latin1Bytes(name);
    nameBytes.set(name, bytes);
  }
  return { name, bytes, slot, isAlias };
}

function keep<S extends Slot>(slots: Map<string, S>, slot: S): S {
  slots.set(slot.name, slot);
  return slot;
}

function isGlob(pattern: string): boolean {
  return pattern.includes('*') || pattern.includes('?') || pattern.includes('[');
}
