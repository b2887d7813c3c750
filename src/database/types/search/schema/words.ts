/** Reads the arguments of FT.CREATE and FT.ALTER in order, with Redis's error texts. */
import { asciiUpper } from '../../../../common/base/ascii.ts';
import { latin1Bytes } from '../../../../common/base/bytes.ts';
import { parseDouble } from '../../../../common/base/number.ts';
import { refuse } from '../errors.ts';

export const wordErrors = {
  missing: 'Expected an argument, but none provided',
  malformed: 'Could not convert argument to expected type',
  outOfRange: 'Value is outside acceptable bounds',
  unknown: 'Unknown argument',
} as const;

export function badArgument(what: string, reason: keyof typeof wordErrors): never {
  return refuse('PARSE_ARGS', `Bad arguments for ${what}: ${wordErrors[reason]}`);
}

export function doubleOf(text: string): number | undefined {
  return parseDouble(latin1Bytes(text), 0, text.length);
}

export class Words {
  readonly #words: readonly string[];
  #at = 0;

  constructor(words: readonly string[]) {
    this.#words = words;
  }

  get isAtEnd(): boolean {
    return this.#at >= this.#words.length;
  }

  /** Consumes the next argument if it equals `keyword`, ignoring case. */
  take(keyword: string): boolean {
    const word = this.#words[this.#at];
    if (word?.length !== keyword.length || asciiUpper(word) !== keyword) return false;
    this.#at++;
    return true;
  }

  next(): string | undefined {
    return this.#words[this.#at++];
  }

  text(what: string): string {
    return this.next() ?? badArgument(what, 'missing');
  }

  integer(what: string, min = 0, max: number = Number.MAX_SAFE_INTEGER): number {
    const value = doubleOf(this.text(what));
    if (value === undefined || !Number.isInteger(value)) return badArgument(what, 'malformed');
    return value < min || value > max ? badArgument(what, 'outOfRange') : value;
  }

  choice<Choice extends string>(what: string, choices: readonly Choice[]): Choice {
    if (this.isAtEnd) badArgument(what, 'missing');
    return choices.find((choice) => this.take(choice)) ?? badArgument(what, 'unknown');
  }

  /** Reads a count and that many arguments. */
  list(what: string): string[] {
    const count = this.integer(what);
    if (this.#at + count > this.#words.length) badArgument(what, 'missing');
    this.#at += count;
    return this.#words.slice(this.#at - count, this.#at);
  }
}
