/**
 * Writes one value in RDB encoding, over several `step` calls if the value is large. The value is
 * read through a View, the interface to either the live memory or a snapshot of it. The data in the
 * View must not change until the value has been written completely.
 *
 *   begin(ref) ──▶ step(elements) until it returns true
 *
 * Small collections are written as they are in memory, unless they have a boundary entry, whose
 * listpack encoding differs between servers (structures/listpack-boundary.ts). docs/formats/rdb.md
 * describes the layouts.
 */
import { assert, unreachable } from '../../../common/base/assert.ts';
import { hiOf, loOf } from '../../../common/base/number.ts';
import type { View } from '../../../storage/memory/view.ts';
import { Element } from '../../../storage/structures/element.ts';
import { startOf } from '../../../storage/structures/floating-listpack.ts';
import { byteLength as intsetBytes } from '../../../storage/structures/intset.ts';
import {
  byteLength as listpackBytes,
  count as listpackCount,
} from '../../../storage/structures/listpack.ts';
import {
  boundaryBytesMin,
  hasBoundaryEntry,
} from '../../../storage/structures/listpack-boundary.ts';
import { readInt32 } from '../../../storage/structures/listpack-entry.ts';
import { count as treeCount } from '../../../storage/structures/ordered-tree.ts';
import {
  containerPacked,
  containerPlain,
  headNode,
  isPlain,
  nextNode,
  nodeData,
  nodeDataBytes,
  plainHeaderBytes,
} from '../../../storage/structures/quicklist.ts';
import { readKey, tailOf } from '../../../storage/structures/record.ts';
import { recordCount } from '../../../storage/structures/table-layout.ts';
import { countFilled, pairsOf } from '../../../storage/values/form.ts';
import { HashCursor } from '../../../storage/values/hash-cursor.ts';
import { blockHeadBytes } from '../../../storage/values/records.ts';
import { SetCursor } from '../../../storage/values/set-cursor.ts';
import { countTimed, nextTime } from '../../../storage/values/timed-fields.ts';
import { hasTimes } from '../../../storage/values/timed-root.ts';
import {
  encodingOf,
  encodings,
  integerHigh,
  integerLow,
  rootOf,
  type TypeTag,
  typeOf,
  types,
  valueAt,
} from '../../../storage/values/value.ts';
import { ZsetCursor, zsetRootWords } from '../../../storage/values/zset/zset-cursor.ts';
import { splitNode } from './list-nodes.ts';
import type { RdbOutput } from './rdb-output.ts';
import { RegisteredWriter } from './registered-values.ts';
import { type BackLengthSetting, StreamWriter } from './stream-writer.ts';
import { type RdbType, type RdbVersion, rdbVersions, valueTypes } from './types.ts';

/** The kind of data that `step` is writing. */
type Work =
  | 'none'
  | 'nodes'
  | 'fields'
  | 'timedFields'
  | 'members'
  | 'timedMembers'
  | 'scored'
  | 'stream'
  | 'registered';

export class ValueWriter {
  readonly #view: View;
  readonly #output: RdbOutput;
  readonly #version: RdbVersion;
  readonly #hash: HashCursor;
  readonly #set: SetCursor;
  readonly #zset: ZsetCursor;
  readonly #stream: StreamWriter;
  readonly #registered: RegisteredWriter;
  readonly #member = new Element();
  #work: Work = 'none';
  /** The earliest expiry time among a hash's fields. */
  #firstMs = 0;
  #isTable = false;
  /** The next node of a list. */
  #node = 0;
  /** Members of a sorted set that are still to be written. */
  #left = 0;
  /** The unwritten part of the cursor's batch of members. */
  #batchAt = 0;
  #batchEnd = 0;

  constructor(
    view: View,
    output: RdbOutput,
    version: RdbVersion,
    form: BackLengthSetting = 'long',
  ) {
    this.#view = view;
    this.#output = output;
    this.#version = version;
    this.#hash = new HashCursor(view);
    this.#set = new SetCursor(view);
    this.#zset = new ZsetCursor(view);
    this.#stream = new StreamWriter(view, output, version, form);
    this.#registered = new RegisteredWriter(view, output);
  }

  /** Returns the RDB type for the value of the key that `ref` refers to. */
  typeOf(ref: number): RdbType {
    const view = this.#view;
    const encoding = encodingOf(view, ref);
    const type = typeOf(view, ref);
    switch (type) {
      case types.string:
        return valueTypes.string;
      case types.list:
        return valueTypes.listQuicklist2;
      case types.set:
        if (encoding === encodings.intset) return valueTypes.setIntset;
        if (encoding === encodings.timedTable) return valueTypes.setTimed;
        return this.#isPacked(ref) ? valueTypes.setListpack : valueTypes.set;
      case types.zset:
        return this.#isPacked(ref) ? valueTypes.zsetListpack : valueTypes.zset2;
      case types.hash:
        if (hasTimes(view, ref)) {
          return this.#isValkey ? valueTypes.hashTimedValkey : valueTypes.hashTimed;
        }
        return this.#isPacked(ref) ? valueTypes.hashListpack : valueTypes.hash;
      case types.stream:
        return this.#stream.typeOf(rootOf(view, ref));
      default:
        return this.#registered.rdbTypeOf(type);
    }
  }

