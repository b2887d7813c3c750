/**
 * Writes a data set as commands, for an AOF base file that is not in RDB format. The writer works
 * in steps and reads from a `View` (the live data or a snapshot). The databases in that view must
 * not change until the writer finishes.
 *
 *   begin(databases) ──▶ step(units) until it returns true
 *
 *   SELECT 0 ∙ SET a 1 ∙ PEXPIREAT a … ∙ RPUSH l … (64 elements) ∙ RPUSH l … ∙ SELECT 3 ∙ …
 *
 * A unit of work is one key, or up to 64 elements of a large value (element-batch.ts).
 */
import { type DatabaseRoots, KeyWalk } from '../../../storage/keyspace/key-walk.ts';
import type { View } from '../../../storage/memory/view.ts';
import { Element } from '../../../storage/structures/element.ts';
import { startOf } from '../../../storage/structures/floating-listpack.ts';
import { count as integerCount } from '../../../storage/structures/intset.ts';
import { firstAt, count as listpackCount, readOne } from '../../../storage/structures/listpack.ts';
import { isPlain } from '../../../storage/structures/quicklist.ts';
import { QuicklistCursor } from '../../../storage/structures/quicklist-cursor.ts';
import { readKey, tailOf } from '../../../storage/structures/record.ts';
import { recordCount } from '../../../storage/structures/table-layout.ts';
import { countFilled } from '../../../storage/values/form.ts';
import { HashCursor } from '../../../storage/values/hash-cursor.ts';
import { listLength } from '../../../storage/values/list.ts';
import { blockHeadBytes } from '../../../storage/values/records.ts';
import { SetCursor } from '../../../storage/values/set-cursor.ts';
import {
  producedMark,
  producedTexts,
  textsWithConsumers,
} from '../../../storage/values/stream/produced-text.ts';
import { countTimed } from '../../../storage/values/timed-fields.ts';
import { hasTimes, isListpack } from '../../../storage/values/timed-root.ts';
import {
  encodingOf,
  encodings,
  exactExpiryOf,
  expires,
  integerHigh,
  integerLow,
  isNoEvict,
  rootOf,
  type TypeTag,
  typeOf,
  types,
  valueAt,
} from '../../../storage/values/value.ts';
import { ZsetCursor, zsetRootWords } from '../../../storage/values/zset/zset-cursor.ts';
import type { ByteSink } from '../rdb/byte-sink.ts';
import { PayloadWriter } from '../rdb/payload.ts';
import { codecOfTag, type TypeRewriter } from '../type-codecs.ts';
import { type BatchedCommand, ElementBatch, elementsPerCommand } from './element-batch.ts';
import { RequestOutput } from './request-output.ts';
import { hasGroupsWithin, StreamCommands } from './stream-commands.ts';

/** Maximum number of strings per MSET when `joinsStrings` is set. */
const stringsPerCommand = 32;
/** Maximum size of a key plus value in an MSET, so that a full batch fits in a RequestOutput. */
const joinedBytesMax = 1900;
/** The server that runs a RESTORE serves no client meanwhile. */
const restoredBytesMax = 8 * 1024 * 1024;
/** The encodings in which each element has a block of its own. */
const elementEncodings: readonly number[] = [
  encodings.table,
  encodings.timedTable,
  encodings.skiplist,
];

export interface BaseCommandsOptions {
  /**
   * If true, commands of Redis 8.8 are added to restore a stream's idempotent producer (IDMP) state
   * and the pending entries that XNACK released.
   */
  readonly usesRedis88?: boolean;
  /** Unix seconds for a leading timestamp annotation; 0 for none. */
  readonly stampSeconds: number;
  /** Source code of the function libraries, one character per byte. */
  readonly libraries?: readonly string[];
  /** Commands that recreate the state that is not stored in keys. */
  readonly auxiliaryCommands?: readonly (readonly string[])[];
  /** Metadata about the data set. Each string is written as the argument of a PING command. */
  readonly pings?: readonly string[];
  /** Slot imports in progress, as arguments of CLUSTER SYNCSLOTS ESTABLISH. */
  readonly slotImports?: readonly (readonly string[])[];
  /**
   * If true, strings that have no expiry are batched into MSET commands. All keys must be in one
   * hash slot. When a Valkey node receives the commands, batching cuts its CPU time by a third.
   * The other strings get their expiry with SET, instead of a second command.
   */
  readonly joinsStrings?: boolean;
  /**
   * If true, a stream with consumer groups is written as one RESTORE, which keeps the times of its
   * consumers. A large one is followed by PINGs with these times instead.
   */
  readonly restoresGroups?: boolean;
}

