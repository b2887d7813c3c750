/**
 * Computes DEBUG DIGEST for a value and for the whole data set. Equal data has equal digests,
 * regardless of its encoding and of how it was written. The digests match Redis's.
 *
 * Two operations add bytes to a digest:
 *
 *   xor   digest = digest ^ SHA1(bytes)             for unordered data
 *   mix   digest = SHA1(digest ^ SHA1(bytes))       for ordered data
 *
 * They are applied as follows:
 *
 *   data set   for each non-empty database: mix(database number), then xor the digest of each key
 *   key        mix(key name), then add the value
 *   value      mix(type number), then by type:
 *                string            mix(string)
 *                list              mix each element
 *                set               xor each member
 *                sorted set, hash  xor the digest of each pair
 *                stream            mix the ID, fields and values of each entry
 *                any other type    the type's own `digest` method
 *              and finally xor("!!expire!!") if the key has a TTL
 *   pair       mix(member or field), mix(score or value), then xor("!!hexpire!!") if the pair is a
 *              hash field with a TTL
 *
 * Type and database numbers are 32-bit big-endian. Scores use the shortest representation that
 * round-trips.
 */
import { latin1Bytes } from '../../common/base/bytes.ts';
import { Digest } from '../../common/base/digest.ts';
import { doubleBytesMax, writeShortDouble } from '../../common/base/number.ts';
import type { Keyspace } from '../../storage/keyspace/keyspace.ts';
import { Element } from '../../storage/structures/element.ts';
import { keyAt, keyLength } from '../../storage/structures/record.ts';
import { HashCursor } from '../../storage/values/hash-cursor.ts';
import { SetCursor } from '../../storage/values/set-cursor.ts';
import { greatestId, smallestId } from '../../storage/values/stream/stream-cursor.ts';
import { streamIdText } from '../../storage/values/stream/stream-id.ts';
import { storedType } from '../../storage/values/type-registry.ts';
import { expires, isTypeTag, rootOf, typeOf, types } from '../../storage/values/value.ts';

const expireMark = latin1Bytes('!!expire!!');
const fieldExpireMark = latin1Bytes('!!hexpire!!');

export class Digester {
  readonly #keyspace: Keyspace;
  readonly #pair = new Digest();
  readonly #element = new Element();
  readonly #number = new Uint8Array(doubleBytesMax);
  readonly #fields: HashCursor;

  constructor(keyspace: Keyspace) {
    this.#keyspace = keyspace;
    this.#fields = new HashCursor(keyspace.arena);
  }

  /** Returns the digest of all keys, including expired keys that have not been deleted yet. */
  dataSet(): string {
    const { databases } = this.#keyspace;
    const all = new Digest();
    const own = new Digest();
    for (const db of databases) {
      if (db.size === 0) continue;
      all.mixWord(db.index);
      const found: number[] = [];
      for (let place = 0; place >= 0;) {
        found.length = 0;
        place = db.traversal.collect(place, found, 'stored');
        for (const ref of found) {
          own.reset();
          this.#mixKey(own, ref);
          this.#addValue(own, ref);
          all.xorDigest(own);
        }
      }
    }
    return all.hex;
  }

  /**
   * Returns the digest of the value of the key that `ref` refers to. The digest also reflects
   * whether the key has a TTL. Returns all zeros if `ref` is 0.
   */
  value(ref: number): string {
    const digest = new Digest();
    if (ref !== 0) this.#addValue(digest, ref);
    return digest.hex;
  }

  #mixKey(digest: Digest, ref: number): void {
    const { arena } = this.#keyspace;
    const start = arena.base(ref) + keyAt(arena, ref);
    digest.mix(arena.bytes(ref), start, start + keyLength(arena, ref));
  }

  #addValue(digest: Digest, ref: number): void {
    const { arena } = this.#keyspace;
    const type = typeOf(arena, ref);
    digest.mixWord(isTypeTag(type) ? storedType(type).redisTypeNumber : type);
    switch (type) {
      case types.string:
        this.#addString(digest, ref);
        break;
      case types.list:
        this.#addList(digest, ref);
        break;
      case types.zset:
        this.#addZset(digest, ref);
        break;
      case types.set:
        this.#addSet(digest, ref);
        break;
      case types.hash:
        this.#addHash(digest, ref);
        break;
      case types.stream:
        this.#addStream(digest, ref);
        break;
      default:
        this.#keyspace.values.storeOf(ref).digest(ref, digest);
    }
    if (expires(arena, ref)) digest.xor(expireMark, 0, expireMark.length);
  }

  #addString(digest: Digest, ref: number): void {
    this.#keyspace.records.readString(ref, this.#element);
    this.#mixElement(digest, this.#element);
  }

  #addList(digest: Digest, ref: number): void {
    const { lists } = this.#keyspace.values;
    lists.walk(ref, 0, true);
    while (lists.next()) {
      lists.read(this.#element);
      this.#mixElement(digest, this.#element);
    }
  }

  #addSet(digest: Digest, ref: number): void {
    // Includes expired members that are not deleted yet.
    const cursor = new SetCursor(this.#keyspace.arena);
    const { member } = cursor;
    const pair = this.#pair;
    cursor.begin(ref);
    while (cursor.next()) {
      if (cursor.time < 0) {
        digest.xor(member.bytes, member.start, member.end);
        continue;
      }
      pair.reset();
      this.#mixElement(pair, member);
      pair.xor(fieldExpireMark, 0, fieldExpireMark.length);
      digest.xorDigest(pair);
    }
  }

  #addHash(digest: Digest, ref: number): void {
    // Includes expired fields that are not deleted yet.
    const cursor = this.#fields;
    const pair = this.#pair;
    cursor.begin(ref);
    while (cursor.next()) {
      pair.reset();
      this.#mixElement(pair, cursor.field);
      this.#mixElement(pair, cursor.value);
      if (cursor.time >= 0) pair.xor(fieldExpireMark, 0, fieldExpireMark.length);
      digest.xorDigest(pair);
    }
  }

  /** Covers only the entries, not consumer groups. */
  #addStream(digest: Digest, ref: number): void {
    const { arena, values } = this.#keyspace;
    const { cursor } = values.streams;
    cursor.begin(rootOf(arena, ref), smallestId, greatestId, true);
    while (cursor.next()) {
      const id = latin1Bytes(streamIdText(cursor.id).replace('-', '.'));
      digest.mix(id, 0, id.length);
      while (cursor.pairs > 0) {
        cursor.readPair();
        this.#mixElement(digest, cursor.field);
        this.#mixElement(digest, cursor.value);
      }
    }
  }

  #addZset(digest: Digest, ref: number): void {
    const { cursor } = this.#keyspace.values.zsets;
    const pair = this.#pair;
    for (let isMore = cursor.seek(ref, 0); isMore; isMore = cursor.next()) {
      pair.reset();
      this.#mixElement(pair, cursor.member);
      pair.mix(this.#number, 0, writeShortDouble(cursor.score(), this.#number, 0));
      digest.xorDigest(pair);
    }
  }

  #mixElement(digest: Digest, { bytes, start, end }: Element): void {
    digest.mix(bytes, start, end);
  }
}
