/**
 * Validates the options of the API functions. A misspelt option would otherwise be silently
 * ignored.
 *
 * Each API function has a table with one row per option, which says what values the option accepts.
 * The compiler reports an error if the function's options type has an option that the table lacks.
 */
import { likelyName } from '../../common/base/likely-name.ts';
import { likelyDirective } from '../../database/engine/config/likely-directive.ts';

interface OptionRow {
  /** The expected type, for the error message. */
  readonly takes: string;
  readonly accepts: (value: unknown) => boolean;
  /** If true, a string of digits, as from an environment variable, is converted to a number. */
  readonly isNumeric?: true;
}

export type OptionRows<Options> = { readonly [Name in keyof Required<Options>]: OptionRow };

export interface OptionTable<Options> {
  /** The name of the function. */
  readonly name: string;
  /** An example call, shown if the argument is not an options object. */
  readonly example: string;
  readonly rows: OptionRows<Options>;
  /**
   * Suggestions for options that users often expect but that do not exist. Each key is such an
   * option, and its value is the option to suggest instead.
   */
  readonly instead?: Readonly<Record<string, string>>;
}

export const aNumber: OptionRow = {
  takes: 'a number',
  accepts: (value) => typeof value === 'number',
  isNumeric: true,
};
export const aText: OptionRow = {
  takes: 'a string',
  accepts: (value) => typeof value === 'string',
};
export const aDuration: OptionRow = {
  takes: "a number of milliseconds or a string such as '30 s'",
  accepts: (value) => typeof value === 'number' || typeof value === 'string',
  isNumeric: true,
};
export const aBoolean: OptionRow = {
  takes: 'true or false',
  accepts: (value) => typeof value === 'boolean',
};
/** Accepts `false` so that `isVerbose && console.log` works. */
export const aLog: OptionRow = {
  takes: "'silent' or a function that receives each line, such as console.log",
  accepts: (value) => typeof value === 'function' || value === 'silent' || value === false,
};
export const directivesByName: OptionRow = {
  takes: 'an object such as { maxmemory: "100mb" }',
  accepts: isPlain,
};
/** The server validates the contents of each module. */
export const moduleObjects: OptionRow = {
  takes: "an array of results of defineModule (for a file, use directives: { loadmodule: '…' })",
  accepts: (value) => Array.isArray(value) && value.every(isPlain),
};

/**
 * Returns the options, with numeric strings converted. Throws a TypeError for an unknown or invalid
 * option. Ignores undefined and null values.
 */
export function checkOptions<Options>(table: OptionTable<Options>, given: unknown): Options {
  const { example, name: caller } = table;
  if (!isPlain(given)) {
    throw new TypeError(`${caller} expects an object, as in ${example}, got ${shown(given)}`);
  }
  const rows: Readonly<Record<string, OptionRow>> = table.rows;
  let checked = given;
  for (const [name, value] of Object.entries(given)) {
    if (value === undefined || value === null) continue;
    if (!Object.hasOwn(rows, name)) {
      const meant = instead(table, name);
      throw new TypeError(
        `${caller} has no option '${name}'${meant === undefined ? '' : `. Use ${meant}`}`,
      );
    }
    const { accepts, isNumeric, takes } = rows[name];
    if (isNumeric && typeof value === 'string' && /^\d+$/.test(value.trim())) {
      checked = { ...checked, [name]: Number(value) };
    }
    if (!accepts(checked[name])) {
      throw new TypeError(`${name} must be ${takes}, got ${shown(value)}`);
    }
  }
  return checked as Options;
}

/** Suggests a replacement for an unknown option, or returns undefined. */
function instead<Options>(table: OptionTable<Options>, name: string): string | undefined {
  if (table.instead !== undefined && Object.hasOwn(table.instead, name)) return table.instead[name];
  const option = likelyName(name, Object.keys(table.rows));
  const directive = likelyDirective(name);
  const lower = name.toLowerCase();
  // If the name is exactly that of a directive, suggest the directive rather than a similar option.
  const isSure = option?.toLowerCase() === lower || directive !== lower;
  if (option !== undefined && isSure) return option;
  if (directive === undefined || !Object.hasOwn(table.rows, 'directives')) return undefined;
  return `directives: { ${/\W/.test(directive) ? `'${directive}'` : directive}: … }`;
}

function isPlain(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}

function shown(value: unknown): string {
  if (typeof value === 'string') return `'${value}'`;
  if (Array.isArray(value)) return 'an array';
  return typeof value === 'object' && value !== null ? 'an object' : String(value);
}

export function checkNumber(name: string, value: number, least: number, most: number): void {
  if (Number.isInteger(value) && value >= least && value <= most) return;
  throw new TypeError(`${name} must be an integer from ${least} to ${most}, got ${value}`);
}

/** Relative paths that were meant to be something else, and what to do about each. */
const mistakenPaths: readonly (readonly [RegExp, string])[] = [
  [/^~/, "Only a shell expands '~'. Use path.join(os.homedir(), …)"],
  [/^(?:\$[{A-Za-z_]|%\w+%)/, 'Only a shell expands variables. Use process.env'],
  [/^(?:undefined|null)(?:[\\/]|$)/, 'A variable in it has no value. Set that variable'],
  [/^[\w.-]{2,}:\d+$/, 'For a server, use a redis:// URL'],
];

/** Returns the path, unless using it would create a directory that the caller has not meant. */
export function literalPath(path: string): string {
  const advice = mistakenPaths.find(([pattern]) => pattern.test(path))?.[1];
  if (advice === undefined) return path;
  throw new TypeError(
    `Invalid path '${path}'. ${advice}, or write './${path}' if that is its name`,
  );
}
