/**
 * The slot (the object that holds a directive's run-time value) for "special" directives, which
 * have their own syntax. A `Grammar` from grammars.ts parses and formats the value.
 */
import type { CheckContext, SpecialRow } from '../directive.ts';
import type { Origin, RewriteLines, SetOutcome, Slot } from './slot.ts';

export interface InvalidValue {
  readonly wrong: string;
}

/** How one special directive is read and written. */
export interface Grammar<V> {
  readonly initial: V;
  /** Parses the new value, given the previous one. */
  parse(args: readonly string[], before: V): { readonly value: V } | InvalidValue;
  format(value: V): string;
  rewrite(value: V, lines: RewriteLines): void;
  /**
   * If true, the hooks that apply the directive run only when its value changes. For other special
   * directives, the hooks run every time the directive is set, as in Redis.
   */
  readonly isQuiet?: true;
}

export class SpecialSlot<V> implements Slot {
  readonly name: string;
  readonly row: SpecialRow;
  readonly #grammar: Grammar<V>;
  #value: V;

  constructor(name: string, row: SpecialRow, grammar: Grammar<V>) {
    this.name = name;
    this.row = row;
    this.#grammar = grammar;
    this.#value = grammar.initial;
  }

  get value(): V {
    return this.#value;
  }

  set(args: readonly string[], _origin: Origin, _checkContext: CheckContext): SetOutcome {
    const parsed = this.#grammar.parse(args, this.#value);
    if ('wrong' in parsed) return parsed;
    const before = this.get();
    this.#value = parsed.value;
    return this.#grammar.isQuiet === true && this.get() === before ? 'same' : 'changed';
  }

  get(): string {
    return this.#grammar.format(this.#value);
  }

  remember(): () => undefined {
    const value = this.#value;
    return () => {
      this.#value = value;
    };
  }

  rewrite(lines: RewriteLines): void {
    this.#grammar.rewrite(this.#value, lines);
  }
}
