/**
 * A batch holds the complete requests from one socket read. They are parsed before any of them
 * runs, so that their keys can be prefetched together. A key lookup is a chain of dependent memory
 * loads that usually miss the CPU cache: first a hash table slot, then the record that holds the
 * key. The chains of different keys are independent, so the CPU can overlap them when they are
 * interleaved.
 *
 *   parse all ──▶ hash the keys, load each slot ──▶ probe, load each record
 *             ──▶ repeat for the first member or field of each value that is a hash table
 *             ──▶ run the requests one by one
 *
 * (1) Prefetching changes nothing. It is only a hint, and each request looks up its keys again when
 *     it runs.
 * (2) The bytes that a batch refers to must not move until its last request has run.
 */
import { bytesEqual, sourceView } from '../../common/base/bytes.ts';
import { needMore, protocolError, type RequestParser } from '../../common/resp/request-parser.ts';
import type { Database } from '../../storage/keyspace/database.ts';
import { encodingOf, encodings, rootOf } from '../../storage/values/value.ts';
import { zsetRootWords } from '../../storage/values/zset/zset-cursor.ts';
import type { Command } from './command.ts';
import type { Engine } from './engine.ts';

const requestsMax = 64;
/** Requests with more arguments are run without prefetching. */
const argumentsMax = 32;
const keysMax = 256;

export class RequestBatch {
  bytes: Uint8Array = new Uint8Array(0);
  /** Number of requests in the batch. */
  count = 0;
  /**
   * Why the batch ended. `full`: more requests may follow. `incomplete`: the next request has not
   * fully arrived. `broken`: there was a protocol error.
   */
  end: 'full' | 'incomplete' | 'broken' = 'full';
  /** Number of requests with `repeats` set. */
  alike = 0;
  /** Offset of the first request that is not in the batch. */
  position = 0;
  readonly bounds: Int32Array[] = [];
  readonly argumentCounts = new Int32Array(requestsMax);
  readonly starts = new Int32Array(requestsMax);
  readonly commands: (Command | undefined)[] = [];
  /** The hash of each request's first key; valid if `keyed` is 1. */
  readonly hashes = new Int32Array(requestsMax);
  readonly keyed = new Uint8Array(requestsMax);
  /** 1 if the request has the same command, key and argument count as the previous one. */
  readonly repeats = new Uint8Array(requestsMax);
  /** Index of the member or field argument to look up in the first key's value, or 0. */
  readonly sought = new Uint8Array(requestsMax);
  /** The hash of the argument that `sought` refers to. */
  readonly memberHashes = new Int32Array(requestsMax);
  /**
   * For each request, the address of the hash table in which its member or field is looked up.
   * `#preloadMembers` replaces that address with the address of the entry that is likely to match.
   */
  readonly #memberRefs = new Int32Array(requestsMax);
  /** For each request, the index of its first key in `#keyHashes`. */
  readonly #firstKeys = new Int32Array(requestsMax);
  readonly #keyHashes = new Int32Array(keysMax);
  readonly #keyRefs = new Int32Array(keysMax);
  /** The addresses to prefetch next. */
  readonly #places = new Int32Array(keysMax);
  #keys = 0;
  /** Bounds of the most recently hashed key. */
  #latestStart = 0;
  #latestEnd = 0;

  constructor() {
    const all = new Int32Array(requestsMax * 2 * argumentsMax);
    for (let at = 0; at < all.length; at += 2 * argumentsMax) {
      this.bounds.push(all.subarray(at, at + 2 * argumentsMax));
    }
  }

  /**
   * Parses as many requests from bytes[at, end) as fit in the batch. An inline request, or a
   * request with more than `argumentsMax` arguments, ends the batch and stays in the parser to be
   * run alone. Returns the argument count of that request, or 0 if there is no such request.
   */
  gather(
    engine: Engine,
    parser: RequestParser,
    bytes: Uint8Array,
    at: number,
    end: number,
  ): number {
    this.begin(bytes);
    let position = at;
    while (position < end && this.count < requestsMax) {
      if (this.#isLikeLatest(position, end)) {
        const latest = this.count - 1;
        const shift = position - this.starts[latest];
        const parts = this.argumentCounts[latest];
        this.#add(engine, this.commands[latest], this.bounds[latest], position, parts, shift);
        position += shift;
        if (this.repeats[this.count - 1] === 1) position = this.#addCopies(position, end);
        continue;
      }
      const count = parser.next(bytes, position, end);
      if (count === needMore || count === protocolError) {
        this.end = count === needMore ? 'incomplete' : 'broken';
        break;
      }
      if (count > argumentsMax || (count > 0 && parser.source !== bytes)) {
        this.position = position;
        return count;
      }
      if (count > 0) {
        const command = engine.registry.find(bytes, parser.bounds[0], parser.bounds[1]);
        this.#add(engine, command, parser.bounds, position, count, 0);
      }
      position = parser.position;
      // Two requests with the same command and key are often followed by more of that kind.
      if (count > 0 && this.repeats[this.count - 1] === 1) {
        position = this.#addCopies(position, end);
      }
    }
    this.position = position;
    return 0;
  }

