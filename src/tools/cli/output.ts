/**
 * Writes byte strings (latin1 strings with one character per byte) to standard output and standard
 * error. Writes are synchronous, so the program can exit at any point without losing output, and
 * the two streams stay in order on a terminal.
 */
import { writeSync } from 'node:fs';

/** Thrown to exit the program from anywhere. Only `main.ts` catches it. */
export class Exit {
  readonly code: number;
  constructor(code: number) {
    this.code = code;
  }
}

/** Prints an error and returns an `Exit` with code 1, for the caller to throw. */
export function failure(errorText: string): Exit {
  printError(errorText);
  return new Exit(1);
}

/** A closed pipe (`starling-cli … | head`) ends the program silently, as SIGPIPE would. */
const brokenPipeCode = 141;
const retryMs = 1;
const idle = new Int32Array(new SharedArrayBuffer(4));

/** Writes a byte string to standard output. */
export function print(text: string): void {
  writeAll(1, Buffer.from(text, 'latin1'));
}

/** Writes a byte string and a newline to standard error. */
export function printError(text: string): void {
  writeAll(2, Buffer.from(`${text}\n`, 'latin1'));
}

function writeAll(descriptor: number, bytes: Buffer): void {
  let at = 0;
  while (at < bytes.length) {
    try {
      at += writeSync(descriptor, bytes, at);
    } catch (error) {
      const code = (error as NodeJS.ErrnoException).code;
      if (code === 'EPIPE') throw new Exit(brokenPipeCode);
      if (code !== 'EAGAIN') throw error;
      // Another process made the shared descriptor non-blocking, and the reader is slow.
      Atomics.wait(idle, 0, 0, retryMs);
    }
  }
}
