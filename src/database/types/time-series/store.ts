/**
 * The time series version of the operations that every data type provides, such as copying, freeing
 * and defragmenting a value. `layout.ts` describes the blocks of memory that make up a series,
 * starting from its root block.
 */

import { latin1Bytes } from '../../../common/base/bytes.ts';
import { keySlot } from '../../../common/base/crc16.ts';
import type { Digest } from '../../../common/base/digest.ts';
import type { Arena } from '../../../storage/memory/arena.ts';
import type { Locator, Relocator, Walk } from '../../../storage/memory/relocator.ts';
import type { KeyHolder, TypeStore } from '../../../storage/values/type-registry.ts';
import { rootOf } from '../../../storage/values/value.ts';
import { stampsAfter } from './chunk-summaries.ts';
import { Compactor } from './compaction.ts';
import type { LabelIndex } from './label-index.ts';
import {
  chunkAt,
  cloneBlock,
  rootDoubles,
  rootWords,
  rulesOf,
  ruleWords,
  textAt,
} from './layout.ts';
import {
  aggregatorOf,
  destinationName,
  gridOf,
  Links,
  nameOfKey,
  openBucket,
  removeRules,
} from './rules.ts';
import { Series } from './series.ts';
import { settingsOf } from './settings.ts';
import { endless } from './time.ts';

/**
 * The fields of the root block that each refer to a single block. `rules` is omitted because it is
 * a linked list.
 */
const blockWords = [rootWords.directory, rootWords.labels, rootWords.source, rootWords.name];

export class TimeSeriesStore implements TypeStore {
  readonly series: Series;
  readonly compactor: Compactor;
  /** The label index. It is undefined until the first query that filters by labels. */
  index: LabelIndex | undefined;
  readonly #arena: Arena;

  constructor(arena: Arena) {
    this.#arena = arena;
    this.series = new Series(arena);
    this.compactor = new Compactor(this.series);
  }

  saveState(): number {
    return stampsAfter(0);
  }

  restoreState(stamp: number): void {
    stampsAfter(stamp);
  }

  length(ref: number): number {
    return this.#arena.f64(rootOf(this.#arena, ref), rootDoubles.samples);
  }

  bytesUsed(ref: number, samples: number): number {
    const arena = this.#arena;
    const root = rootOf(arena, ref);
    const sizeAt = (holder: number, word: number): number => {
      const block = arena.i32(holder, word);
      return block === 0 ? 0 : arena.sizeOf(block);
    };
    let bytes = blockWords.reduce((sum, word) => sum + sizeAt(root, word), arena.sizeOf(root));
    for (const rule of rulesOf(arena, root)) {
      bytes += arena.sizeOf(rule) + sizeAt(rule, ruleWords.destination);
    }
    const chunks = this.series.chunkCount(root);
    const measured = samples === 0 ? chunks : Math.min(samples, chunks);
    let chunkBytes = 0;
    for (let i = 0; i < measured; i++) chunkBytes += arena.sizeOf(chunkAt(arena, root, i));
    return bytes + (measured === 0 ? 0 : Math.round((chunkBytes / measured) * chunks));
  }

  /**
   * Copies a series without its compaction rules, its link to a source series, or its own name.
   * `attached` sets the name when the copy is added to a database.
   */
  copy(ref: number): number {
    const arena = this.#arena;
    const original = rootOf(arena, ref);
    const root = cloneBlock(arena, original);
    for (const word of [rootWords.rules, rootWords.source, rootWords.name]) {
      arena.setI32(root, word, 0);
    }
    for (const word of blockWords) {
      arena.setI32(root, word, cloneBlock(arena, arena.i32(root, word)));
    }
    const directory = arena.i32(root, rootWords.directory);
    const firstSlot = arena.i32(root, rootWords.firstSlot);
    for (let i = 0; i < this.series.chunkCount(root); i++) {
      arena.setI32(directory, firstSlot + i, cloneBlock(arena, chunkAt(arena, original, i)));
    }
    return root;
  }

  attached(ref: number, db: KeyHolder): void {
    const arena = this.#arena;
    const root = rootOf(arena, ref);
    const name = nameOfKey(arena, ref);
    if (name !== textAt(arena, root, rootWords.name)) {
      this.#linksIn(db).rename(root, name);
    }
    this.index?.add(db.index, root);
  }