  /** Starts a new batch over `bytes`. */
  begin(bytes: Uint8Array): void {
    this.bytes = bytes;
    this.count = 0;
    this.#keys = 0;
    this.alike = 0;
    this.end = 'full';
  }

  get isFull(): boolean {
    return this.count === requestsMax;
  }

  /**
   * True if all requests have the same command, key and argument count, and the command has a batch
   * handler, which runs many such requests in one call. That handler looks up the key itself, so no
   * prefetch is needed.
   */
  get isRow(): boolean {
    return this.alike === this.count - 1 && this.commands[0]?.runSimilar !== undefined;
  }

  /**
   * Adds the request in bytes[start, end). Returns false if the range does not hold exactly one
   * request that can be batched.
   */
  addOne(engine: Engine, parser: RequestParser, start: number, end: number): boolean {
    const { bytes } = this;
    const count = parser.next(bytes, start, end);
    if (count === needMore || count === protocolError) parser.forget();
    const isOne = count > 0 && parser.position === end && parser.source === bytes;
    if (!isOne || count > argumentsMax) return false;
    const command = engine.registry.find(bytes, parser.bounds[0], parser.bounds[1]);
    this.#add(engine, command, parser.bounds, start, count, 0);
    return true;
  }

  /** Loads request `i` into the context and passes its precomputed hashes to the hasher. */
  open({ context, keyspace }: Engine, i: number): void {
    const { hasher } = keyspace;
    const { bytes } = this;
    const bounds = this.bounds[i];
    context.args.set(bytes, bounds, this.argumentCounts[i]);
    const command = this.commands[i];
    if (this.keyed[i] === 0 || command === undefined) return;
    const key = 2 * command.firstKey;
    hasher.know(bytes, bounds[key], bounds[key + 1], this.hashes[i]);
    const member = 2 * this.sought[i];
    if (member === 0) return;
    hasher.knowMember(bounds[member], bounds[member + 1], this.memberHashes[i]);
  }

  /** Returns how many consecutive requests from `i` on share a command, key and argument count. */
  countSimilarFrom(i: number): number {
    let end = i + 1;
    while (end < this.count && this.repeats[end] === 1) end++;
    return end - i;
  }

  /** Prefetches the keys and members. This pays off only if the batch has several requests. */
  preload(engine: Engine, db: Database): void {
    if (this.#keys > 0) engine.stats.prefetchBatches++;
    engine.stats.prefetchedKeys += this.#keys;
    db.prefetchRecords(this.#keyHashes, this.#keys, this.#keyRefs, this.#places);
    if (this.#seekMembers(engine) > 0) this.#preloadMembers(engine);
  }

  /** Finds the hash tables in which a member will be looked up, and returns their number. */
  #seekMembers({ keyspace }: Engine): number {
    const { arena, hasher } = keyspace;
    let found = 0;
    for (let i = 0; i < this.count; i++) {
      const command = this.commands[i];
      if (this.keyed[i] === 0 || command === undefined) continue;
      const ref = this.#keyRefs[this.#firstKeys[i]];
      const count = this.argumentCounts[i];
      let member = command.firstKey + 1;
      if (ref === 0 || member >= count || command.lastKey !== command.firstKey) continue;
      const encoding = encodingOf(arena, ref);
      if (encoding !== encodings.table && encoding !== encodings.skiplist) continue;
      let table = rootOf(arena, ref);
      if (encoding === encodings.skiplist) {
        // In `ZADD key score member`, the member comes after the score. Requests such as
        // `ZRANGE key start stop` name no member, so they are skipped.
        if (command.isWrite && count === member + 2) member++;
        else if (count !== member + 1) continue;
        table = arena.i32(table, zsetRootWords.table);
      }
      const bounds = this.bounds[i];
      this.sought[i] = member;
      this.memberHashes[i] = hasher.hash(this.bytes, bounds[2 * member], bounds[2 * member + 1]);
      this.#memberRefs[i] = table;
      found++;
    }
    return found;
  }

  #preloadMembers({ keyspace }: Engine): void {
    const { arena, tables } = keyspace;
    const refs = this.#memberRefs;
    const places = this.#places;
    for (let i = 0; i < this.count; i++) {
      places[i] = this.sought[i] === 0 ? 0 : tables.home(refs[i], this.memberHashes[i]);
    }
    arena.loadAll(places, this.count);
    for (let i = 0; i < this.count; i++) {
      if (this.sought[i] !== 0) refs[i] = tables.candidate(refs[i], this.memberHashes[i]);
      else refs[i] = 0;
    }
    arena.loadAll(refs, this.count);
  }

  /**
   * Returns true if the request at `at` is complete and has the same command name and argument
   * lengths as the previous one, so that it need not be parsed.
   */
  #isLikeLatest(at: number, end: number): boolean {
    const latest = this.count - 1;
    if (latest < 0) return false;
    const view = sourceView(this.bytes);
    const bounds = this.bounds[latest];
    const boundsEnd = 2 * this.argumentCounts[latest];
    const start = this.starts[latest];
    const shift = at - start;
    // The new request must directly follow the previous one. With an empty request between them,
    // `shift` would be larger than the previous request's length.
    if (bounds[boundsEnd - 1] + 2 !== at || at + shift > end) return false;
    let from = start;
    for (let i = 2; i < boundsEnd; i += 2) {
      const to = bounds[i];
      if (!repeatsWords(view, from, to, shift)) return false;
      from = bounds[i + 1];
    }
    return boundsEnd > 2;
  }

