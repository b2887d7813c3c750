/**
 * A source file for the style checker: its text, and variants with parts replaced by spaces, so
 * that a word in a string or comment is never mistaken for code. Offsets and line numbers are the
 * same in all variants.
 *
 *   text       the original
 *   code       without comments and the contents of strings, templates and regular expressions
 *   strings    without comments      (used for imports)
 *   comments   only comments         (used for the `@hot` mark)
 *
 * This is a scanner, not a parser, because TypeScript's own scanner or syntax trees would make the
 * whole check two to four times slower. The preceding characters decide whether `/` is a division
 * or starts a regular expression. Text between tags in a `.tsx` file counts as code and must not
 * contain quotes.
 */

export interface Source {
  readonly path: string;
  readonly text: string;
  readonly code: string;
  readonly strings: string;
  readonly comments: string;
}

type Kind = 'code' | 'string' | 'comment';

interface Span {
  readonly kind: Kind;
  readonly start: number;
  readonly end: number;
}

export function readSource(path: string, text: string): Source {
  const spans = new Scanner(text, path.endsWith('.tsx')).scan();
  return {
    path,
    text,
    code: keep(text, spans, ['code']),
    strings: keep(text, spans, ['code', 'string']),
    comments: keep(text, spans, ['comment']),
  };
}

export function isCode(path: string): boolean {
  return /\.tsx?$/.test(path);
}

/** Returns true for tests and test-only code: shared suites and test helpers. */
export function isTest(path: string): boolean {
  return /(?:\.test|\.conformance|\/testing)\.ts$/.test(path);
}

/** Returns the 1-based line number of an offset. */
export function lineAt(text: string, offset: number): number {
  let line = 1;
  for (let at = text.indexOf('\n'); at !== -1 && at < offset; at = text.indexOf('\n', at + 1)) {
    line++;
  }
  return line;
}

function keep(text: string, spans: readonly Span[], kinds: readonly Kind[]): string {
  return spans
    .map((span) => {
      const piece = text.slice(span.start, span.end);
      return kinds.includes(span.kind) ? piece : blank(piece);
    })
    .join('');
}

function blank(text: string): string {
  return text.replace(/[^\n]+/g, (line) => ' '.repeat(line.length));
}

const beforeRegularExpression =
  /(?:^|[(,=:[!&|?{};*%<>~^]|(?<![+-])[+-])\s*$|\b(?:return|typeof|case|in|of)\s+$/;

class Scanner {
  readonly #text: string;
  readonly #hasTags: boolean;
  readonly #spans: Span[] = [];
  /** The brace depth at each open `${`. */
  readonly #templates: number[] = [];
  #at = 0;
  #codeStart = 0;
  #braces = 0;

  constructor(text: string, hasTags: boolean) {
    this.#text = text;
    this.#hasTags = hasTags;
  }

  scan(): Span[] {
    while (this.#at < this.#text.length) this.#step();
    this.#endCode(this.#text.length);
    return this.#spans;
  }

  #step(): void {
    const character = this.#text[this.#at];
    if (character === '/') this.#slash();
    else if (character === "'" || character === '"') this.#quoted(character);
    else if (character === '`') this.#template(this.#at + 1);
    else if (character === '}' && this.#closesTemplateHole()) this.#template(this.#at + 1);
    else {
      if (character === '{') this.#braces++;
      if (character === '}') this.#braces--;
      this.#at++;
    }
  }

  #slash(): void {
    const next = this.#text[this.#at + 1];
    const isTag = this.#hasTags && (this.#text[this.#at - 1] === '<' || next === '>');
    if (isTag) this.#at++;
    else if (next === '/') this.#comment(this.#text.indexOf('\n', this.#at));
    else if (next === '*') this.#comment(this.#text.indexOf('*/', this.#at + 2) + 2);
    else if (this.#opensRegularExpression()) this.#regularExpression();
    else this.#at++;
  }

  #opensRegularExpression(): boolean {
    const before = this.#text.slice(Math.max(0, this.#at - 40), this.#at);
    return beforeRegularExpression.test(before);
  }

  #comment(end: number): void {
    const stop = end < this.#at ? this.#text.length : end;
    this.#span('comment', this.#at, stop);
  }

  #quoted(quote: string): void {
    let end = this.#at + 1;
    while (end < this.#text.length && this.#text[end] !== quote && this.#text[end] !== '\n') {
      end += this.#text[end] === '\\' ? 2 : 1;
    }
    this.#span('string', this.#at + 1, end);
    this.#at = Math.min(end + 1, this.#text.length);
  }

  #regularExpression(): void {
    let end = this.#at + 1;
    let inClass = false;
    while (end < this.#text.length && this.#text[end] !== '\n') {
      const character = this.#text[end];
      if (character === '/' && !inClass) break;
      if (character === '[') inClass = true;
      if (character === ']') inClass = false;
      end += character === '\\' ? 2 : 1;
    }
    this.#span('string', this.#at + 1, end);
    this.#at = Math.min(end + 1, this.#text.length);
  }

  /** Scans the literal part of a template, up to its end or the next `${`. */
  #template(start: number): void {
    let end = start;
    while (end < this.#text.length && this.#text[end] !== '`') {
      if (this.#text[end] === '$' && this.#text[end + 1] === '{') break;
      end += this.#text[end] === '\\' ? 2 : 1;
    }
    this.#span('string', start, Math.min(end, this.#text.length));
    if (this.#text[end] === '$') {
      this.#templates.push(this.#braces);
      this.#at = end + 2;
    } else this.#at = Math.min(end + 1, this.#text.length);
  }

  #closesTemplateHole(): boolean {
    if (this.#templates.at(-1) !== this.#braces) return false;
    this.#templates.pop();
    return true;
  }

  #span(kind: Kind, start: number, end: number): void {
    this.#endCode(start);
    this.#spans.push({ kind, start, end });
    this.#codeStart = end;
    this.#at = end;
  }

  #endCode(end: number): void {
    if (end > this.#codeStart) this.#spans.push({ kind: 'code', start: this.#codeStart, end });
  }
}