  /** Returns true if the hash, set or sorted set is written as one listpack. */
  #isPacked(ref: number): boolean {
    const view = this.#view;
    const root = rootOf(view, ref);
    const encoding = encodingOf(view, ref);
    if (encoding !== encodings.listpack && encoding !== encodings.form) return false;
    if (typeOf(view, ref) === types.set && this.#version < rdbVersions.redis72) return false;
    return !hasBoundaryEntry(view.bytes(root), view.base(root));
  }

  /** Writes a small value completely, or the header of a large one. */
  begin(ref: number): void {
    const view = this.#view;
    const type = typeOf(view, ref);
    this.#work = 'none';
    if (type === types.string) {
      this.#string(ref);
      return;
    }
    const root = rootOf(view, ref);
    const encoding = encodingOf(view, ref);
    this.#isTable = encoding === encodings.table || encoding === encodings.timedTable;
    switch (encoding) {
      case encodings.listpack:
        this.#beginListpack(ref, root);
        break;
      case encodings.form: {
        const pairs = pairsOf(view, root);
        if (hasBoundaryEntry(pairs, 0)) {
          this.#output.length(countFilled(view, root));
          this.#beginTable(ref, true);
          break;
        }
        this.#output.string(pairs, 0, readInt32(pairs, 0));
        break;
      }
      case encodings.quicklist:
        this.#output.length(this.#countNodes(root));
        this.#node = headNode(view, root);
        this.#work = 'nodes';
        break;
      case encodings.intset:
        this.#block(root, 0, intsetBytes(view, root));
        break;
      case encodings.table:
        this.#output.length(recordCount(view, root));
        this.#beginTable(ref, type === types.hash);
        break;
      case encodings.timedTable:
      case encodings.timedListpack:
        this.#beginTimed(ref);
        break;
      case encodings.skiplist:
        this.#beginScored(ref, view.i32(root, zsetRootWords.tree));
        break;
      case encodings.stream:
        this.#stream.begin(root);
        this.#work = 'stream';
        break;
      case encodings.registered:
        this.#registered.begin(type as TypeTag, ref);
        this.#work = 'registered';
        break;
      case encodings.int:
      case encodings.embstr:
      case encodings.raw:
      case encodings.block:
        assert(false, 'rdb: a collection has no encoding of strings');
        break;
      default:
        unreachable(encoding);
    }
  }

  /**
   * Writes roughly the given number of elements or list nodes. Returns true when the value is
   * complete.
   */
  step(elements: number): boolean {
    switch (this.#work) {
      case 'none':
        return true;
      case 'nodes':
        return this.#nodes(elements);
      case 'fields':
        return this.#fields(elements, false);
      case 'timedFields':
        return this.#fields(elements, true);
      case 'members':
        return this.#members(elements, false);
      case 'timedMembers':
        return this.#members(elements, true);
      case 'scored':
        return this.#scored(elements);
      case 'stream':
        return this.#stream.step(elements);
      case 'registered':
        return this.#registered.step(elements);
      default:
        return unreachable(this.#work);
    }
  }

  #string(ref: number): void {
    const view = this.#view;
    const encoding = encodingOf(view, ref);
    if (encoding === encodings.int) {
      this.#output.integerString(integerLow(view, ref), integerHigh(view, ref));
      return;
    }
    if (encoding === encodings.block) {
      const root = rootOf(view, ref);
      const bytes = view.bytes(root);
      const length = view.i32(root, 0);
      const start = view.base(root) + blockHeadBytes;
      this.#output.string(bytes, start, start + length);
      return;
    }
    const length = tailOf(view, ref);
    const at = valueAt(view, ref);
    const bytes = view.bytes(ref);
    const start = view.base(ref) + at;
    this.#output.string(bytes, start, start + length);
  }

