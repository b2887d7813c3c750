/**
 * Reads binary-safe lines of any length from a pipe or file. The last line is returned even if it
 * has no newline. This reader is also used for dumb terminals, in which case it prints the prompt.
 */
import type { Readable } from 'node:stream';
import { fileText, markedEncoding } from '../../common/base/byte-text.ts';
import type { LineSource } from './line-source.ts';
import { print } from './output.ts';

const newline = 0x0a;

export class PipedLines implements LineSource {
  readonly #input: Readable;
  readonly #showsPrompt: boolean;
  readonly #lines: string[] = [];
  /** The pieces of the incomplete current line. */
  #pieces: Buffer[] = [];
  #ended = false;
  #isAtStart = true;
  /** UTF-16 is decoded as a whole, so until its end it counts as one incomplete line. */
  #isWide = false;
  /** The read in progress, shared by all callers that need more input. */
  #filling: Promise<void> | undefined;

  constructor(input: Readable, showsPrompt: boolean) {
    this.#input = input;
    this.#showsPrompt = showsPrompt;
  }

  async next(prompt: string): Promise<string | undefined> {
    if (this.#showsPrompt) print(prompt);
    while (this.#lines.length === 0 && !this.#ended) await this.#fill();
    return this.#lines.shift();
  }

  async begun(): Promise<void> {
    if (this.#lines.length === 0 && this.#pieces.length === 0 && !this.#ended) await this.#fill();
  }

  remember(): void {
    // Piped input has no history.
  }

  async #fill(): Promise<void> {
    this.#filling ??= this.#read();
    await this.#filling;
    this.#filling = undefined;
  }

  async #read(): Promise<void> {
    let chunk = this.#input.read() as Buffer | null;
    while (chunk === null && !this.#input.readableEnded && !this.#input.destroyed) {
      await new Promise<void>((resolve) => {
        const done = () => {
          for (const event of ['readable', 'end', 'close']) this.#input.off(event, done);
          resolve();
        };
        for (const event of ['readable', 'end', 'close']) this.#input.on(event, done);
      });
      chunk = this.#input.read() as Buffer | null;
    }
    if (chunk === null) this.#finish();
    else this.#split(chunk);
  }

  #split(chunk: Buffer): void {
    const encoding = this.#isAtStart ? markedEncoding(chunk.toString('latin1', 0, 3)) : undefined;
    this.#isAtStart = false;
    this.#isWide ||= encoding?.startsWith('utf-16') === true;
    if (this.#isWide) {
      this.#pieces.push(chunk);
      return;
    }
    let start = encoding === undefined ? 0 : 3;
    for (let end = chunk.indexOf(newline); end >= 0; end = chunk.indexOf(newline, start)) {
      this.#pieces.push(chunk.subarray(start, end));
      this.#lines.push(Buffer.concat(this.#pieces).toString('latin1'));
      this.#pieces = [];
      start = end + 1;
    }
    if (start < chunk.length) this.#pieces.push(chunk.subarray(start));
  }

  #finish(): void {
    this.#ended = true;
    const last = Buffer.concat(this.#pieces).toString('latin1');
    for (const line of this.#isWide ? fileText(last).split('\n') : [last]) {
      if (line !== '') this.#lines.push(line);
    }
  }
}
