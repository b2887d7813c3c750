/**
 * The notation of the sweep's inputs, which turns a line and a size into requests.
 *
 *     A ; B          steps: B is sent after the reply to A
 *     A & B          A and B are sent together
 *     second A       the step goes to the second server (see `modes.ts`)
 *     each A         A is sent `size` times
 *     ( f# v )       these arguments are repeated `size` times
 *     [<#,>0]        the text between `<` and `>` is repeated within one argument
 *     # and %        in a repetition: 1 to `size` in order, and the same numbers shuffled
 *     $N, $H         the size, and half of it
 *     $R             the bulk string that ends the previous reply
 *     $P             the port of the replica, which the caller fills in
 *     ~ and \n       a space and a line feed
 *     :name          the key of a fixture. As a whole step, it only asks for the fixture
 *     +name          the key `copy`, which starts as a copy of the fixture
 *     A => text      A fails with an error that matches this regular expression
 *     A ?> text      A may fail in that way, because it exceeds a limit at a large size
 *
 * (1) Inputs share their family's fixtures, so they change at most a few elements of them. They
 *     write to `copy` and `out`, which are deleted after each input.
 */
import assert from 'node:assert/strict';
import type { Mode } from './modes.ts';

export interface Family {
  /** By default, a primary with a replica. */
  readonly mode?: Mode;
  /** The steps that build each fixture. */
  readonly fixtures: Readonly<Record<string, string>>;
  /** One input per line. */
  readonly inputs: string;
}

export interface Step {
  readonly template: string;
  readonly error: string | undefined;
  readonly isForSecond: boolean;
  readonly mustFail: boolean;
}

/**
 * A prime, so that multiplying by it permutes the numbers below any size that it does not divide.
 */
const stride = 611_953;
const repeatsPerChunk = 4096;
const cachedMax = 12;
const cache = new Map<string, Buffer>();

export function inputsOf({ inputs }: Family): string[] {
  return inputs.trim().split(/\s*\n\s*/);
}

/** Returns the names of the fixtures that an input uses. */
export function fixturesOf(input: string): string[] {
  return [...input.matchAll(/(?<=^| )[:+](?!inf)([a-z]+)(?= |$)/g)].map(([, name]) => name);
}

export function stepsOf(input: string): Step[] {
  const copied = /(?<= )\+(?!inf)([a-z]+)/g;
  const [match] = input.matchAll(copied);
  const steps = input.replace(copied, 'copy').split(' ; ');
  if (match !== undefined) steps.unshift(`COPY :${match[1]} copy`);
  return steps
    .filter((step) => !step.startsWith(':'))
    .map((step) => {
      const [template, error] = step.replace(/^second /, '').split(/ [=?]> /);
      return {
        template,
        error,
        isForSecond: step.startsWith('second '),
        mustFail: step.includes(' => '),
      };
    });
}

/** Returns the names that an input's commands could have in the command table. */
export function commandsOf(input: string): string[] {
  return input.split(/ [;&] /).flatMap((request) => {
    const [name, subcommand] = request
      .replace(/^(each|second) /, '')
      .toLowerCase()
      .split(' ');
    return [name, `${name}|${subcommand}`];
  });
}

/** Encodes the requests of a step. `previous` is the previous reply. */
export function encode(template: string, size: number, previous?: Buffer): Buffer[] {
  const sized = template.replaceAll('$N', `${size}`).replaceAll('$H', `${size >> 1}`);
  return sized.split(' & ').flatMap((request) => {
    const words = request.split(' ');
    if (words[0] !== 'each') return encodeWords(words, size, previous);
    return [repeatedArguments(`*${words.length - 1}\r\n`, words.slice(1), size)];
  });
}

function encodeWords(words: string[], size: number, previous?: Buffer): Buffer[] {
  const chunks: Buffer[] = [];
  let count = 0;
  for (let i = 0; i < words.length; i++) {
    if (words[i] === '(') {
      const group = words.slice(i + 1, words.indexOf(')', i));
      chunks.push(repeatedArguments('', group, size));
      count += size * group.length;
      i += group.length + 1;
    } else {
      chunks.push(words[i] === '$R' ? lastBulk(previous) : argument(words[i], size));
      count++;
    }
  }
  return [Buffer.from(`*${count}\r\n`), ...chunks];
}

function argument(word: string, size: number): Buffer {
  const text = word
    .replaceAll('~', ' ')
    .replaceAll('\\n', '\n')
    .replace(/<(.+?)>/g, (_, part) => repeated(numbered(part, size), size).toString());
  return Buffer.from(bulk(text));
}

function lastBulk(reply: Buffer = Buffer.alloc(0)): Buffer {
  const at = reply.indexOf('$');
  assert.ok(at >= 0, 'the previous reply has no bulk string');
  return reply.subarray(at);
}

function repeatedArguments(header: string, words: readonly string[], size: number): Buffer {
  const key = `${size} ${header}${words.join(' ')}`;
  const parts = words.map((word) => numbered(word.replaceAll('~', ' '), size));
  const bytes =
    cache.get(key) ??
    repeated((i) => parts.reduce((all, part) => all + bulk(part(i)), header), size);
  cache.delete(key);
  cache.set(key, bytes);
  if (cache.size > cachedMax) cache.delete([...cache.keys()][0]);
  return bytes;
}

function numbered(text: string, size: number): (i: number) => string {
  const at = text.search(/[#%]/);
  if (at < 0) return () => text;
  const before = text.slice(0, at);
  const after = numbered(text.slice(at + 1), size);
  if (text[at] === '#') return (i) => before + i + after(i);
  return (i) => before + ((((i * stride) % size) | 0) + 1) + after(i);
}

function repeated(textOf: (i: number) => string, size: number): Buffer {
  const chunks: Buffer[] = [];
  for (let i = 1; i <= size;) {
    let text = '';
    for (const last = Math.min(size, i + repeatsPerChunk); i <= last; i++) text += textOf(i);
    chunks.push(Buffer.from(text, 'latin1'));
  }
  return Buffer.concat(chunks);
}

function bulk(text: string): string {
  return `$${text.length}\r\n${text}\r\n`;
}