  #beginListpack(ref: number, root: number): void {
    const view = this.#view;
    const type = typeOf(view, ref);
    if (type === types.list) {
      this.#output.length(this.#nodesFor(root));
      this.#packedNode(root);
    } else if (this.#isPacked(ref)) {
      this.#block(root, 0, listpackBytes(view, root));
    } else if (type === types.zset) {
      this.#output.length(listpackCount(view, root) / 2);
      for (let isMore = this.#zset.seek(ref, 0); isMore; isMore = this.#zset.next()) {
        this.#output.element(this.#zset.member);
        this.#output.double(this.#zset.score());
      }
    } else {
      this.#output.length(listpackCount(view, root) / (type === types.hash ? 2 : 1));
      this.#beginTable(ref, type === types.hash);
    }
  }

  #countNodes(root: number): number {
    const view = this.#view;
    let count = 0;
    for (let node = headNode(view, root); node !== 0; node = nextNode(view, node)) {
      const isWhole = isPlain(view, node) || nodeDataBytes(view, node) < boundaryBytesMin;
      count += isWhole ? 1 : this.#nodesFor(nodeData(view, node));
      view.recycle?.();
    }
    return count;
  }

  /** Returns the number of nodes that `#packedNode` writes for a list's listpack. */
  #nodesFor(ref: number): number {
    const bytes = this.#view.bytes(ref);
    const start = this.#view.base(ref) + startOf(this.#view, ref);
    return hasBoundaryEntry(bytes, start) ? splitNode(bytes, start).length : 1;
  }

  #packedNode(ref: number): void {
    const view = this.#view;
    const output = this.#output;
    const at = startOf(view, ref);
    if (!hasBoundaryEntry(view.bytes(ref), view.base(ref) + at)) {
      output.length(containerPacked);
      this.#block(ref, at, listpackBytes(view, ref, at));
      return;
    }
    for (const { bytes, container } of splitNode(view.bytes(ref), view.base(ref) + at)) {
      output.length(container);
      output.string(bytes, 0, bytes.length);
    }
  }

  #beginTable(ref: number, isHash: boolean): void {
    if (isHash) this.#hash.begin(ref);
    else this.#set.begin(ref);
    this.#work = isHash ? 'fields' : 'members';
  }

  get #isValkey(): boolean {
    return this.#version === rdbVersions.valkey90;
  }

  /**
   * Starts a hash or set with TTLs. The expiry times are written relative to the earliest one,
   * except in Valkey's format for hashes.
   */
  #beginTimed(ref: number): void {
    const view = this.#view;
    const isHash = typeOf(view, ref) === types.hash;
    if (!isHash || !this.#isValkey) {
      this.#firstMs = nextTime(view, ref);
      this.#output.int64(loOf(this.#firstMs), hiOf(this.#firstMs));
    }
    this.#output.length(countTimed(view, ref));
    this.#beginTable(ref, isHash);
    this.#work = isHash ? 'timedFields' : 'timedMembers';
  }

  #beginScored(ref: number, tree: number): void {
    const count = treeCount(this.#view, tree);
    this.#output.length(count);
    // Write in descending order, so that a loader inserts each member at the front.
    if (this.#zset.enter(ref, count - 1)) this.#work = 'scored';
    this.#left = count;
    this.#batchAt = this.#batchEnd;
  }

  #nodes(nodes: number): boolean {
    const view = this.#view;
    let node = this.#node;
    for (let left = nodes; left > 0 && node !== 0; left--) {
      const data = nodeData(view, node);
      if (isPlain(view, node)) {
        this.#output.length(containerPlain);
        this.#block(data, plainHeaderBytes, nodeDataBytes(view, node));
      } else {
        this.#packedNode(data);
      }
      view.pass?.(data);
      node = nextNode(view, node);
      view.recycle?.();
      if (view.isSpent === true) break;
    }
    this.#node = node;
    return node === 0;
  }

  #fields(fields: number, withTimes: boolean): boolean {
    const { field, value } = this.#hash;
    const isValkey = this.#isValkey;
    for (let left = fields; left > 0; left--) {
      if (!this.#hash.next()) return true;
      const atMs = withTimes ? this.#hash.time : -1;
      if (withTimes && !isValkey) {
        this.#output.length(atMs < 0 ? 0 : atMs - this.#firstMs + 1);
      }
      this.#output.element(field);
      this.#output.element(value);
      if (withTimes && isValkey) this.#output.int64(loOf(atMs), hiOf(atMs));
      if (this.#endsStep()) break;
    }
    return false;
  }

  #members(members: number, withTimes: boolean): boolean {
    for (let left = members; left > 0; left--) {
      if (!this.#set.next()) return true;
      if (withTimes) {
        const atMs = this.#set.time;
        this.#output.length(atMs < 0 ? 0 : atMs - this.#firstMs + 1);
      }
      this.#output.element(this.#set.member);
      if (this.#endsStep()) break;
    }
    return false;
  }

  /** Called after each element. Those of a listpack share a block, which is still needed. */
  #endsStep(): boolean {
    if (this.#view.isSpent !== true) return false;
    if (this.#isTable) this.#view.recycle?.();
    return true;
  }

  #scored(members: number): boolean {
    const { records, scores } = this.#zset;
    for (let left = members; left > 0 && this.#left > 0; left--) {
      if (this.#batchAt === this.#batchEnd) {
        this.#batchAt = 0;
        this.#batchEnd = this.#zset.take(Math.min(left, this.#left), false);
      }
      const i = this.#batchAt++;
      this.#left--;
      readKey(this.#view, records[i], this.#member);
      this.#output.element(this.#member);
      this.#output.double(scores[i]);
      this.#view.recycle?.();
      if (this.#view.isSpent === true) break;
    }
    return this.#left === 0;
  }

  /** Writes `length` bytes of the memory block `ref`, starting at offset `at`, as a string. */
  #block(ref: number, at: number, length: number): void {
    const bytes = this.#view.bytes(ref);
    const start = this.#view.base(ref) + at;
    this.#output.string(bytes, start, start + length);
  }
}
