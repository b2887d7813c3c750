/**
 * Reads commands from a JSON body. In the input and output strings, each character stands for one
 * byte.
 *
 * Calling `JSON.parse` on the whole body would round integers above 2^53. It would also build
 * nested values in memory before they could be refused. With this parser, a number keeps the digits
 * that the client sent.
 */
import { byteText } from '../../../common/base/byte-text.ts';
import { commandsMax } from './limits.ts';
import { RestError } from './rest-error.ts';

const literal = /-?(?:0|[1-9]\d*)(?:\.\d+)?(?:[eE][+-]?\d+)?|true|false/y;
const space = /[ \t\r\n]*/y;
/** An escaped backslash, a surrogate pair, or another escape above U+007F. */
const wideEscape = /\\\\|\\ud[89ab][\da-f]{2}\\ud[c-f][\da-f]{2}|\\u(?!00[0-7])[\da-f]{4}/gi;
const byteOrderMark = '\xef\xbb\xbf';

/** Parses one command, such as `["SET", "key", 1]`. */
export function parseCommand(body: string): string[] {
  const reader = new Reader(body, '["SET", "key", "value"]');
  return reader.whole(reader.command());
}

/** Parses a list of commands, such as `[["SET", "key", 1], ["GET", "key"]]`. */
export function parseCommands(body: string): string[][] {
  const reader = new Reader(body, '[["SET", "key", "value"], ["GET", "key"]]');
  const commands = reader.array((index) => {
    if (index < commandsMax) return reader.command();
    throw new RestError(413, `ERR A request may contain at most ${commandsMax} commands`);
  });
  if (commands.length === 0) throw new RestError(400, 'ERR The list of commands is empty');
  return reader.whole(commands);
}

class Reader {
  readonly #text: string;
  readonly #example: string;
  #at: number;

  constructor(text: string, example: string) {
    this.#text = text;
    this.#example = example;
    this.#at = text.startsWith(byteOrderMark) ? byteOrderMark.length : 0;
  }

  /** Returns `value` if the rest of the body is only whitespace. Otherwise throws an error. */
  whole<Value>(value: Value): Value {
    return this.#peek() === undefined ? value : this.#malformed();
  }

  command(): string[] {
    const words = this.array(() => this.#argument());
    if (words.length === 0) throw new RestError(400, 'ERR The command is empty');
    return words;
  }

  array<Item>(item: (index: number) => Item): Item[] {
    const items: Item[] = [];
    if (!this.#take('[')) this.#malformed();
    if (this.#take(']')) return items;
    do items.push(item(items.length));
    while (this.#take(','));
    return this.#take(']') ? items : this.#malformed();
  }

  #argument(): string {
    const first = this.#peek();
    if (first === '"') return this.#string();
    if (first === '[' || first === '{' || this.#text.startsWith('null', this.#at)) {
      const found = first === 'n' ? 'null' : 'an array or object';
      throw new RestError(400, `ERR An argument must be a string, number or boolean, not ${found}`);
    }
    literal.lastIndex = this.#at;
    const [word] = literal.exec(this.#text) ?? this.#malformed();
    this.#at += word.length;
    return word;
  }

  #string(): string {
    const text = this.#text;
    let end = this.#at + 1;
    while (end < text.length && text[end] !== '"') end += text[end] === '\\' ? 2 : 1;
    try {
      const quoted = text.slice(this.#at, end + 1).replace(wideEscape, escapeAsUtf8);
      const word: string = JSON.parse(quoted);
      this.#at = end + 1;
      return word;
    } catch {
      return this.#malformed();
    }
  }

  #take(mark: string): boolean {
    if (this.#peek() !== mark) return false;
    this.#at++;
    return true;
  }

  #peek(): string | undefined {
    space.lastIndex = this.#at;
    space.test(this.#text);
    this.#at = space.lastIndex;
    return this.#text[this.#at];
  }

  #malformed(): never {
    const expected = `Expected UTF-8 JSON such as ${this.#example}`;
    throw new RestError(400, `ERR Malformed request body at byte ${this.#at}. ${expected}`);
  }
}

function escapeAsUtf8(sequence: string): string {
  return sequence === '\\\\' ? sequence : byteText(JSON.parse(`"${sequence}"`));
}
