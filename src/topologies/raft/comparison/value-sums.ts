/**
 * Checksums of keys and their values, in parts of bounded size.
 *
 * (1) A checksum depends neither on the encoding nor on the access clock.
 * (2) It covers exact expiry times, and data that has expired but is not deleted yet. Only the log
 *     deletes such data, so it is the same on all members whatever their clocks say.
 */
import { latin1Bytes } from '../../../common/base/bytes.ts';
import { Digest } from '../../../common/base/digest.ts';
import type { Keyspace } from '../../../storage/keyspace/keyspace.ts';
import { Element } from '../../../storage/structures/element.ts';
import { noField } from '../../../storage/values/hash.ts';
import { HashCursor } from '../../../storage/values/hash-cursor.ts';
import { listLength } from '../../../storage/values/list.ts';
import { SetCursor } from '../../../storage/values/set-cursor.ts';
import {
  expiryOf,
  isNoEvict,
  isTypeTag,
  rootOf,
  typeNames,
  typeOf,
  types,
} from '../../../storage/values/value.ts';
import { type ElementSum, partElements } from './element-sum.ts';
import { StreamSums } from './stream-sums.ts';

const stringPartBytes = 64 * 1024;

export class ValueSums {
  /** After `key` or `part`: where the next part of an ordered value begins, if there is one. */
  next: readonly number[] | undefined;
  /** After `key`: how many parts an ordered value has at most. */
  parts = 0;
  readonly #keyspace: Keyspace;
  readonly #sum: ElementSum;
  readonly #streams: StreamSums;
  readonly #fields: HashCursor;
  readonly #members: SetCursor;
  readonly #element = new Element();

  constructor(keyspace: Keyspace, sum: ElementSum) {
    this.#keyspace = keyspace;
    this.#sum = sum;
    this.#streams = new StreamSums(keyspace.arena, keyspace.values.streams.producers, sum);
    this.#fields = new HashCursor(keyspace.arena);
    this.#members = new SetCursor(keyspace.arena);
  }

  key(ref: number): void {
    const { arena } = this.#keyspace;
    const sum = this.#sum;
    const type = typeOf(arena, ref);
    sum.text(typeNames[type]).number(expiryOf(arena, ref));
    sum.word(Number(isNoEvict(arena, ref)));
    const length = this.lengthOf(ref);
    sum.number(length);
    if (type === types.stream) this.parts = this.#streams.head(rootOf(arena, ref));
    else this.parts = Math.ceil(length / (type === types.string ? stringPartBytes : partElements));
    if (type !== types.hash && type !== types.set) this.part(ref, []);
    else if (length <= partElements) this.#addUnordered(ref);
  }

  /** Returns 0 for a stream, whose checksum has its length. */
  lengthOf(ref: number): number {
    const { arena, records, values } = this.#keyspace;
    const type = typeOf(arena, ref);
    if (type === types.string) return records.readableLength(ref);
    if (type === types.list) return listLength(arena, ref);
    if (type === types.zset) return values.zsets.length(ref);
    if (type === types.hash || type === types.set) return values.timesOf(type).count(ref);
    return isTypeTag(type) ? values.storeOf(ref).length(ref) : 0;
  }

  part(ref: number, at: readonly number[]): void {
    const { arena } = this.#keyspace;
    const type = typeOf(arena, ref);
    if (type === types.stream) {
      this.next = this.#streams.part(rootOf(arena, ref), at);
      return;
    }
    const [from = 0] = at;
    const length = this.lengthOf(ref);
    const end = Math.min(length, from + (type === types.string ? stringPartBytes : partElements));
    if (from >= end) return;
    if (type === types.string) this.#addString(ref, from, end);
    else if (type === types.list) this.#addList(ref, from, end);
    else if (type === types.zset) this.#addZset(ref, from, end);
    else return;
    if (end < length) this.next = [end];
  }

  /** Adds the hash fields or set members that have these names. */
  elements(ref: number, names: readonly string[]): void {
    const { arena, values } = this.#keyspace;
    const type = typeOf(arena, ref);
    if (type !== types.hash && type !== types.set) return;
    const sum = this.#sum;
    for (const name of names) {
      const bytes = latin1Bytes(name);
      const atMs = values.timesOf(type).timeOf(ref, bytes, 0, bytes.length);
      sum.number(atMs).element({ bytes, start: 0, end: bytes.length });
      if (atMs === noField || type === types.set) continue;
      values.hashes.get(ref, bytes, 0, bytes.length);
      sum.element(values.hashes.value);
    }
  }

  /** Adds a value of a registered type. */
  whole(ref: number): void {
    const { arena, values } = this.#keyspace;
    if (!isTypeTag(typeOf(arena, ref))) return;
    const digest = new QuickDigest(this.#sum);
    values.storeOf(ref).digest(ref, digest);
    this.#sum.text(digest.hex).cost += this.costOfWhole(ref);
  }

  /** Estimates the work of `whole`, in bytes. */
  costOfWhole(ref: number): number {
    const store = this.#keyspace.values.storeOf(ref);
    return 4 * store.bytesUsed(ref, 4) + 128 * store.length(ref);
  }

  #addString(ref: number, from: number, end: number): void {
    const element = this.#element;
    this.#keyspace.records.readString(ref, element);
    this.#sum.bytes(element.bytes, element.start + from, element.start + end).cost += end - from;
  }

  #addList(ref: number, from: number, end: number): void {
    const { lists } = this.#keyspace.values;
    lists.walk(ref, from, true);
    for (let i = from; i < end && lists.next(); i++) {
      lists.read(this.#element);
      this.#sum.element(this.#element);
    }
  }

  #addZset(ref: number, from: number, end: number): void {
    const { cursor } = this.#keyspace.values.zsets;
    for (let i = from, isMore = cursor.seek(ref, from); i < end && isMore; i++) {
      this.#sum.element(cursor.member).number(cursor.score());
      isMore = cursor.next();
    }
  }

  #addUnordered(ref: number): void {
    const sum = this.#sum;
    const fields = this.#fields;
    const members = this.#members;
    let total = sum.value;
    if (typeOf(this.#keyspace.arena, ref) === types.hash) {
      for (fields.begin(ref); fields.next();) {
        total += sum.reset().element(fields.field).element(fields.value).number(fields.time).value;
      }
    } else {
      for (members.begin(ref); members.next();) {
        total += sum.reset().element(members.member).number(members.time).value;
      }
    }
    sum.reset().word(total);
  }
}

/** Diverts ordered data from SHA-1, which would take ten times as long, to a checksum. */
class QuickDigest extends Digest {
  readonly #sum: ElementSum;

  constructor(sum: ElementSum) {
    super();
    this.#sum = sum;
  }

  override mix(bytes: Uint8Array, start: number, end: number): void {
    this.#sum.bytes(bytes, start, end);
  }
}
