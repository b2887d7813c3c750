/**
 * Writes a stream incrementally: its listpack nodes as they are in memory, its metadata, then each
 * consumer group. docs/formats/rdb.md describes the layout.
 */
import { unreachable } from '../../../common/base/assert.ts';
import type { View } from '../../../storage/memory/view.ts';
import { Element } from '../../../storage/structures/element.ts';
import { Id, idBytes } from '../../../storage/structures/id.ts';
import { IdCursor, count as idCount } from '../../../storage/structures/id-tree.ts';
import { byteLength } from '../../../storage/structures/listpack.ts';
import {
  type BackLengthForm,
  withBackLengths,
} from '../../../storage/structures/listpack-boundary.ts';
import { blockCount, blockIn, readName } from '../../../storage/values/named-blocks.ts';
import { streamLength, streamWords } from '../../../storage/values/stream/stream-cursor.ts';
import { pendingWords } from '../../../storage/values/stream/stream-deliveries.ts';
import {
  consumerWords,
  groupWords,
  keeperOf,
  pendingCount,
  releasedIds,
} from '../../../storage/values/stream/stream-groups.ts';
import { ProducersWriter } from './producers-writer.ts';
import type { RdbOutput } from './rdb-output.ts';
import { type RdbType, type RdbVersion, rdbVersions, valueTypes } from './types.ts';

/**
 * The part to write next. `owned` is a consumer's pending IDs, and `released` is the IDs released
 * by XNACK.
 */
type Part = 'nodes' | 'groups' | 'pending' | 'consumers' | 'owned' | 'released' | 'producers';

/**
 * The form of the back-lengths of boundary entries (structures/listpack-boundary.ts). `auto`
 * selects the short form in RDB version 14, all of whose readers accept it, and otherwise the long
 * form.
 */
export type BackLengthSetting = BackLengthForm | 'auto';

/**
 * Returns true if a stream has XNACK or idempotent producer (IDMP) state, which only the format of
 * Redis 8.8 can hold.
 */
export function needsRedis88(view: View, root: number): boolean {
  if (view.i32(root, streamWords.producers) !== 0) return true;
  const groups = view.i32(root, streamWords.groups);
  for (let i = 0; i < blockCount(view, groups); i++) {
    const keeper = keeperOf(view, blockIn(view, groups, i));
    if (keeper !== 0 && pendingCount(view, keeper) > 0) return true;
  }
  return false;
}

export class StreamWriter {
  readonly #view: View;
  readonly #output: RdbOutput;
  readonly #version: RdbVersion;
  readonly #isShort: boolean;
  readonly #ids: IdCursor;
  readonly #id = new Id();
  readonly #idBytes = new Uint8Array(idBytes);
  readonly #name = new Element();
  #part: Part = 'nodes';
  #root = 0;
  /** True if the cursor `#ids` points to an ID that has not been written yet. */
  #isMore = false;
  /** The current group, and the indexes of the next group and the next consumer. */
  #group = 0;
  #nextGroup = 0;
  #nextConsumer = 0;
  /** Whether the stream is written in Redis 8.8's format, which holds XNACK and IDMP state. */
  #isNative = false;
  /**
   * The keeper is the hidden consumer that holds the entries released by XNACK (stream-groups.ts).
   * This field is 0 unless `#isNative` is set, because older formats store the keeper as an
   * ordinary consumer.
   */
  #keeper = 0;
  /** Released entries that are still to be written, in reverse order. */
  #released: Id[] = [];
  readonly #producers: ProducersWriter;

  constructor(view: View, output: RdbOutput, version: RdbVersion, form: BackLengthSetting) {
    this.#isShort = form === 'short' || (form === 'auto' && version === rdbVersions.redis88);
    this.#view = view;
    this.#output = output;
    this.#version = version;
    this.#ids = new IdCursor(view);
    this.#producers = new ProducersWriter(view, output);
  }

