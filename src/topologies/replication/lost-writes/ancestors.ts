/**
 * The replication IDs that a data set descends from. Each ID is stored with the offset up to which
 * the data includes that replication stream. `History` keeps only one former ID. This class keeps
 * more, so that a server that returns after several failovers can still determine which of its
 * writes no other server has.
 *
 * (1) Only the `streamsMax` most recently added IDs are kept.
 */
import { idLength } from '../history.ts';
import type { StreamPosition } from './lost-writes.ts';

const streamsMax = 16;
const linePattern = /^([0-9a-f]{40}) (\d{1,16})$/;

export class Ancestors {
  readonly #offsets = new Map<string, number>();

  /** Records that the data includes the stream with replication ID `id` up to `offset`. */
  add(id: string, offset: number): void {
    const known = this.#offsets.get(id) ?? 0;
    this.#offsets.delete(id);
    this.#offsets.set(id, Math.max(known, offset));
    const [first] = this.#offsets.keys();
    if (this.#offsets.size > streamsMax) this.#offsets.delete(first);
  }

  /** Returns true if the data includes the write at this position. */
  has({ id, offset }: StreamPosition): boolean {
    return offset <= (this.#offsets.get(id) ?? -1);
  }

  clear(): void {
    this.#offsets.clear();
  }

  get entries(): (readonly [id: string, offset: number])[] {
    return [...this.#offsets];
  }

  get lines(): string[] {
    return [...this.#offsets].map(([id, offset]) => `${id} ${offset}`);
  }

  /** Adds an entry in the format of `lines`. Invalid lines are ignored. */
  read(line: string): void {
    const found = linePattern.exec(line);
    if (found !== null) this.add(found[1], Number(found[2]));
  }

  /** The IDs and offsets as INFO reports them. `readAncestors` parses this format. */
  get text(): string {
    return [...this.#offsets].map(([id, offset]) => `${id}:${offset}`).join(',');
  }
}

export function readAncestors(text: string): (readonly [id: string, offset: number])[] {
  return text
    .split(',', streamsMax)
    .map((word) => [word.slice(0, idLength), Number(word.slice(idLength + 1))] as const)
    .filter(([id, offset]) => id.length === idLength && Number.isSafeInteger(offset));
}
