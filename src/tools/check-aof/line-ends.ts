/**
 * Restores the CRLF line endings of an AOF after git, an editor or a text-mode transfer converted
 * them to LF. The lengths in the file determine where each line ends, so nothing is guessed.
 *
 * (1) The original file is replaced only if all of it could be restored. If a value contained CRLF,
 *     the conversion to LF made the value shorter than its declared length. Such a file cannot be
 *     restored and is left unchanged.
 */
import { chmodSync, closeSync, renameSync, statSync, unlinkSync, writeSync } from 'node:fs';
import { Input } from '../file-input.ts';
import { openOutput, syncOutput } from '../file-output.ts';

const pieceBytes = 64 * 1024;
const headerBytesMax = 32;
const annotationBytesMax = 127;
const hash = 35;

/** Restores the line endings from `position` to the end. Returns true on success. */
export function restoreLineEnds(path: string, position: number): boolean {
  const beside = `${path}.restored`;
  const input = new Input(path, 'r');
  const output = openOutput(pathBytes(beside), 0o600);
  let isRestored = false;
  try {
    const writer = new Restoration(input, output);
    isRestored = writer.copy(position) && writer.commands();
    chmodSync(pathBytes(beside), statSync(pathBytes(path)).mode & 0o7777);
    syncOutput(output);
  } finally {
    input.close();
    closeSync(output);
    if (!isRestored) unlinkSync(pathBytes(beside));
  }
  if (isRestored) renameSync(pathBytes(beside), pathBytes(path));
  return isRestored;
}

function pathBytes(path: string): Buffer {
  return Buffer.from(path, 'latin1');
}

class Restoration {
  readonly #input: Input;
  readonly #output: number;
  #waiting = '';

  constructor(input: Input, output: number) {
    this.#input = input;
    this.#output = output;
  }

  /** Copies `count` bytes unchanged. Returns false if the file ends first. */
  copy(count: number): boolean {
    for (let left = count; left > 0;) {
      const wanted = Math.min(left, pieceBytes);
      const piece = this.#input.take(wanted, wanted);
      if (piece.count < wanted) return false;
      this.#write(piece.text);
      left -= wanted;
    }
    return true;
  }

  /** Converts all remaining commands. Returns false if the input is malformed. */
  commands(): boolean {
    for (let first = this.#input.peek(); first >= 0; first = this.#input.peek()) {
      if (first === hash) {
        if (!this.#line(this.#input.line(annotationBytesMax) ?? '')) return false;
        continue;
      }
      let left = this.#header('*');
      if (left < 1) return false;
      for (; left > 0; left--) {
        const length = this.#header('$');
        if (length < 0 || !this.copy(length) || this.#input.line(1) !== '\n') return false;
        this.#write('\r\n');
      }
    }
    this.#flush();
    return true;
  }

  /** Converts a `*` or `$` header and returns its number, or -1 for any other line. */
  #header(sign: '*' | '$'): number {
    const line = this.#input.line(headerBytesMax) ?? '';
    if (line[0] !== sign || !/^.\d{1,15}\n$/.test(line)) return -1;
    this.#line(line);
    return Number(line.slice(1));
  }

  #line(line: string): boolean {
    if (!line.endsWith('\n')) return false;
    this.#write(`${line.slice(0, -1)}\r\n`);
    return true;
  }

  #write(text: string): void {
    this.#waiting += text;
    if (this.#waiting.length >= pieceBytes) this.#flush();
  }

  #flush(): void {
    const bytes = Buffer.from(this.#waiting, 'latin1');
    this.#waiting = '';
    for (let at = 0; at < bytes.length;) at += writeSync(this.#output, bytes, at);
  }
}