/** The kind of value that `step` is writing. */
type Work = 'none' | 'list' | 'hash' | 'set' | 'zset' | 'stream' | 'registered';

export class BaseCommands {
  /** Keys written. */
  keys = 0;
  readonly #view: View;
  readonly #options: BaseCommandsOptions;
  readonly #output: RequestOutput;
  readonly #batch: ElementBatch;
  readonly #walk: KeyWalk;
  readonly #key = new Element();
  readonly #element = new Element();
  readonly #list: QuicklistCursor;
  readonly #hash: HashCursor;
  readonly #set: SetCursor;
  readonly #zset: ZsetCursor;
  readonly #stream: StreamCommands;
  readonly #rewriters = new Map<TypeTag, TypeRewriter | undefined>();
  #rewriter: TypeRewriter | undefined;
  #payloads: PayloadWriter | undefined;
  #databases: readonly DatabaseRoots[] = [];
  /** Index of the next database to write. */
  #next = 0;
  #work: Work = 'none';
  /** The record (key and value) being written, and the number of its elements still to write. */
  #ref = 0;
  #left = 0;
  /** For a list in listpack encoding, the listpack and the position of the next element. */
  #listpack = 0;
  #at = 0;
  #produced: Iterator<string> | undefined;
  /**
   * The arguments of the next MSET. Each key and value is encoded into this buffer as soon as it is
   * read. The buffer is written out after the MSET header, once the number of arguments is known.
   */
  readonly #pairs: RequestOutput | undefined;
  #pairCount = 0;

  constructor(view: View, sink: ByteSink, options: BaseCommandsOptions) {
    this.#view = view;
    this.#options = options;
    this.#output = new RequestOutput(sink);
    this.#pairs = options.joinsStrings === true ? new RequestOutput(sink) : undefined;
    this.#batch = new ElementBatch(this.#output);
    this.#walk = new KeyWalk(view);
    this.#list = new QuicklistCursor(view);
    this.#hash = new HashCursor(view);
    this.#set = new SetCursor(view);
    this.#zset = new ZsetCursor(view);
    this.#stream = new StreamCommands(view, this.#output, options.usesRedis88 === true);
  }

  begin(databases: readonly DatabaseRoots[]): void {
    this.#databases = databases;
    const { stampSeconds } = this.#options;
    if (stampSeconds > 0) this.#output.line(`#TS:${stampSeconds}`);
    for (const text of this.#options.pings ?? []) this.#ping(text);
    for (const words of this.#options.slotImports ?? []) {
      this.#output.head(3 + words.length);
      for (const word of ['CLUSTER', 'SYNCSLOTS', 'ESTABLISH', ...words]) this.#output.text(word);
    }
    for (const code of this.#options.libraries ?? []) {
      this.#output.head(3);
      this.#output.text('FUNCTION');
      this.#output.text('LOAD');
      this.#output.text(code);
    }
    for (const words of this.#options.auxiliaryCommands ?? []) {
      this.#output.head(words.length);
      for (const word of words) this.#output.text(word);
    }
  }

  /** Starts the commands of a single record. Use it instead of `begin`. */
  beginKey(ref: number): void {
    this.#record(ref);
  }

  #ping(text: string): void {
    this.#output.head(2);
    this.#output.text('PING');
    this.#output.text(text);
  }

