/** The parser for regular-expression.ts. Its error messages match those of the TRE library. */
import { asciiLower } from '../../../common/base/ascii.ts';
import { latin1 } from '../../../common/base/bytes.ts';

export type Assertion = 'begin' | 'end' | 'wordBegin' | 'wordEnd' | 'border' | 'noBorder';

export type Branch =
  | { readonly is: 'nothing' }
  /** Matches one byte. `set` is indexed by byte value and holds 1 for each byte that matches. */
  | { readonly is: 'bytes'; readonly set: Uint8Array }
  | { readonly is: 'assertion'; readonly assertion: Assertion }
  | { readonly is: 'row' | 'either'; readonly parts: readonly Branch[] }
  | {
      readonly is: 'repeated';
      readonly part: Branch;
      readonly least: number;
      readonly most: number;
    };

/** The maximum nesting of groups. */
const depthMax = 500;
const repetitionsMax = 255;
const nothing: Branch = { is: 'nothing' };

const assertions: Readonly<Record<string, Assertion>> = {
  b: 'border',
  B: 'noBorder',
  '<': 'wordBegin',
  '>': 'wordEnd',
};
const controls: Readonly<Record<string, string>> = {
  t: '\t',
  n: '\n',
  r: '\r',
  f: '\f',
  a: '\x07',
  e: '\x1b',
};
/**
 * Maps the letter of an escape such as \w to a character class and any extra byte that the escape
 * matches. The upper-case escape, such as \W, matches all other bytes.
 */
