/**
 * Shared state for generating a chunk's JavaScript: constants, temporary variables and *sites*. A
 * site is a source position that an error can report.
 *
 * (1) No name, string or number from the script ever appears in the generated code. Constants come
 *     from an array, locals are numbered, and everything else is a fixed template. This is what
 *     makes the code safe to run.
 *
 * In the generated code, `l5` is the chunk's fifth local variable, `k7` is constant 7, `h7` is the
 * hash of that constant, and `t2` is a temporary. `T` holds an intermediate value of an expression,
 * `S` is the number of the current site, and `V` holds the varargs. Other upper-case letters and
 * words refer to the run-time support in `Linkage`. `c3` is a function that all runs of a script
 * share, and `g0` is a global that the host sets before each run (`bindings.ts`). In a script that
 * is traced for the debugger, `D` is the `ChunkTrace` and `G` is the `Frame` of the running
 * function.
 *
 * A script's *budget* is the number of loop iterations and calls left until the next clock check. A
 * chunk is generated in one of two modes:
 *
 * - plain: functions are ordinary JavaScript functions, which run 3 to 10 times as fast as in
 *   pausable mode. Such a script cannot pause. When its budget is used up, it calls `tick`, which
 *   aborts the script if it has run too long or has exceeded its memory limit.
 * - pausable: a function that calls anything is a generator, which `Machine` drives. To make a
 *   call, the function yields the callee's generator (type `Steps`) and receives the results. It
 *   yields undefined when the budget is used up.
 */
import type { Bindings } from './bindings.ts';
import type { Name, Site } from './error.ts';
import { hashOfString } from './table.ts';
import { internalized, type LuaValue } from './value.ts';

export class ChunkWriter {
  readonly constants: LuaValue[] = [];
  readonly hashes: number[] = [];
  readonly sites: Site[] = [];
  /** True if the script can pause and resume. */
  readonly canPause: boolean;
  /** True if the script reports each line to the debugger (`trace.ts`). Requires `canPause`. */
  readonly traces: boolean;
  /** The names of the variables in each recorded scope. */
  readonly scopes: (readonly string[])[] = [];
  /** Compile-time knowledge about the script's names (`bindings.ts`). Set only in plain mode. */
  readonly bindings: Bindings | undefined;
  readonly #constantIds = new Map<LuaValue, number>();
  readonly #siteIds = new Map<string, number>();

  constructor(canPause: boolean, traces: boolean, bindings: Bindings | undefined) {
    this.bindings = bindings;
    this.canPause = canPause;
    this.traces = traces;
  }

  /**
   * Generates code that reports a line to the debugger, which can pause the script there. Returns
   * '' if the script is not traced.
   */
  mark(line: number, separator: ',' | ';'): string {
    return this.traces ? `G.line===${line}||G.begins(${line})&&(yield)${separator}` : '';
  }

  /** Returns the expression that stands for a constant in the generated code. */
  constant(value: LuaValue): string {
    if (value === undefined) return 'void 0';
    if (typeof value === 'boolean') return value ? 'true' : 'false';
    // A Map treats 0 and -0 as the same key.
    const isShared = !Object.is(value, -0);
    const known = isShared ? this.#constantIds.get(value) : undefined;
    if (known !== undefined) return `k${known}`;
    const id = this.constants.push(isName(value) ? internalized(value) : value) - 1;
    this.hashes.push(typeof value === 'string' ? hashOfString(value) : 0);
    if (isShared) this.#constantIds.set(value, id);
    return `k${id}`;
  }

  /** Generates a constant string key and its hash, as two arguments. */
  key(name: string): string {
    const constant = this.constant(name);
    return `${constant},h${constant.slice(1)}`;
  }

  /** Generates code that records the current site. */
  site(line: number, first: Name | undefined, second?: Name): string {
    return this.#site({ line, first, second, isCall: false });
  }

  /** Like `site`, for a call of the named function. */
  callSite(line: number, called: Name | undefined): string {
    return this.#site({ line, first: called, second: undefined, isCall: true });
  }

  /** Generates a pause. The code records a site first, in case the script is aborted there. */
  pause(line: number): string {
    if (this.traces) return 'yield;';
    const site = { line: Math.max(line, 1), first: undefined, second: undefined, isCall: false };
    return `S=${this.#siteId(site)};yield;`;
  }

  #site(site: Site): string {
    const id = this.#siteId(site);
    return this.traces ? `S=(${this.mark(site.line, ',')}G.site=${id})` : `S=${id}`;
  }

  #siteId(site: Site): number {
    const { line, first, second, isCall } = site;
    const key = `${line}:${isCall}:${nameKey(first)}:${nameKey(second)}`;
    let id = this.#siteIds.get(key);
    if (id === undefined) {
      id = this.sites.push(site) - 1;
      this.#siteIds.set(key, id);
    }
    return id;
  }

  /**
   * Generates the declarations of all constants. They use `var`, because V8 checks on each read of
   * a `const` that it has been initialized.
   */
  declarations(): string {
    const names = this.constants.map((value, id) =>
      typeof value === 'string' ? `k${id}=K[${id}],h${id}=H[${id}]` : `k${id}=K[${id}]`,
    );
    const constants = names.length === 0 ? '' : `var ${names.join(',')};`;
    return constants + (this.bindings?.declarations() ?? '');
  }
}

/** Returns true for a string that is short enough to be a likely table key. */
function isName(value: LuaValue): value is string {
  return typeof value === 'string' && value.length <= 64;
}

function nameKey(name: Name | undefined): string {
  return name === undefined ? '' : `${name.kind} ${name.name}`;
}

/** The temporary variables of one function, allocated like a stack. */
export class Temporaries {
  #used = 0;
  #peak = 0;

  take(): string {
    this.#used++;
    this.#peak = Math.max(this.#peak, this.#used);
    return `t${this.#used}`;
  }

  /** Runs `write` and then releases the temporaries that it took. */
  scoped(write: () => string): string {
    const used = this.#used;
    const code = write();
    this.#used = used;
    return code;
  }

  /** The largest number of temporaries that were in use at once. */
  get peak(): number {
    return this.#peak;
  }

  declarations(): string {
    return Array.from({ length: this.#peak }, (_, i) => `,t${i + 1}`).join('');
  }
}