  /** Adds a request. Its argument bounds are the offsets in `from`, each increased by `shift`. */
  #add(
    engine: Engine,
    command: Command | undefined,
    from: Int32Array,
    start: number,
    count: number,
    shift: number,
  ): void {
    const i = this.count++;
    const { bytes } = this;
    const to = this.bounds[i];
    for (let k = 0; k < 2 * count; k++) to[k] = from[k] + shift;
    this.argumentCounts[i] = count;
    this.starts[i] = start;
    this.commands[i] = command;
    this.keyed[i] = 0;
    this.repeats[i] = 0;
    this.sought[i] = 0;
    if (command === undefined || command.firstKey <= 0 || command.firstKey >= count) return;
    const first = command.firstKey;
    const last = command.lastKey < 0 ? count + command.lastKey : command.lastKey;
    if (first === last && this.#isLatestKey(to[2 * first], to[2 * first + 1])) {
      this.hashes[i] = this.#keyHashes[this.#keys - 1];
      this.keyed[i] = 1;
      this.#firstKeys[i] = this.#keys - 1;
      if (command === this.commands[i - 1] && count === this.argumentCounts[i - 1]) {
        this.repeats[i] = 1;
        this.alike++;
      }
      return;
    }
    const { hasher } = engine.keyspace;
    for (let k = first; k <= last && k < count && this.#keys < keysMax; k += command.keyStep) {
      const hash = hasher.hash(bytes, to[2 * k], to[2 * k + 1]);
      this.#latestStart = to[2 * k];
      this.#latestEnd = to[2 * k + 1];
      this.#keyHashes[this.#keys++] = hash;
      if (k !== first) continue;
      this.hashes[i] = hash;
      this.keyed[i] = 1;
      this.#firstKeys[i] = this.#keys - 1;
    }
  }

  /**
   * Starting at `at`, adds requests for as long as they are copies of the batch's last request. A
   * copy can differ in the content of its last argument, unless that argument is the key. The
   * argument's length must match, so all bounds shift by the same amount. Returns the offset of the
   * first request that was not added.
   */
  #addCopies(at: number, end: number): number {
    const { bytes } = this;
    const latest = this.count - 1;
    const length = at - this.starts[latest];
    const parts = this.argumentCounts[latest];
    const boundsCount = 2 * parts;
    const isKeyLast = this.commands[latest]?.firstKey === parts - 1;
    const same = isKeyLast ? length : this.bounds[latest][boundsCount - 2] - this.starts[latest];
    let start = at;
    while (
      this.count < requestsMax &&
      start + length <= end &&
      bytesEqual(bytes, start - length, start - length + same, bytes, start, start + same)
    ) {
      const i = this.count++;
      const from = this.bounds[i - 1];
      const to = this.bounds[i];
      for (let k = 0; k < boundsCount; k++) to[k] = from[k] + length;
      this.argumentCounts[i] = parts;
      this.starts[i] = start;
      this.commands[i] = this.commands[latest];
      this.hashes[i] = this.hashes[latest];
      this.keyed[i] = 1;
      this.repeats[i] = 1;
      this.sought[i] = 0;
      this.#firstKeys[i] = this.#firstKeys[latest];
      start += length;
    }
    this.alike += (start - at) / length;
    return start;
  }

  /**
   * Returns true if bytes[start, end) equal the most recently hashed key, as when many requests
   * push to one list. Compares backwards because keys usually differ at the end.
   */
  #isLatestKey(start: number, end: number): boolean {
    const { bytes } = this;
    if (this.#keys === 0) return false;
    let other = this.#latestEnd;
    if (end - start !== other - this.#latestStart) return false;
    for (let at = end; at > start;) if (bytes[--at] !== bytes[--other]) return false;
    return true;
  }
}

/**
 * Returns true if the bytes in [start, end) are repeated `shift` bytes later. The range must be at
 * least four bytes long.
 */
function repeatsWords(view: DataView, start: number, end: number, shift: number): boolean {
  const last = end - 4;
  for (let at = start; at < last; at += 4) {
    if (view.getInt32(at, true) !== view.getInt32(at + shift, true)) return false;
  }
  return view.getInt32(last, true) === view.getInt32(last + shift, true);
}
