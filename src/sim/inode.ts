/**
 * The contents of a simulated file, and what survives a power failure.
 *
 *     durable bytes, then the changes since the last sync, in order
 *
 * (1) A crash keeps the durable bytes and a prefix of the changes, the last of which may be torn.
 *     What else survives depends on the disk; see `CrashResidue`.
 * (2) A sync covers the changes made before it began.
 * (3) While changes only append, the durable bytes are a prefix of the current ones and are not
 *     stored twice.
 */
import type { Prng } from '../base/prng.ts';

type Change =
  | { readonly is: 'write'; readonly at: number; readonly bytes: Uint8Array }
  | { readonly is: 'truncate'; readonly size: number };

/**
 * What a power failure leaves after the surviving prefix of changes: `nothing`, `zeros` if the file
 * grew but its data was not written, or `later` changes that reached the disk out of order.
 */
export type CrashResidue = 'nothing' | 'zeros' | 'later';

export class Inode {
  modifiedMs: number;
  #bytes = new Uint8Array(64);
  #size = 0;
  #changes: Change[] = [];
  #changesForgotten = 0;
  #durableSize = 0;
  /** Set when the durable bytes are no longer a prefix of the current ones. */
  #durable: Uint8Array | undefined;

  constructor(nowMs: number) {
    this.modifiedMs = nowMs;
  }

  get size(): number {
    return this.#size;
  }

  read(position: number, into: Uint8Array, start: number, end: number): number {
    const count = Math.max(0, Math.min(end - start, this.#size - position));
    into.set(this.#bytes.subarray(position, position + count), start);
    return count;
  }

  content(): Uint8Array {
    return this.#bytes.slice(0, this.#size);
  }

  /** Returns the contents as of the last completed sync. */
  durableContent(): Uint8Array {
    return this.#durable ?? this.#bytes.slice(0, this.#durableSize);
  }

  write(at: number, source: Uint8Array, start: number, end: number): void {
    const bytes = source.slice(start, end);
    if (at < this.#durableSize) this.#keepDurable();
    this.#changes.push({ is: 'write', at, bytes });
    this.#put(at, bytes);
  }

  truncate(size: number): void {
    if (size < this.#durableSize) this.#keepDurable();
    this.#changes.push({ is: 'truncate', size });
    this.#resize(size);
  }

  /** The number of changes so far, for use as the mark in `synced`. */
  get changesMade(): number {
    return this.#changesForgotten + this.#changes.length;
  }

  /** Makes the changes up to `mark` durable. */
  synced(mark: number): void {
    const count = mark - this.#changesForgotten;
    if (count <= 0) return;
    const rest = this.#changes.slice(count);
    if (rest.length === 0) {
      this.#durable = undefined;
      this.#durableSize = this.#size;
    } else {
      const [bytes, size] = [this.#bytes, this.#size];
      this.#replay(this.#changes.slice(0, count));
      this.#durable = this.content();
      this.#durableSize = this.#size;
      this.#bytes = bytes;
      this.#size = size;
    }
    this.#changes = rest;
    this.#changesForgotten = mark;
  }

  crash(random: Prng, remains: CrashResidue): void {
    const count = random.below(this.#changes.length + 1);
    const rest = this.#changes.slice(count);
    const kept = this.#changes.slice(0, count);
    const last = kept.at(-1);
    if (last?.is === 'write' && random.chance(0.5)) {
      const torn = last.bytes.slice(0, random.below(last.bytes.length + 1));
      kept[kept.length - 1] = { ...last, bytes: torn };
    }
    if (remains === 'zeros') kept.push(...zerosOf(rest, random));
    else if (remains === 'later') kept.push(...rest.filter(() => random.chance(0.5)));
    this.#replay(kept);
    this.#changesForgotten += this.#changes.length;
    this.#changes = [];
    this.#durable = undefined;
    this.#durableSize = this.#size;
  }

  /** Rebuilds the current contents from the durable bytes and these changes. */
  #replay(changes: readonly Change[]): void {
    const durable = this.#durable ?? this.#bytes.slice(0, this.#durableSize);
    this.#bytes = durable.slice();
    this.#size = this.#durableSize;
    for (const change of changes) {
      if (change.is === 'write') this.#put(change.at, change.bytes);
      else this.#resize(change.size);
    }
  }

  #keepDurable(): void {
    this.#durable ??= this.#bytes.slice(0, this.#durableSize);
  }

  #put(at: number, bytes: Uint8Array): void {
    this.#resize(Math.max(this.#size, at + bytes.length));
    this.#bytes.set(bytes, at);
  }

  #resize(size: number): void {
    if (size > this.#bytes.length) {
      const larger = new Uint8Array(Math.max(size, 2 * this.#bytes.length));
      larger.set(this.#bytes.subarray(0, this.#size));
      this.#bytes = larger;
    }
    if (size < this.#size) this.#bytes.fill(0, size, this.#size);
    this.#size = size;
  }
}

/** Returns a random prefix of the changes, with the written data replaced by zeros. */
function zerosOf(changes: readonly Change[], random: Prng): Change[] {
  const grown = changes.slice(0, random.below(changes.length + 1));
  return grown.map((change) =>
    change.is === 'truncate' ? change : { ...change, bytes: new Uint8Array(change.bytes.length) },
  );
}
