/**
 * Slots for boolean, string, enum and flag-set directives. A slot holds the run-time value of one
 * directive, and its `row` is the directive's definition in the directive table.
 */
import { asciiLower } from '../../../../common/base/ascii.ts';
import { untilNul } from '../c-text.ts';
import type { BoolRow, CheckContext, EnumRow, FlagsRow, TextRow } from '../directive.ts';
import { quote } from '../split-args.ts';
import { type Origin, outcomeOf, type RewriteLines, type SetOutcome, type Slot } from './slot.ts';

export class BoolSlot implements Slot {
  readonly name: string;
  readonly row: BoolRow;
  #default: boolean;
  #value: boolean;
  #isGiven = false;

  constructor(name: string, row: BoolRow) {
    this.name = name;
    this.row = row;
    this.#default = row.default;
    this.#value = row.default;
  }

  changeDefault(value: boolean): void {
    this.#default = value;
    this.#value = value;
  }

  get value(): boolean {
    return this.#value;
  }

  /** True if the value was set explicitly, even to its default. */
  get isGiven(): boolean {
    return this.#isGiven;
  }

  set(args: readonly string[], _origin: Origin, checkContext: CheckContext): SetOutcome {
    const word = asciiLower(untilNul(args[0]));
    const value = new Map(Object.entries({ ...this.row.sameAs, yes: true, no: false })).get(word);
    if (value === undefined) return { wrong: "argument must be 'yes' or 'no'" };
    const wrong = this.row.check?.(value, checkContext);
    if (wrong !== undefined) return { wrong };
    const isChanged = value !== this.#value || (this.row.differsIfGiven === true && !this.#isGiven);
    this.#isGiven = true;
    this.#value = value;
    return outcomeOf(isChanged, this.row);
  }

  get(): string {
    return this.#value ? 'yes' : 'no';
  }

  remember(): () => undefined {
    const value = this.#value;
    const isGiven = this.#isGiven;
    return () => {
      this.#isGiven = isGiven;
      this.#value = value;
    };
  }

  rewrite(lines: RewriteLines): void {
    const isChanged =
      this.#value !== (this.row.isDefaultImplied ? this.row.default : this.#default);
    const isNeeded = this.row.differsIfGiven ? this.#isGiven : isChanged;
    lines.put(this.name, `${this.name} ${this.get()}`, isNeeded);
  }
}

export class TextSlot implements Slot {
  readonly name: string;
  readonly row: TextRow;
  #value: string;

  constructor(name: string, row: TextRow) {
    this.name = name;
    this.row = row;
    this.#value = row.default;
  }

  get value(): string {
    return this.#value;
  }

  set(args: readonly string[], _origin: Origin, checkContext: CheckContext): SetOutcome {
    const whole = this.row.flags?.includes('multi') === true ? args.join(' ') : args[0];
    const given = this.row.isBinary === true ? whole : untilNul(whole);
    const wrong = this.row.check?.(given, checkContext);
    if (wrong !== undefined) return { wrong };
    const value = this.row.normalize?.(given) ?? given;
    const isChanged = value !== this.#value;
    this.#value = value;
    return outcomeOf(isChanged, this.row);
  }

  get(): string {
    return this.#value;
  }

  remember(): () => undefined {
    const value = this.#value;
    return () => {
      this.#value = value;
    };
  }

  rewrite(lines: RewriteLines): void {
    if (this.#value === '' && this.row.emptyIsUnset === true) {
      lines.drop(this.name);
      return;
    }
    const isForced = this.#value !== this.row.default;
    lines.put(this.name, `${this.name} ${quote(this.#value)}`, isForced);
  }
}

function refusal(choices: readonly string[]): SetOutcome {
  return { wrong: `argument(s) must be one of the following: ${choices.join(', ')}` };
}

export class EnumSlot implements Slot {
  readonly name: string;
  readonly row: EnumRow;
  #value: string;

  constructor(name: string, row: EnumRow) {
    this.name = name;
    this.row = row;
    this.#value = row.default;
  }

  get value(): string {
    return this.#value;
  }

  set(args: readonly string[]): SetOutcome {
    const word = args.length === 1 ? asciiLower(untilNul(args[0])) : '';
    if (!this.row.choices.includes(word)) return refusal(this.row.choices);
    const value = this.row.sameAs?.[word] ?? word;
    const isChanged = value !== this.#value;
    this.#value = value;
    return outcomeOf(isChanged, this.row);
  }

  get(): string {
    return this.#value;
  }

  remember(): () => undefined {
    const value = this.#value;
    return () => {
      this.#value = value;
    };
  }

  rewrite(lines: RewriteLines): void {
    lines.put(this.name, `${this.name} ${this.#value}`, this.#value !== this.row.default);
  }
}

const noFlags = 'default';

/** Flags are stored in the order of `row.choices`, so that equal sets format identically. */
export class FlagsSlot implements Slot {
  readonly name: string;
  readonly row: FlagsRow;
  #value: readonly string[] = [];

  constructor(name: string, row: FlagsRow) {
    this.name = name;
    this.row = row;
  }

  get value(): readonly string[] {
    return this.#value;
  }

  set(args: readonly string[], _origin: Origin, checkContext: CheckContext): SetOutcome {
    const { choices, check, none = noFlags } = this.row;
    const words = args.map((arg) => asciiLower(untilNul(arg)));
    const isKnown = words.every((word) => word === none || choices.includes(word));
    if (words.length === 0 || !isKnown) return refusal([none, ...choices]);
    const value = choices.filter((choice) => words.includes(choice));
    const wrong = check?.(value, checkContext);
    if (wrong !== undefined) return { wrong };
    const before = this.get();
    this.#value = value;
    return outcomeOf(this.get() !== before, this.row);
  }

  get(): string {
    return this.#value.length === 0 ? (this.row.none ?? noFlags) : this.#value.join(' ');
  }

  remember(): () => undefined {
    const value = this.#value;
    return () => {
      this.#value = value;
    };
  }

  rewrite(lines: RewriteLines): void {
    lines.put(this.name, `${this.name} ${this.get()}`, this.#value.length > 0);
  }
}