  crossSlotLink(ref: number, db?: KeyHolder): string | undefined {
    const arena = this.#arena;
    const root = rootOf(arena, ref);
    const name = nameOfKey(arena, ref) ?? '';
    const links = db && this.#linksIn(db);
    const rules = links?.rules(root) ?? [...rulesOf(arena, root)];
    const pairs = rules.map((rule) => [name, destinationName(arena, rule)]);
    if (links?.incomingRule(root)) pairs.push([textAt(arena, root, rootWords.source)!, name]);
    const slotOf = (key: string): number => keySlot(latin1Bytes(key), 0, key.length);
    const keys = pairs.find(([source, destination]) => slotOf(source) !== slotOf(destination));
    const shown = keys?.map((key) => key.slice(0, 200).replace(/[^ -~]/g, '?')).join(' and ');
    return shown && `the keys of a compaction rule need the same hash tag: ${shown}`;
  }

  dropBrokenLinks(ref: number, db: KeyHolder): void {
    const root = rootOf(this.#arena, ref);
    removeRules(this.#arena, root, (rule) => this.#linksIn(db).destination(root, rule) === 0);
  }

  /** The lookup also finds expired keys, so that a replica sees the same rules as its primary. */
  #linksIn(db: KeyHolder): Links {
    return new Links(this.#arena, (key, start, end) => db.find(key, start, end));
  }

  freeSlice(ref: number, items: number): boolean {
    const arena = this.#arena;
    const root = rootOf(arena, ref);
    const chunks = this.series.chunkCount(root);
    const left = Math.max(0, chunks - items);
    for (let i = left; i < chunks; i++) arena.free(chunkAt(arena, root, i));
    arena.setI32(root, rootWords.chunks, left);
    if (left > 0) return false;
    removeRules(arena, root, () => true);
    for (const word of blockWords) {
      if (arena.i32(root, word) !== 0) arena.free(arena.i32(root, word));
    }
    arena.free(root);
    return true;
  }

  /**
   * The digest covers the settings, labels, source, compaction rules and samples. It does not
   * depend on the key or on how the samples are divided into chunks.
   */
  digest(ref: number, digest: Digest): void {
    const arena = this.#arena;
    const root = rootOf(arena, ref);
    const mix = (...parts: unknown[]): void => {
      const bytes = latin1Bytes(parts.map(String).join('\n'));
      digest.mix(bytes, 0, bytes.length);
    };
    mix(...Object.values(settingsOf(arena, root)), textAt(arena, root, rootWords.source));
    for (const rule of rulesOf(arena, root)) {
      const { alignment, duration } = gridOf(arena, rule);
      mix(destinationName(arena, rule), aggregatorOf(arena, rule), duration, alignment);
      mix(openBucket(arena, rule));
    }
    const sample = new DataView(new ArrayBuffer(16));
    const sampleBytes = new Uint8Array(sample.buffer);
    this.series.scan(root, { from: 0, to: endless }, ({ count, halves, values }) => {
      for (let i = 0; i < count; i++) {
        sample.setInt32(0, halves[2 * i + 1]);
        sample.setInt32(4, halves[2 * i]);
        sample.setFloat64(8, values[i]);
        digest.mix(sampleBytes, 0, sampleBytes.length);
      }
      return true;
    });
  }

  *defragment(locate: Locator, mover: Relocator): Walk {
    const arena = this.#arena;
    let root = locate();
    if (root === 0) return;
    for (const word of blockWords) mover.moveAt(root, word);
    let rule = mover.moveAt(root, rootWords.rules);
    for (; rule !== 0; rule = mover.moveAt(rule, ruleWords.next)) {
      mover.moveAt(rule, ruleWords.destination);
    }
    for (let i = 0; root !== 0 && i < this.series.chunkCount(root); i++) {
      mover.moveAt(arena.i32(root, rootWords.directory), arena.i32(root, rootWords.firstSlot) + i);
      if (!mover.isSpent) continue;
      yield;
      root = locate();
    }
  }
}
