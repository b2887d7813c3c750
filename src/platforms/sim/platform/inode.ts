/**
 * The contents of a simulated file, and the part of them that survives a power failure. A file
 * consists of its durable (synced) bytes and an ordered list of the changes since the last sync.
 *
 * (1) A power failure keeps the durable bytes and a random prefix of the list of changes. The last
 *     change in that prefix may be a torn write. `CrashResidue` describes what else may survive.
 * (2) A sync covers the changes that were made before the sync began.
 * (3) As long as all changes are appends, the durable bytes are a prefix of the current contents
 *     and need no separate copy.
 */
import type { Prng } from '../../../common/base/prng.ts';

type Change =
  | { readonly is: 'write'; readonly at: number; readonly bytes: Uint8Array }
  | { readonly is: 'truncate'; readonly size: number };

/**
 * What a power failure leaves after the surviving prefix of changes:
 * - `nothing`: the remaining changes are lost.
 * - `zeros`: the file grew, but the new data was not written and reads as zeros.
 * - `later`: some of the remaining changes survive, because they reached the disk out of order.
 */
export type CrashResidue = 'nothing' | 'zeros' | 'later';

export class Inode {
  readonly createdMs: number;
  modifiedMs: number;
  #bytes = new Uint8Array(64);
  #size = 0;
  #changes: Change[] = [];
  #changesForgotten = 0;
  #durableSize = 0;
  /** A copy of the durable bytes, made when they stop being a prefix of the current contents. */
  #durable: Uint8Array | undefined;
  /** Where a power failure lost unsynced data although it kept later data. */
  #holeAt: number | undefined;

  constructor(nowMs: number) {
    this.createdMs = nowMs;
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

  /** The number of changes so far. Read it when a sync begins, and pass it to `synced`. */
  get changesMade(): number {
    return this.#changesForgotten + this.#changes.length;
  }

  /** Makes the first `mark` changes durable. `mark` is an earlier value of `changesMade`. */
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
    const holeAt = this.#replay(kept);
    if (remains === 'later') this.#holeAt ??= holeAt;
    this.#changesForgotten += this.#changes.length;
    this.#changes = [];
    this.#durable = undefined;
    this.#durableSize = this.#size;
  }

  /** Durably truncates the file at the first hole that a power failure has left, if any. */
  truncateAtHole(): void {
    if (this.#holeAt === undefined) return;
    this.truncate(Math.min(this.#holeAt, this.#size));
    this.synced(this.changesMade);
    this.#holeAt = undefined;
  }

  /**
   * Rebuilds the current contents from the durable bytes and these changes. Returns the offset of
   * the first gap between the writes, if any.
   */
  #replay(changes: readonly Change[]): number | undefined {
    let holeAt: number | undefined;
    const durable = this.#durable ?? this.#bytes.slice(0, this.#durableSize);
    this.#bytes = durable.slice();
    this.#size = this.#durableSize;
    for (const change of changes) {
      if (change.is === 'write' && change.at > this.#size) holeAt ??= this.#size;
      if (change.is === 'write') this.#put(change.at, change.bytes);
      else this.#resize(change.size);
    }
    return holeAt;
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