  typeOf(root: number): RdbType {
    const hasType = this.#version === rdbVersions.redis88 || this.#version === rdbVersions.redis812;
    if (hasType && needsRedis88(this.#view, root)) {
      return valueTypes.streamListpacks5;
    }
    return this.#version >= rdbVersions.redis72
      ? valueTypes.streamListpacks3
      : valueTypes.streamListpacks2;
  }

  begin(root: number): void {
    const nodes = this.#view.i32(root, streamWords.nodes);
    this.#root = root;
    this.#isNative = this.typeOf(root) === valueTypes.streamListpacks5;
    this.#part = 'nodes';
    this.#nextGroup = 0;
    this.#output.length(idCount(this.#view, nodes));
    this.#isMore = this.#ids.first(nodes);
  }

  /** Writes up to `units` nodes, groups, consumers or IDs. Returns true when finished. */
  step(units: number): boolean {
    for (let left = units; left > 0; left--) {
      if (!this.#one()) return true;
      if (this.#view.isSpent === true) break;
    }
    return false;
  }

  /** Writes one node, group, consumer or ID. Returns false if nothing is left. */
  #one(): boolean {
    switch (this.#part) {
      case 'nodes':
        if (this.#isMore) this.#node();
        else this.#facts();
        return true;
      case 'groups':
        return this.#beginGroup();
      case 'pending':
        if (this.#isMore) this.#pending();
        else this.#beginConsumers();
        return true;
      case 'consumers':
        this.#beginConsumer();
        return true;
      case 'owned':
        if (!this.#isMore) {
          this.#part = 'consumers';
          return true;
        }
        this.#rawId();
        this.#isMore = this.#ids.next();
        return true;
      case 'released':
        this.#release();
        return true;
      case 'producers':
        return this.#producers.next();
      default:
        return unreachable(this.#part);
    }
  }

  #node(): void {
    const view = this.#view;
    const listpack = this.#ids.word(0);
    this.#ids.readId(this.#id).writeBytes(this.#idBytes, 0);
    this.#output.plainString(this.#idBytes, 0, idBytes);
    const start = view.base(listpack);
    const end = start + byteLength(view, listpack);
    const bytes = view.bytes(listpack);
    const short = this.#isShort ? withBackLengths(bytes.subarray(start, end), 'short') : undefined;
    if (short === undefined) this.#output.string(bytes, start, end);
    else this.#output.string(short, 0, short.length);
    view.recycle?.();
    this.#isMore = this.#ids.next();
  }

  #facts(): void {
    const view = this.#view;
    const output = this.#output;
    const root = this.#root;
    output.length(streamLength(view, root));
    this.#idOf(root, streamWords.lastId);
    this.#idOf(root, streamWords.firstId);
    this.#idOf(root, streamWords.deletedId);
    this.#unsigned(root, streamWords.entriesAdded);
    output.length(blockCount(view, view.i32(root, streamWords.groups)));
    this.#part = 'groups';
  }

  #beginGroup(): boolean {
    const view = this.#view;
    const groups = view.i32(this.#root, streamWords.groups);
    if (this.#nextGroup === blockCount(view, groups)) {
      if (!this.#isNative) return false;
      this.#producers.begin(this.#root);
      this.#part = 'producers';
      return true;
    }
    const group = blockIn(view, groups, this.#nextGroup++);
    this.#group = group;
    this.#keeper = this.#isNative ? keeperOf(view, group) : 0;
    this.#nameOf(group);
    this.#idOf(group, groupWords.lastId);
    this.#unsigned(group, groupWords.entriesRead);
    this.#beginIds(view.i32(group, groupWords.pending));
    this.#part = 'pending';
    return true;
  }

  #pending(): void {
    const ids = this.#ids;
    const { deliveries, time } = pendingWords;
    this.#rawId();
    if (ids.word(pendingWords.consumer) === this.#keeper) this.#output.int64(0, 0);
    else this.#output.int64(ids.word(time), ids.word(time + 1));
    this.#output.unsigned(ids.word(deliveries), ids.word(deliveries + 1));
    this.#isMore = ids.next();
  }

  #beginConsumers(): void {
    const view = this.#view;
    this.#nextConsumer = this.#keeper === 0 ? 0 : 1;
    const consumers = blockCount(view, view.i32(this.#group, groupWords.consumers));
    this.#output.length(consumers - this.#nextConsumer);
    this.#part = 'consumers';
  }

  #beginConsumer(): void {
    const view = this.#view;
    const consumers = view.i32(this.#group, groupWords.consumers);
    if (this.#nextConsumer === blockCount(view, consumers)) {
      this.#endConsumers();
      return;
    }
    const consumer = blockIn(view, consumers, this.#nextConsumer++);
    const { active, pending, seen } = consumerWords;
    this.#nameOf(consumer);
    this.#output.int64(view.i32(consumer, seen), view.i32(consumer, seen + 1));
    if (this.#version >= rdbVersions.redis72) {
      this.#output.int64(view.i32(consumer, active), view.i32(consumer, active + 1));
    }
    this.#beginIds(view.i32(consumer, pending));
    this.#part = 'owned';
  }

  #endConsumers(): void {
    this.#part = this.#isNative ? 'released' : 'groups';
    if (!this.#isNative) return;
    this.#released = releasedIds(this.#view, this.#group).reverse();
    this.#output.length(this.#released.length);
  }

  #release(): void {
    const id = this.#released.pop();
    if (id === undefined) {
      this.#part = 'groups';
      return;
    }
    id.writeBytes(this.#idBytes, 0);
    this.#output.raw(this.#idBytes, 0, idBytes);
  }

  #beginIds(tree: number): void {
    this.#output.length(idCount(this.#view, tree));
    this.#isMore = this.#ids.first(tree);
  }

  /** Writes the current ID of `#ids` as raw bytes. */
  #rawId(): void {
    this.#ids.readId(this.#id).writeBytes(this.#idBytes, 0);
    this.#output.raw(this.#idBytes, 0, idBytes);
  }

  #nameOf(block: number): void {
    const name = this.#name;
    readName(this.#view, block, name);
    this.#output.string(name.bytes, name.start, name.end);
  }

  /** Writes a stream ID, encoding each of its two halves as an RDB length. */
  #idOf(ref: number, word: number): void {
    const view = this.#view;
    this.#output.unsigned(view.i32(ref, word + 1), view.i32(ref, word));
    this.#output.unsigned(view.i32(ref, word + 3), view.i32(ref, word + 2));
  }

  #unsigned(ref: number, word: number): void {
    this.#output.unsigned(this.#view.i32(ref, word), this.#view.i32(ref, word + 1));
  }
}