  /** Writes up to `units` units. Returns true once everything is written and flushed. */
  step(units: number): boolean {
    this.#view.beginStep?.();
    for (let left = units; left > 0 && this.#view.isSpent !== true; left--) {
      if (this.#work !== 'none') this.#command();
      else if (!this.#nextKey()) {
        this.#output.flush();
        return true;
      }
    }
    return false;
  }

  /** Starts the next key. Returns false if none is left. */
  #nextKey(): boolean {
    while (this.#walk.isDone) {
      this.#joined();
      if (this.#next === this.#databases.length) return false;
      this.#beginDatabase(this.#databases[this.#next++]);
    }
    const ref = this.#walk.next();
    if (ref !== 0) this.#record(ref);
    return true;
  }

  #beginDatabase(roots: DatabaseRoots): void {
    if (!this.#walk.begin(roots)) return;
    this.#output.head(2);
    this.#output.text('SELECT');
    this.#output.text(String(roots.index));
  }

  #record(ref: number): void {
    const view = this.#view;
    this.#ref = ref;
    this.keys++;
    readKey(view, ref, this.#key);
    const type = typeOf(view, ref);
    if (this.#pairs !== undefined && type === types.string && this.#mayJoin(ref)) {
      this.#stringAndKey(ref, this.#pairs);
      if (++this.#pairCount === stringsPerCommand) this.#joined();
      return;
    }
    if (type === types.string) {
      this.#string(ref);
      return;
    }
    if (type === types.list) this.#beginList(ref);
    else if (type === types.hash) this.#beginHash(ref);
    else if (type === types.set) this.#beginSet(ref);
    else if (type === types.zset) this.#beginZset(ref);
    else if (type === types.stream) this.#beginStream(ref);
    else this.#beginRegistered(type, ref);
    this.#command();
  }

  #mayJoin(ref: number): boolean {
    const view = this.#view;
    const encoding = encodingOf(view, ref);
    let bytes = this.#key.end - this.#key.start;
    if (encoding === encodings.block) bytes += view.i32(rootOf(view, ref), 0);
    else if (encoding !== encodings.int) bytes += tailOf(view, ref);
    return bytes <= joinedBytesMax && !expires(view, ref) && !isNoEvict(view, ref);
  }

  /** Writes the pending MSET, if any. */
  #joined(): void {
    if (this.#pairCount === 0) return;
    this.#output.head(1 + 2 * this.#pairCount);
    this.#output.text('MSET');
    this.#output.flush();
    this.#pairs?.flush();
    this.#pairCount = 0;
  }

  #string(ref: number): void {
    const output = this.#output;
    const mayJoin = this.#pairs !== undefined && !isNoEvict(this.#view, ref);
    const expiryMs = mayJoin && expires(this.#view, ref) ? exactExpiryOf(this.#view, ref) : 0;
    output.head(expiryMs > 0 ? 5 : 3);
    output.text('SET');
    this.#stringAndKey(ref, output);
    if (expiryMs <= 0) {
      this.#attributes(ref);
      return;
    }
    output.text('PXAT');
    output.text(String(expiryMs));
  }

  #stringAndKey(ref: number, output: RequestOutput): void {
    const view = this.#view;
    const encoding = encodingOf(view, ref);
    output.element(this.#key);
    if (encoding === encodings.int) {
      this.#element.setInt64(integerLow(view, ref), integerHigh(view, ref));
      output.element(this.#element);
      return;
    }
    if (encoding === encodings.block) {
      const root = rootOf(view, ref);
      const start = view.base(root) + blockHeadBytes;
      output.bytes(view.bytes(root), start, start + view.i32(root, 0));
      return;
    }
    const length = tailOf(view, ref);
    const bytes = view.bytes(ref);
    const start = view.base(ref) + valueAt(view, ref);
    output.bytes(bytes, start, start + length);
  }

  /** Writes a RESTORE command. It is used for values that no other command can recreate exactly. */
  #payload(ref: number): void {
    this.#payloads ??= new PayloadWriter({ arena: this.#view });
    // A stream's producers follow as PINGs.
    this.#payloads.write(ref, true, true);
    readKey(this.#view, ref, this.#key);
    this.#head('RESTORE', 2);
    this.#output.text('0');
    this.#output.bytes(this.#payloads.bytes, 0, this.#payloads.length);
  }

  /** Writes the key's NO-EVICT mark and expiry time, if it has them. */
  #attributes(ref: number): void {
    if (isNoEvict(this.#view, ref)) {
      readKey(this.#view, ref, this.#key);
      this.#output.head(4);
      this.#output.text('BLESS');
      this.#output.text('SET');
      this.#output.element(this.#key);
      this.#output.text('NO-EVICT');
    }
    if (!expires(this.#view, ref)) return;
    readKey(this.#view, ref, this.#key);
    this.#output.head(3);
    this.#output.text('PEXPIREAT');
    this.#output.element(this.#key);
    this.#output.text(String(exactExpiryOf(this.#view, ref)));
  }

  // Collections: a series of commands, then the expiry.

  #beginList(ref: number): void {
    const view = this.#view;
    const root = rootOf(view, ref);
    this.#work = 'list';
    this.#left = listLength(view, ref);
    this.#listpack = encodingOf(view, ref) === encodings.quicklist ? 0 : root;
    if (this.#listpack === 0) this.#list.start(view, root, true);
    else this.#at = firstAt(view, root, startOf(view, root));
  }

  #beginHash(ref: number): void {
    const view = this.#view;
    const root = rootOf(view, ref);
    this.#work = 'hash';
    if (hasTimes(view, ref)) this.#left = countTimed(view, ref);
    else if (encodingOf(view, ref) === encodings.form) this.#left = countFilled(view, root);
    else if (isListpack(view, ref)) this.#left = listpackCount(view, root) / 2;
    else this.#left = recordCount(view, root);
    this.#hash.begin(ref);
  }

  #beginSet(ref: number): void {
    const view = this.#view;
    const root = rootOf(view, ref);
    const encoding = encodingOf(view, ref);
    this.#work = 'set';
    if (encoding === encodings.intset) this.#left = integerCount(view, root);
    else if (encoding === encodings.listpack) this.#left = listpackCount(view, root);
    else if (hasTimes(view, ref)) this.#left = countTimed(view, ref);
    else this.#left = recordCount(view, root);
    this.#set.begin(ref);
  }

  #beginZset(ref: number): void {
    const view = this.#view;
    const root = rootOf(view, ref);
    const isLarge = encodingOf(view, ref) === encodings.skiplist;
    this.#work = 'zset';
    this.#left = isLarge
      ? recordCount(view, view.i32(root, zsetRootWords.table))
      : listpackCount(view, root) / 2;
    this.#zset.seek(ref, 0);
  }

  #beginRegistered(tag: TypeTag, ref: number): void {
    if (!this.#rewriters.has(tag)) {
      this.#rewriters.set(tag, codecOfTag(tag).createRewriter(this.#view, this.#output));
    }
    this.#rewriter = this.#rewriters.get(tag);
    this.#rewriter?.begin(rootOf(this.#view, ref));
    this.#work = 'registered';
  }

  #registeredCommand(): void {
    if (this.#rewriter === undefined) this.#payload(this.#ref);
    else if (!this.#rewriter.step(this.#readKey)) return;
    this.#end();
  }

  readonly #readKey = (): Element => {
    readKey(this.#view, this.#ref, this.#key);
    return this.#key;
  };

  #beginStream(ref: number): void {
    this.#work = 'stream';
    // Copy the key, because reading a large consumer group can evict it from the snapshot's cache.
    const { bytes, end, start } = this.#key;
    this.#key.setString(bytes.slice(start, end), 0, end - start);
    if (this.#options.restoresGroups && hasGroupsWithin(this.#view, ref, restoredBytesMax)) {
      this.#payload(ref);
      this.#produced = producedTexts(this.#view, ref);
    } else this.#stream.begin(ref);
  }

  /**
   * Writes the stream's next command. After the last command, writes the stream's idempotent
   * producer (IDMP) state as PINGs.
   */
  #streamCommand(): void {
    if (this.#produced === undefined && this.#stream.write(this.#key)) return;
    const texts = this.#options.restoresGroups ? textsWithConsumers : producedTexts;
    this.#produced ??= texts(this.#view, this.#ref);
    const next = this.#produced.next();
    if (next.done !== true) {
      this.#ping(producedMark + next.value);
      return;
    }
    this.#produced = undefined;
    this.#end();
  }

  /** Writes one command with the next elements. */
  #command(): void {
    if (this.#work === 'stream') {
      this.#streamCommand();
      return;
    }
    if (this.#work === 'registered') {
      this.#registeredCommand();
      return;
    }
    if (this.#work === 'none') return;
    if (this.#work === 'hash' && hasTimes(this.#view, this.#ref)) this.#singly(this.#timedField);
    else if (this.#work === 'set' && hasTimes(this.#view, this.#ref)) {
      this.#singly(this.#timedMember);
    } else this.#left -= this.#batch.write(this.#batched[this.#work], this.#left);
    if (this.#left === 0) this.#end();
  }

  /** Writes the next elements, each with commands of its own. */
  #singly(write: (this: BaseCommands) => void): void {
    for (let i = 0; i < elementsPerCommand && this.#left > 0; i++) {
      write.call(this);
      this.#recycle();
      this.#left--;
      if (this.#view.isSpent === true) return;
    }
  }

  /** Finishes a collection by writing its expiry. */
  #end(): void {
    this.#work = 'none';
    this.#attributes(this.#ref);
  }

  #head(name: string, words: number): void {
    this.#output.head(2 + words);
    this.#output.text(name);
    this.#output.element(this.#key);
  }

  readonly #batched: Readonly<Record<'list' | 'hash' | 'set' | 'zset', BatchedCommand>> = {
    list: { name: 'RPUSH', wordsPerElement: 1, key: this.#readKey, next: (to) => this.#item(to) },
    hash: { name: 'HMSET', wordsPerElement: 2, key: this.#readKey, next: (to) => this.#field(to) },
    set: { name: 'SADD', wordsPerElement: 1, key: this.#readKey, next: (to) => this.#member(to) },
    zset: { name: 'ZADD', wordsPerElement: 2, key: this.#readKey, next: (to) => this.#scored(to) },
  };

  /** Called between elements. Those of a listpack share a block, which is still needed. */
  #recycle(): void {
    const view = this.#view;
    if (view.isSpent !== true) return;
    const encoding = encodingOf(view, this.#ref);
    const hasOwnBlocks =
      encoding === encodings.quicklist
        ? isPlain(view, this.#list.nodeRef)
        : elementEncodings.includes(encoding);
    if (hasOwnBlocks) view.recycle?.();
  }

  #item(output: RequestOutput): void {
    if (this.#listpack === 0) {
      this.#list.next();
      this.#list.read(this.#element);
    } else {
      this.#at = readOne(this.#view, this.#listpack, this.#at, this.#element);
    }
    output.element(this.#element);
    this.#recycle();
  }

  #field(output: RequestOutput): void {
    this.#hash.next();
    output.element(this.#hash.field);
    output.element(this.#hash.value);
    this.#recycle();
  }

  /**
   * For a hash that has field TTLs, writes one field, followed by its expiry time if it has one.
   */
  #timedField(): void {
    const view = this.#view;
    const output = this.#output;
    const hash = this.#hash;
    readKey(view, this.#ref, this.#key);
    this.#head('HMSET', 2);
    hash.next();
    const { field, time, value } = hash;
    output.element(field);
    output.element(value);
    if (time < 0) return;
    // Copy the field's name, because reading the key again may invalidate `field.bytes`.
    const name = field.bytes.slice(field.start, field.end);
    readKey(view, this.#ref, this.#key);
    this.#head('HPEXPIREAT', 4);
    output.text(String(time));
    output.text('FIELDS');
    output.text('1');
    output.bytes(name, 0, name.length);
  }

  #member(output: RequestOutput): void {
    this.#set.next();
    output.element(this.#set.member);
    this.#recycle();
  }

  /** For a set that has member TTLs, writes one member with its expiry time if it has one. */
  #timedMember(): void {
    const set = this.#set;
    set.next();
    // Copy the member, because reading the key again may invalidate `member.bytes`.
    const member = set.member.bytes.slice(set.member.start, set.member.end);
    const options = set.time < 0 ? [] : ['PXAT', String(set.time), 'MEMBERS', '1'];
    readKey(this.#view, this.#ref, this.#key);
    this.#head(options.length === 0 ? 'SADD' : 'SADDEX', options.length + 1);
    for (const word of options) this.#output.text(word);
    this.#output.bytes(member, 0, member.length);
  }

  #scored(output: RequestOutput): void {
    output.score(this.#zset.score());
    output.element(this.#zset.member);
    this.#recycle();
    this.#zset.next();
  }
}
