/**
 * Stores the suggestions of FT.SUGADD in the arena, the memory that holds the keyspace. Each
 * suggestion is a record (entry.ts) in a tree (tree.ts), and the records are freed with their tree.
 */
import { latin1Bytes } from '../../../../common/base/bytes.ts';
import type { Digest } from '../../../../common/base/digest.ts';
import type { Arena } from '../../../../storage/memory/arena.ts';
import type { Locator, Relocator, Walk } from '../../../../storage/memory/relocator.ts';
import { longKeyWords, writeRecordKey } from '../../../../storage/structures/record.ts';
import type { TypeStore } from '../../../../storage/values/type-registry.ts';
import { rootOf } from '../../../../storage/values/value.ts';
import type { ValueHost } from '../../../../storage/values/value-host.ts';
import { foldForSorting } from '../text/case-folding.ts';
import {
  bitsOfScore,
  characterCount,
  entryWords,
  headerWords,
  type Suggestion,
  suggestionOf,
  textOf,
} from './entry.ts';
import {
  count,
  createTree,
  dismantle,
  nodeBytes,
  put,
  rankOfKey,
  recordAt,
  relocateEntry,
  remove,
} from './tree.ts';

export class SuggestionStore implements TypeStore {
  readonly #arena: Arena;

  constructor({ arena }: ValueHost) {
    this.#arena = arena;
  }

  create(): number {
    return createTree(this.#arena);
  }

  /** Returns the record of a suggestion, or 0. */
  find(root: number, text: string): number {
    const key = latin1Bytes(`${foldForSorting(text)}\0${text}`);
    const record = recordAt(this.#arena, root, rankOfKey(this.#arena, root, key));
    return record !== 0 && textOf(this.#arena, record) === text ? record : 0;
  }

  /** Adds a suggestion, or replaces the one with the same text. */
  set(root: number, { payload, score, text }: Suggestion): void {
    const arena = this.#arena;
    const old = this.find(root, text);
    const folded = foldForSorting(text);
    const bytes = latin1Bytes(`${folded}\0${text}${payload}`);
    const keyBytes = bytes.length - payload.length;
    const words = headerWords + longKeyWords(keyBytes);
    const record = arena.alloc(4 + 4 * words + bytes.length);
    writeRecordKey(arena, record, words, 0, bytes, 0, keyBytes);
    arena.copyIn(record, 4 + 4 * words + keyBytes, bytes, keyBytes, bytes.length);
    arena.setI32(record, entryWords.score, bitsOfScore(score));
    arena.setI32(record, entryWords.foldedBytes, folded.length);
    arena.setI32(record, entryWords.characters, characterCount(text));
    arena.setI32(record, entryWords.payloadBytes, payload.length);
    put(arena, root, record);
    if (old !== 0) arena.free(old);
  }

  delete(root: number, record: number): void {
    remove(this.#arena, root, record);
    this.#arena.free(record);
  }

  length(ref: number): number {
    return count(this.#arena, rootOf(this.#arena, ref));
  }

  bytesUsed(ref: number, samples: number): number {
    const root = rootOf(this.#arena, ref);
    let bytes = 0;
    let seen = 0;
    for (const record of this.#records(root)) {
      bytes += this.#arena.sizeOf(record) + nodeBytes;
      if (++seen === samples) break;
    }
    return this.#arena.sizeOf(root) + Math.round((bytes / (seen || 1)) * this.length(ref));
  }

  copy(ref: number): number {
    const arena = this.#arena;
    const root = this.create();
    for (const record of this.#records(rootOf(arena, ref))) {
      const size = arena.sizeOf(record);
      const copied = arena.alloc(size);
      arena.copyBlock(record, 0, copied, 0, size);
      put(arena, root, copied);
    }
    return root;
  }

  freeSlice(ref: number, items: number): boolean {
    const root = rootOf(this.#arena, ref);
    for (let freed = 0; freed < Math.max(1, items); freed++) {
      const record = dismantle(this.#arena, root);
      if (record === undefined) return true;
      if (record !== 0) this.#arena.free(record);
    }
    return false;
  }

  digest(ref: number, digest: Digest): void {
    for (const record of this.#records(rootOf(this.#arena, ref))) {
      const { payload, score, text } = suggestionOf(this.#arena, record);
      const bytes = latin1Bytes(`${score} ${text.length} ${text}${payload}`);
      digest.mix(bytes, 0, bytes.length);
    }
  }

  *defragment(locate: Locator, mover: Relocator): Walk {
    // Bound the walk, because the tree may grow faster than the walk advances.
    let rankEnd = Number.POSITIVE_INFINITY;
    for (let rank = 0; rank < rankEnd; rank++) {
      const root = locate();
      if (root === 0) return;
      rankEnd = Math.min(rankEnd, count(this.#arena, root));
      relocateEntry(mover, root, rank);
      if (mover.isSpent) yield;
    }
  }

  *#records(root: number): Generator<number> {
    const entries = count(this.#arena, root);
    for (let rank = 0; rank < entries; rank++) yield recordAt(this.#arena, root, rank);
  }
}
