/**
 * Writes a command that adds several elements to a key: up to 64, or fewer if they are large. The
 * server that runs it has the whole command in memory, and so may the one that sends it.
 *
 * A request begins with its number of arguments, so the elements are collected in a buffer. The
 * element that overflows the buffer is the last one, and is not copied.
 */
import type { Element } from '../../../storage/structures/element.ts';
import { RequestOutput } from './request-output.ts';

export const elementsPerCommand = 64;

export interface BatchedCommand {
  readonly name: string;
  readonly wordsPerElement: number;
  /** Called once for each command, possibly while an element is being written. */
  readonly key: () => Element;
  /** Writes the arguments of the next element. */
  readonly next: (output: RequestOutput) => void;
}

export class ElementBatch {
  readonly #output: RequestOutput;
  readonly #elements = new RequestOutput({
    write: (bytes, start, end) => this.#pass(bytes, start, end),
  });
  /** Undefined once the command's name and key have been written. */
  #open: BatchedCommand | undefined;
  #count = 0;

  constructor(output: RequestOutput) {
    this.#output = output;
  }

  /** Writes one command with some of the `left` remaining elements. Returns their number. */
  write(command: BatchedCommand, left: number): number {
    const countMax = Math.min(left, elementsPerCommand);
    this.#open = command;
    this.#count = 0;
    while (this.#count < countMax && this.#open !== undefined) {
      this.#count++;
      command.next(this.#elements);
    }
    this.#elements.flush();
    return this.#count;
  }

  #pass(bytes: Uint8Array, start: number, end: number): void {
    const command = this.#open;
    if (command !== undefined) {
      this.#open = undefined;
      this.#output.head(2 + this.#count * command.wordsPerElement);
      this.#output.text(command.name);
      this.#output.element(command.key());
    }
    this.#output.encoded(bytes, start, end);
  }
}
