/**
 * The slot (the object that holds a directive's run-time value) for `dir`. Setting `dir` changes
 * the process's working directory immediately, so that relative paths in later configuration lines
 * resolve against the new directory. The slot stores the resulting absolute path.
 */
import { untilNul } from '../c-text.ts';
import type { SpecialRow } from '../directive.ts';
import { quote } from '../split-args.ts';
import type { RewriteLines, SetOutcome, Slot } from './slot.ts';

/** Changes directory. Returns the absolute path, or the operating system's error message. */
export type ChangeDirectory = (
  path: string,
) => { readonly path: string } | { readonly failure: string };

export class DirectorySlot implements Slot {
  readonly name = 'dir';
  readonly row: SpecialRow;
  readonly #change: ChangeDirectory;
  #path: string;

  constructor(row: SpecialRow, path: string, change: ChangeDirectory) {
    this.row = row;
    this.#path = path;
    this.#change = change;
  }

  get value(): string {
    return this.#path;
  }

  set(args: readonly string[]): SetOutcome {
    if (args.length !== 1) return { wrong: 'wrong number of arguments' };
    const wrong = this.#move(untilNul(args[0]));
    return wrong === undefined ? 'changed' : { wrong };
  }

  get(): string {
    return this.#path;
  }

  remember(): () => string | undefined {
    const path = this.#path;
    return () => (path === this.#path ? undefined : this.#move(path));
  }

  rewrite(lines: RewriteLines): void {
    lines.put('dir', `dir ${quote(this.#path)}`, true);
  }

  #move(path: string): string | undefined {
    const moved = this.#change(path);
    if ('failure' in moved) return moved.failure;
    this.#path = moved.path;
    return undefined;
  }
}