const shortClasses: Readonly<Record<string, readonly [string, string]>> = {
  w: ['alnum', '_'],
  s: ['space', ''],
  d: ['digit', ''],
};
const classes: Readonly<Record<string, RegExp>> = {
  alnum: /[0-9A-Za-z]/,
  alpha: /[A-Za-z]/,
  blank: /[ \t]/,
  cntrl: /\p{Cc}/u,
  digit: /[0-9]/,
  graph: /[!-~]/,
  lower: /[a-z]/,
  print: /[ -~]/,
  punct: /[!-/:-@[-`{-~]/,
  space: /[ \t-\r]/,
  upper: /[A-Z]/,
  xdigit: /[0-9A-Fa-f]/,
};

export function mistake(what: string): SyntaxError {
  return new SyntaxError(`invalid regular expression: ${what}`);
}

export function parseExpression(bytes: Uint8Array, ignoresCase: boolean): Branch {
  return new Parser(latin1(bytes, 0, bytes.length), ignoresCase).whole();
}

class Parser {
  readonly #text: string;
  #at = 0;
  #depth = 0;
  #ignoresCase: boolean;
  /** True while the parser is between \Q and \E, where characters have no special meaning. */
  #isLiteral = false;
  /** The highest back reference, or -1 if there is none. */
  #reference = -1;
  #groups = 0;

  constructor(text: string, ignoresCase: boolean) {
    this.#text = text;
    this.#ignoresCase = ignoresCase;
  }

  whole(): Branch {
    const branch = this.#either();
    if (this.#reference > this.#groups) throw mistake('Invalid back reference');
    if (this.#reference >= 0)
      throw new SyntaxError('regular expression backreferences are not supported');
    return branch;
  }

  get #next(): string {
    return this.#text.charAt(this.#at);
  }

  /** Consumes `text` if it comes next. */
  #takes(text: string): boolean {
    const isNext = this.#text.startsWith(text, this.#at);
    if (isNext) this.#at += text.length;
    return isNext;
  }

  #either(): Branch {
    const parts = [this.#row()];
    while (!this.#isLiteral && this.#takes('|')) parts.push(this.#row());
    return parts.length === 1 ? parts[0] : { is: 'either', parts };
  }

  #row(): Branch {
    const parts: Branch[] = [];
    do {
      parts.push(this.#piece());
    } while (this.#at < this.#text.length && !this.#isRowOver);
    return parts.length === 1 ? parts[0] : { is: 'row', parts };
  }

  get #isRowOver(): boolean {
    return !this.#isLiteral && (this.#next === '|' || (this.#next === ')' && this.#depth > 0));
  }

  #piece(): Branch {
    let part = this.#atom();
    while (!this.#isLiteral && /^[*+?{]$/.test(this.#next)) part = this.#repeated(part);
    return part;
  }

  #repeated(part: Branch): Branch {
    const sign = this.#next;
    this.#at++;
    const [least, most] =
      sign === '{'
        ? this.#bounds()
        : [sign === '+' ? 1 : 0, sign === '?' ? 1 : Number.POSITIVE_INFINITY];
    if (this.#next === '*' || this.#next === '+')
      throw mistake('Invalid use of repetition operators');
    // Skip the `?` of a lazy quantifier. Laziness makes no difference, because the matcher reports
    // only whether there is a match.
    this.#takes('?');
    return most === 0 ? nothing : { is: 'repeated', part, least, most };
  }

  /** Parses what follows `{`: `3}`, `3,}`, `,3}` or `1,3}`. */
  #bounds(): [number, number] {
    const [all, least, comma, most] = /^(\d*)(,?)(\d*)/.exec(
      this.#text.slice(this.#at),
    ) as string[];
    const low = Number(least || 0);
    const high = comma === '' ? low : most === '' ? Number.POSITIVE_INFINITY : Number(most);
    if (low > high) throw mistake('Invalid contents of {}');
    if (low > repetitionsMax || (most !== '' && high > repetitionsMax)) {
      throw mistake(`Maximum repetition in {} larger than ${repetitionsMax}`);
    }
    this.#at += all.length;
    if (this.#at === this.#text.length) throw mistake("Missing '}'");
    if (all === '' || !this.#takes('}')) throw mistake('Invalid contents of {}');
    return [low, high];
  }

  #atom(): Branch {
    if (this.#isLiteral) return this.#literal();
    const sign = this.#next;
    if (sign === '' || /^[*|{+?]$/.test(sign)) return nothing;
    if (sign === ')' && this.#depth > 0) return nothing;
    this.#at++;
    switch (sign) {
      case '(':
        return this.#group();
      case '[':
        return this.#bracket();
      case '\\':
        return this.#escaped();
      case '.':
        return { is: 'bytes', set: new Uint8Array(256).fill(1) };
      case '^':
        return { is: 'assertion', assertion: 'begin' };
      case '$':
        return { is: 'assertion', assertion: 'end' };
      default:
        return this.#character(sign.charCodeAt(0));
    }
  }

  #literal(): Branch {
    if (this.#takes('\\E')) {
      this.#isLiteral = false;
      return nothing;
    }
    const sign = this.#next;
    this.#at++;
    return sign === '' ? nothing : this.#character(sign.charCodeAt(0));
  }

  /**
   * Returns a branch that matches the byte `code`. If `code` is above 255, the branch never
   * matches.
   */
  #character(code: number): Branch {
    const set = new Uint8Array(256);
    this.#put(set, code);
    return { is: 'bytes', set };
  }

  /** Adds a byte to the set. If case is ignored, a letter is added in upper and lower case. */
  #put(set: Uint8Array, byte: number): void {
    const isLetter = (byte | 0x20) >= 0x61 && (byte | 0x20) <= 0x7a;
    set[byte] = 1;
    if (this.#ignoresCase && isLetter) set[byte ^ 0x20] = 1;
  }

  /** Parses what follows `(`. Options such as `(?i)` apply until the enclosing group ends. */
  #group(): Branch {
    const had = this.#ignoresCase;
    const hasOptions = this.#takes('?');
    const isOpen = hasOptions && this.#options();
    if (!hasOptions) this.#groups++;
    if (!isOpen) {
      if (++this.#depth > depthMax) throw mistake('Out of memory');
    }
    const branch = this.#either();
    if (!isOpen) {
      if (!this.#takes(')')) throw mistake("Missing ')'");
      this.#depth--;
    }
    this.#ignoresCase = had;
    return branch;
  }

  /** Parses the options after `(?`. Returns false if they open their own group, as in `(?i:`. */
  #options(): boolean {
    let isOn = true;
    for (;;) {
      const sign = this.#next;
      this.#at++;
      if (sign === 'i') this.#ignoresCase = isOn;
      else if (sign === '-') isOn = false;
      else if (sign === ':') return false;
      else if (sign === ')') return true;
      else if (sign === '#') {
        const end = this.#text.indexOf(')', this.#at);
        if (end < 0) throw mistake('Invalid regexp');
        this.#at = end + 1;
        return true;
      } else if (sign === '' || !/^[nrU]$/.test(sign)) throw mistake('Invalid regexp');
    }
  }

  #escaped(): Branch {
    const sign = this.#next;
    if (sign === '') throw mistake('Trailing backslash');
    this.#at++;
    const short = shortClasses[asciiLower(sign)];
    if (short !== undefined) return shortClass(short, sign !== asciiLower(sign));
    if (sign in assertions) return { is: 'assertion', assertion: assertions[sign] };
    if (sign === 'Q') {
      this.#isLiteral = true;
      return this.#literal();
    }
    if (/\d/.test(sign)) {
      this.#reference = Math.max(this.#reference, Number(sign));
      return nothing;
    }
    if (sign === 'x') return this.#character(this.#hexadecimal());
    return this.#character((controls[sign] ?? sign).charCodeAt(0));
  }

  /** Parses what follows `\x`: up to two digits, or up to eight in braces. */
  #hexadecimal(): number {
    const isBraced = this.#takes('{');
    const pattern = isBraced ? /^[0-9a-f]{0,8}/i : /^[0-9a-f]{0,2}/i;
    const [digits] = pattern.exec(this.#text.slice(this.#at)) as string[];
    this.#at += digits.length;
    if (isBraced && !this.#takes('}')) throw mistake("Missing '}'");
    return Number.parseInt(digits || '0', 16);
  }

  // Brackets.

  #bracket(): Branch {
    const set = new Uint8Array(256);
    const isNegative = this.#takes('^');
    const begin = this.#at;
    while (this.#next !== ']' || this.#at === begin) {
      if (this.#at >= this.#text.length) throw mistake("Missing ']'");
      this.#item(set, begin);
    }
    this.#at++;
    return { is: 'bytes', set: isNegative ? set.map((isIn) => 1 - isIn) : set };
  }

  #item(set: Uint8Array, begin: number): void {
    const [sign, second, third] = this.#text.slice(this.#at, this.#at + 3);
    if (third !== undefined && second === '-' && third !== ']') {
      const last = third.charCodeAt(0);
      if (sign.charCodeAt(0) > last) throw mistake('Invalid character range');
      for (let byte = sign.charCodeAt(0); byte <= last; byte++) this.#put(set, byte);
      this.#at += 3;
    } else if (sign === '[' && (second === '.' || second === '=')) {
      throw mistake('Unknown collating element');
    } else if (sign === '[' && second === ':') {
      const end = this.#text.indexOf(':', this.#at + 2);
      const name = end < 0 ? '' : this.#text.slice(this.#at + 2, end);
      if (!Object.hasOwn(classes, name)) throw mistake('Unknown character class name');
      for (const byte of bytesOf(name)) this.#put(set, byte);
      this.#at = end + 2;
    } else {
      const isRest = second === undefined || second === ']' || this.#at === begin;
      if (sign === '-' && !isRest) throw mistake('Invalid character range');
      this.#put(set, sign.charCodeAt(0));
      this.#at++;
    }
  }
}

function bytesOf(name: string): number[] {
  const bytes: number[] = [];
  for (let i = 0; i < 128; i++) if (classes[name].test(String.fromCharCode(i))) bytes.push(i);
  return bytes;
}

function shortClass([name, more]: readonly [string, string], isNegative: boolean): Branch {
  const set = new Uint8Array(256).fill(isNegative ? 1 : 0);
  for (const byte of [...bytesOf(name), ...latin1Codes(more)]) set[byte] = isNegative ? 0 : 1;
  return { is: 'bytes', set };
}

function latin1Codes(text: string): number[] {
  return [...text].map((sign) => sign.charCodeAt(0));
}
