/**
 * The types of the rows in the directive tables. Each row declares one configuration directive. The
 * rows are in `directives/`, one file per topic. At run time each directive's value is held by an
 * object called a slot (`slots/`).
 *
 * A row gives the directive's kind, default and bounds, in the units that redis.conf uses. Integer
 * bounds default to 0 and 2^31 - 1, and an integer is a plain decimal unless the row has a unit.
 */

/**
 * Flags of a directive:
 *
 *   immutable     can be set only by the configuration file or the command line
 *   protected     like immutable, unless `enable-protected-configs` allows the change
 *   sensitive     the value is redacted in the slow log and MONITOR
 *   hidden        CONFIG GET returns it only by its exact name, not for a pattern
 *   deny-loading  CONFIG SET rejects it while a data set is being loaded
 *   debug         included in crash reports
 *   volatile      names an external resource such as a file, so it is applied even if unchanged
 *   multi         takes several arguments
 */
export type DirectiveFlag =
  | 'immutable'
  | 'protected'
  | 'sensitive'
  | 'hidden'
  | 'deny-loading'
  | 'debug'
  | 'volatile'
  | 'multi';

/** Lets a validation function (`Check`) read other directives, formatted as by CONFIG GET. */
export interface CheckContext {
  textOf(directive: string): string;
  readonly isSentinel: boolean;
  /** The memory of the container or machine, if known. */
  readonly memoryLimitBytes?: (() => number) | undefined;
}

/** Returns undefined for a valid value, or Redis's error message. */
export type Check<V> = (value: V, checkContext: CheckContext) => string | undefined;

interface RowBase {
  readonly alias?: string;
  /**
   * The name in Valkey 8. Glob patterns do not match it, so CONFIG GET * lists only Redis's names.
   */
  readonly valkeyName?: string;
  readonly flags?: readonly DirectiveFlag[];
  /** True if stating the default of a boolean or an integer differs from leaving it unset. */
  readonly differsIfGiven?: boolean;
}

export interface BoolRow extends RowBase {
  readonly kind: 'bool';
  readonly default: boolean;
  /** Other accepted words, each with the value that it stands for. */
  readonly sameAs?: Readonly<Record<string, boolean>>;
  /** True if a changed default depends on lines that CONFIG REWRITE adds, so it must be written. */
  readonly isDefaultImplied?: boolean;
  readonly check?: Check<boolean>;
}

/**
 * Units of an integer:
 *
 *   memory             bytes, with an optional suffix: k = 1000, kb = 1024, and so on
 *   memory-or-percent  the same, or `n%`, which is stored as -n
 *   octal              base 8
 */
export type IntegerUnit = 'memory' | 'memory-or-percent' | 'octal';

export interface IntegerRow extends RowBase {
  readonly kind: 'integer';
  readonly default: number;
  readonly min?: number;
  readonly max?: number | bigint;
  /** Values outside this range are accepted, and clamped to it when applied. */
  readonly clampedTo?: readonly [min: number, max: number];
  readonly check?: Check<number>;
  readonly unit?: IntegerUnit;
  /** Also accepts `n%` of the container's or machine's memory, which is converted to bytes. */
  readonly takesMemoryShare?: true;
  /** The value is treated as an unsigned 64-bit number, so that all 64 bits can be used. */
  readonly isUnsigned?: true;
  /** An out-of-range value gets the error message of Redis's module for probabilistic types. */
  readonly isModuleSetting?: true;
}

export interface TextRow extends RowBase {
  readonly kind: 'text';
  readonly default: string;
  /** An empty value means unset, and CONFIG REWRITE removes the directive's line. */
  readonly emptyIsUnset?: true;
  /** The value may contain NUL. Other strings end at the first NUL. */
  readonly isBinary?: true;
  readonly check?: Check<string>;
  /** Returns the canonical spelling of a valid value. */
  readonly normalize?: (value: string) => string;
}

/** One of `choices`. `sameAs` maps synonyms to their canonical choice. */
export interface EnumRow extends RowBase {
  readonly kind: 'enum';
  readonly default: string;
  readonly choices: readonly string[];
  readonly sameAs?: Readonly<Record<string, string>>;
}

/** Any subset of `choices`. The keyword `default` stands for the empty set. */
export interface FlagsRow extends RowBase {
  readonly kind: 'flags';
  /** The keyword for the empty set. If omitted, the keyword is `default`. */
  readonly none?: string;
  readonly choices: readonly string[];
  readonly check?: Check<readonly string[]>;
}

/** A directive with its own grammar in `slots/`. */
export interface SpecialRow extends RowBase {
  readonly kind: 'special';
}

export type DirectiveRow = BoolRow | IntegerRow | TextRow | EnumRow | FlagsRow | SpecialRow;

export type DirectiveTable = Readonly<Record<string, DirectiveRow>>;

/** Bounds of C's types, as Redis uses them in its table. */
export const int32Min = -2_147_483_648;
export const int32Max = 2_147_483_647;
export const uint32Max = 4_294_967_295;
export const int64Max = 9_223_372_036_854_775_807n;
export const uint64Max = 18_446_744_073_709_551_615n;
