/**
 * Builds one value from an RDB file or a DUMP payload, incrementally as the bytes arrive. The
 * result is a record: the block of memory that represents a key and its value.
 *
 *   begin(type, key) ──▶ step(), unit by unit, until it returns `whole` ──▶ take()
 *
 * A unit is one string, one pair or one list node. Nothing is built until the whole unit has
 * arrived, so an incomplete unit can be read again later (rdb-input.ts).
 *
 * For any input, the result is a valid value: lengths, counts and uniqueness are verified. If
 * `sanitize-dump-payload` is off, a listpack is not checked for duplicates or sort order, because
 * such errors are harmless.
 *
 * The value's encoding is chosen by the currently configured size limits, as when Redis 7.2 loads a
 * file.
 *
 * The reader owns the record until `take` is called.
 */
import { unreachable } from '../../../common/base/assert.ts';
import { isInt64, parseDoubleLoosely } from '../../../common/base/number.ts';
import type { Arena } from '../../../storage/memory/arena.ts';
import { byteLength as listpackBytes } from '../../../storage/structures/listpack.ts';
import { acceptListpack } from '../../../storage/structures/listpack-check.ts';
import { containerPacked, containerPlain } from '../../../storage/structures/quicklist.ts';
import { listLength } from '../../../storage/values/list.ts';
import {
  encodingOf,
  encodings,
  rootOf,
  setEncoding,
  setRoot,
  types,
} from '../../../storage/values/value.ts';
import type { Values } from '../../../storage/values/values.ts';
import { putFlags } from '../../../storage/values/zset/zset.ts';
import { ZsetLoader } from '../../../storage/values/zset/zset-loader.ts';
import { Expansion, expansionBytesDefault, expansionRefusal } from './expansion.ts';
import { ListpackContent } from './listpack-content.ts';
import { PackedReader } from './packed-reader.ts';
import { missing, type RdbInput, RdbString, stringBytesMax } from './rdb-input.ts';
import { RegisteredReader } from './registered-values.ts';
import { decodeRoaring } from './roaring.ts';
import { SmallSetReader, smallSetMax } from './small-set.ts';
import { StreamReader } from './stream-reader.ts';
import { TemplateReader } from './template-reader.ts';
import { TimedReader } from './timed-reader.ts';
import { type CountedType, numberOf, type RdbType, rdbTypeNames, valueTypes } from './types.ts';
import { empty, more, ValueBuilder, type ValueBuilderHost, whole } from './value-builder.ts';

/** The smallest configurable size limit of a list node. */
const soleBytesMax = 4096;
const duplicateMembers = 'Duplicate set members detected';
/** Typical listpack overhead per member. */
const entryOverheadBytes = 2;
/** Maximum preallocation for a set's listpack. */
const listpackRoomMax = 8192;
/** Number of sorted set members that one `step` call inserts into the tree. */
const orderedAtOnce = 84;

/** Length bytes that stand for special scores in the text encoding. */
const scoreTexts = { nan: 253, infinity: 254, negativeInfinity: 255 } as const;

export class ValueReader {
  readonly templates: TemplateReader;
  expansion: Expansion;
  readonly #arena: Arena;
  readonly #values: Values;
  readonly #input: RdbInput;
  readonly #builder: ValueBuilder;
  readonly #packed: PackedReader;
  readonly #streams: StreamReader;
  readonly #timed: TimedReader;
  readonly #registered: RegisteredReader;
  readonly #content: ListpackContent;
  /** The current member, field or node, and its associated value. */
  readonly #first = new RdbString();
  readonly #second = new RdbString();
  readonly #smallSets: SmallSetReader;
  readonly #zsetLoader: ZsetLoader;
  /**
   * A large sorted set is loaded in two phases. `#isLoading` is true if the members are added
   * through `#zsetLoader`. `#isOrdering` is true during the second phase, which builds the set's
   * tree.
   */
  #isLoading = false;
  #isOrdering = false;
  /**
   * Initialized to NaN, so that V8 stores this field as a double from the start. With an integer as
   * the initial value, the first fractional score would make V8 recompile the reading code.
   */
  #score = Number.NaN;
  #type: RdbType = valueTypes.string;
  /**
   * True if the list has exactly one node, which has not been read yet. The record is not created
   * until that node is read.
   */
  #mayBeSole = false;
  /**
   * True while it is still possible to read the whole set as one unit. The record is not created
   * until that has been tried.
   */
  #mayBeSmall = false;
  /** Remaining elements or nodes; -1 before the count is read. */
  #left = -1;

  constructor(host: ValueBuilderHost, input: RdbInput) {
    this.#arena = host.arena;
    this.#values = host.values;
    this.#input = input;
    this.#builder = new ValueBuilder(host);
    this.templates = new TemplateReader(this.#builder, input);
    this.expansion = new Expansion(expansionBytesDefault, input);
    this.#packed = new PackedReader(this.#builder, input);
    this.#streams = new StreamReader(this.#builder, input);
    this.#timed = new TimedReader(this.#builder, input);
    this.#registered = new RegisteredReader(this.#builder, input);
    this.#content = new ListpackContent(host.arena, host.hasher);
    this.#smallSets = new SmallSetReader(input);
    this.#zsetLoader = new ZsetLoader(host);
  }

  /** Whether listpacks are checked for duplicates. */
  set sanitizes(isOn: boolean) {
    this.#packed.sanitizes = isOn;
  }

  /** The type of the latest value. */
  get type(): RdbType {
    return this.#type;
  }

  /** Number of values that were checked for duplicates. Each stream node counts as one value. */
  get sanitized(): number {
    return this.#packed.sanitized + (this.#packed.sanitizes ? this.#streams.nodes : 0);
  }

  /**
   * Starts a value. The key's bytes must stay valid until the value is complete. If `expires` is
   * set, the record has room for an expiry time, which the caller must fill in.
   */
  begin(type: RdbType, key: Uint8Array, start: number, end: number, expires: boolean): void {
    this.#type = type;
    this.#builder.setKey(key, start, end, expires);
    this.#streams.begin();
    this.#timed.begin();
    this.#registered.begin();
    this.templates.begin();
    this.#left = -1;
    this.#isOrdering = false;
    this.#mayBeSole = false;
    this.#mayBeSmall = false;
  }

  /** Continues with a copy of the key that `begin` received. */
  moveKey({ bytes, end, start }: RdbString, expires: boolean): void {
    this.#builder.setKey(bytes, start, end, expires);
  }

  /** Returns the finished record and passes its ownership to the caller. */
  take(): number {
    return this.#builder.take();
  }

  /** Frees what was built so far. */
  abandon(): void {
    this.#zsetLoader.abandon();
    this.#builder.abandon();
  }

  /**
   * Reads one unit. Returns `more` (further units follow), `whole` (finished), `empty` (no
   * elements), `missing` (more input is needed) or `broken` (invalid input).
   */
  step(): number {
    const type = this.#type;
    switch (type) {
      case valueTypes.string:
        return this.#string();
      case valueTypes.list:
      case valueTypes.set:
      case valueTypes.zset:
      case valueTypes.hash:
      case valueTypes.zset2:
      case valueTypes.listQuicklist:
      case valueTypes.listQuicklist2:
        return this.#left < 0 ? this.#count(type) : this.#element(type);
      case valueTypes.hashZipmap:
      case valueTypes.listZiplist:
      case valueTypes.setIntset:
      case valueTypes.zsetZiplist:
      case valueTypes.hashZiplist:
      case valueTypes.hashListpack:
      case valueTypes.zsetListpack:
      case valueTypes.setListpack: {
        const outcome = this.#input.string(this.#first);
        return outcome < 0 ? outcome : this.#packed.build(type, this.#first);
      }
      case valueTypes.modulePreRelease:
        return this.#input.fail('Pre-release module format not supported');
      case valueTypes.streamListpacks:
      case valueTypes.streamListpacks2:
      case valueTypes.streamListpacks3:
      case valueTypes.streamListpacks4:
      case valueTypes.streamListpacks5:
        return this.#streams.step(type);
      case valueTypes.hashTimedEarly:
      case valueTypes.hashListpackTimedEarly:
      case valueTypes.hashTimed:
      case valueTypes.hashListpackTimed:
      case valueTypes.hashTimedValkey:
      case valueTypes.setListpackTimed:
      case valueTypes.setTimed:
        return this.#timed.step(type);
      case valueTypes.templateListpack:
      case valueTypes.templateListpackRef:
      case valueTypes.templateArray:
      case valueTypes.templateArrayRef:
        return this.templates.step(type, this.expansion);
      case valueTypes.roaringBitmap:
        return this.#bitmap();
      case valueTypes.gcra:
      case valueTypes.pathHash:
        return this.#input.refuse(
          `type ${numberOf(type)} (${rdbTypeNames[type]}) is not supported`,
        );
      default:
        return this.#registered.step(type);
    }
  }

  #string(): number {
    const value = this.#first;
    const outcome = this.#input.string(value);
    if (outcome < 0) return outcome;
    this.#builder.createString(value.bytes, value.start, value.end);
    return whole;
  }

  /** Reads a Roaring bitmap as the string that has the same bits. */
  #bitmap(): number {
    const input = this.#input;
    const length = input.length();
    if (length < 0) return length;
    const outcome = input.string(this.#first);
    if (outcome < 0) return outcome;
    if (length > stringBytesMax) return input.refuse(`a bitmap of ${length} bytes is too long`);
    if (!this.expansion.allows(length)) return input.refuse(expansionRefusal);
    const bits = new Uint8Array(length);
    if (!decodeRoaring(this.#first, bits)) return input.fail('Invalid Roaring bitmap');
    this.#builder.createString(bits, 0, length);
    return whole;
  }

  /** Reads the element count and creates the collection. */
  #count(type: CountedType): number {
    const count = this.#input.length();
    if (count < 0) return count;
    if (count === 0) return empty;
    this.#left = count;
    const { hashes, sets } = this.#values;
    const builder = this.#builder;
    switch (type) {
      case valueTypes.set:
        if (count > sets.maxIntsetEntries) {
          builder.createCollection(types.set, encodings.table, this.#tableFor(count));
        } else {
          this.#mayBeSmall = count <= Math.min(smallSetMax, sets.maxListpackEntries);
          if (!this.#mayBeSmall) this.#createIntset();
        }
        break;
      case valueTypes.hash:
        if (count > hashes.maxListpackEntries) {
          builder.createCollection(types.hash, encodings.table, this.#tableFor(count));
        } else {
          builder.createCollection(types.hash, encodings.listpack, hashes.create());
        }
        break;
      case valueTypes.zset:
      case valueTypes.zset2:
        this.#createZset(count);
        break;
      case valueTypes.list:
      case valueTypes.listQuicklist:
      case valueTypes.listQuicklist2:
        // Most lists have one node, whose listpack can be used directly.
        this.#mayBeSole = count === 1 && type === valueTypes.listQuicklist2;
        if (!this.#mayBeSole) this.#createQuicklist();
        break;
      default:
        unreachable(type);
    }
    return more;
  }

  #createIntset(): void {
    const root = this.#values.sets.create(encodings.intset);
    this.#builder.createCollection(types.set, encodings.intset, root);
  }

  #createQuicklist(): void {
    const root = this.#values.lists.createQuicklist();
    this.#builder.createCollection(types.list, encodings.quicklist, root);
  }

  /**
   * Creates a table presized for `count` elements, or for fewer if `count` is implausibly large for
   * the input that is buffered but still unread.
   */
  #tableFor(count: number): number {
    return this.#builder.host.tables.createFor(this.#input.plausibleCount(count));
  }

  #createZset(count: number): void {
    const { zsets } = this.#values;
    const encoding = zsets.encodingFor(count, 0);
    const isSmall = encoding === encodings.listpack;
    const root = isSmall ? zsets.create(encoding) : zsets.createLarge(this.#tableFor(count));
    this.#builder.createCollection(types.zset, encoding, root);
    this.#isLoading = !isSmall;
    if (!isSmall) this.#zsetLoader.begin(this.#builder.ref);
  }

  #element(type: CountedType): number {
    if (this.#isOrdering) return this.#order();
    if (this.#mayBeSmall) return this.#smallSet();
    const outcome = this.#oneElement(type);
    if (outcome !== more) return outcome;
    this.#left--;
    return this.#left === 0 ? this.#finish(type) : more;
  }

  #oneElement(type: CountedType): number {
    switch (type) {
      case valueTypes.list:
        return this.#listElement();
      case valueTypes.set:
        return this.#member();
      case valueTypes.hash:
        return this.#field();
      case valueTypes.listQuicklist:
        return this.#node(containerPacked);
      case valueTypes.listQuicklist2: {
        const container = this.#input.length();
        return container < 0 ? container : this.#node(container);
      }
      case valueTypes.zset:
      case valueTypes.zset2:
        return this.#scored();
      default:
        return unreachable(type);
    }
  }

  /** Reads all members at once, or falls back to reading them one by one. */
  #smallSet(): number {
    const { listpacks, sets } = this.#values;
    // Reuse `#first` instead of a separate buffer. The arena (the data set's memory) caches a
    // DataView for only the last two buffers that it copied from, so a third buffer would evict
    // one of those views.
    const listpack = this.#first;
    const length = this.#smallSets.read(this.#left, sets.maxListpackValueBytes, listpack);
    if (length < 0) return length;
    this.#mayBeSmall = false;
    if (length === 0) {
      this.#createIntset();
      return more;
    }
    const root = listpacks.adopt(listpack.bytes, 0, length);
    this.#builder.createCollection(types.set, encodings.listpack, root);
    const isBroken = this.#smallSets.mayRepeat && this.#hasDuplicates();
    return isBroken ? this.#input.fail(duplicateMembers) : whole;
  }

  #listElement(): number {
    const element = this.#first;
    const outcome = this.#input.string(element);
    if (outcome < 0) return outcome;
    this.#values.lists.pushTail(this.#builder.ref, element.bytes, element.start, element.end);
    return more;
  }

  #member(): number {
    const member = this.#first;
    const outcome = this.#input.string(member);
    if (outcome < 0) return outcome;
    const { bytes, end, start } = member;
    const { sets } = this.#values;
    const { ref } = this.#builder;
    if (encodingOf(this.#arena, ref) === encodings.intset && !isInt64(bytes, start, end)) {
      this.#leaveIntset(member.length);
    }
    if (encodingOf(this.#arena, ref) === encodings.listpack) {
      if (member.length <= sets.maxListpackValueBytes) {
        const root = rootOf(this.#arena, ref);
        setRoot(this.#arena, ref, this.#values.listpacks.append(root, bytes, start, end));
        return more;
      }
      if (this.#hasDuplicates()) return this.#input.fail(duplicateMembers);
      sets.convert(ref, encodings.table);
    }
    return sets.add(ref, bytes, start, end) ? more : this.#input.fail(duplicateMembers);
  }

  /** Converts the intset to another encoding when the first non-integer member is read. */
  #leaveIntset(length: number): void {
    const { listpacks, sets } = this.#values;
    const { ref } = this.#builder;
    const had = sets.count(ref);
    if (had + this.#left > sets.maxListpackEntries) {
      sets.convert(ref, encodings.table);
      const expected = this.#input.plausibleCount(this.#left);
      this.#builder.host.tables.reserve(rootOf(this.#arena, ref), expected);
    } else if (had > 0) {
      sets.convert(ref, encodings.listpack);
    } else {
      this.#arena.free(rootOf(this.#arena, ref));
      const room = Math.min(this.#left * (length + entryOverheadBytes), listpackRoomMax);
      setRoot(this.#arena, ref, listpacks.create(room));
      setEncoding(this.#arena, ref, encodings.listpack);
    }
  }

  /** Returns true if the listpack has duplicates. Its members were appended without that check. */
  #hasDuplicates(): boolean {
    return this.#content.hasDuplicates(rootOf(this.#arena, this.#builder.ref), false);
  }

  #field(): number {
    const field = this.#first;
    const value = this.#second;
    const outcome = this.#input.string(field);
    if (outcome < 0) return outcome;
    const valueOutcome = this.#input.string(value);
    if (valueOutcome < 0) return valueOutcome;
    const isNew = this.#values.hashes.set(
      this.#builder.ref,
      field.bytes,
      field.start,
      field.end,
      value.bytes,
      value.start,
      value.end,
    );
    if (isNew) return more;
    const isSmall = encodingOf(this.#arena, this.#builder.ref) === encodings.listpack;
    return this.#input.fail(isSmall ? 'Hash with dup elements' : 'Duplicate hash fields detected');
  }

  #scored(): number {
    const member = this.#first;
    const outcome = this.#input.string(member);
    if (outcome < 0) return outcome;
    const scoreOutcome = this.#type === valueTypes.zset2 ? this.#binaryScore() : this.#textScore();
    if (scoreOutcome < 0) return scoreOutcome;
    if (Number.isNaN(this.#score)) return this.#input.fail('Zset with NAN score detected');
    if (this.#addScored(member)) return more;
    return this.#input.fail('Duplicate zset fields detected');
  }

  #addScored({ bytes, end, start }: RdbString): boolean {
    const { zsets } = this.#values;
    const { ref } = this.#builder;
    const score = this.#score;
    if (this.#isLoading) return this.#zsetLoader.add(score, bytes, start, end);
    return zsets.put(ref, score, putFlags.onlyNew, bytes, start, end) === 'added';
  }

  #binaryScore(): number {
    if (!this.#input.has(8)) return missing;
    this.#score = this.#input.double();
    return more;
  }

  /** Reads a score in the text encoding used before Redis 4.0. */
  #textScore(): number {
    const input = this.#input;
    const length = input.byte();
    if (length < 0) return length;
    if (length === scoreTexts.nan) this.#score = Number.NaN;
    else if (length === scoreTexts.infinity) this.#score = Number.POSITIVE_INFINITY;
    else if (length === scoreTexts.negativeInfinity) this.#score = Number.NEGATIVE_INFINITY;
    else {
      if (!input.has(length)) return missing;
      const score = parseDoubleLoosely(input.bytes, input.at, input.at + length);
      if (score === undefined) return input.fail('A score is not a number');
      input.at += length;
      this.#score = score;
    }
    return more;
  }

  /** Reads one node of a list. */
  #node(container: number): number {
    if (container !== containerPacked && container !== containerPlain) {
      return this.#input.fail('Quicklist integrity check failed.');
    }
    const node = this.#first;
    const outcome = this.#input.string(node);
    if (outcome < 0) return outcome;
    const { bytes, end, start } = node;
    if (this.#mayBeSole) {
      this.#mayBeSole = false;
      if (container === containerPacked && end - start <= soleBytesMax) return this.#soleNode(node);
      this.#createQuicklist();
    }
    const { listpacks, quicklists } = this.#values;
    const root = rootOf(this.#arena, this.#builder.ref);
    if (start === end) return this.#input.fail('Quicklist integrity check failed.');
    if (container === containerPlain) {
      quicklists.appendPlain(root, bytes, start, end);
      return more;
    }
    if (this.#type === valueTypes.listQuicklist) {
      const converted = this.#packed.listpackOf(node);
      if (converted === 0) return this.#input.fail('Ziplist integrity check failed.');
      quicklists.appendListpack(root, converted);
      return more;
    }
    if (acceptListpack(node) < 0) {
      return this.#input.fail('Listpack integrity check failed.');
    }
    quicklists.appendListpack(root, listpacks.adopt(node.bytes, node.start, node.end));
    return more;
  }

  /** Builds a list from its only node, which is small enough for any configured node size limit. */
  #soleNode(node: RdbString): number {
    const { listpacks, lists } = this.#values;
    const elements = acceptListpack(node);
    if (elements < 0) return this.#input.fail('Listpack integrity check failed.');
    if (elements === 0) return empty;
    const root = listpacks.adopt(node.bytes, node.start, node.end);
    this.#builder.createCollection(types.list, encodings.listpack, root);
    lists.fit(this.#builder.ref);
    return whole;
  }

  /** Finishes the value after its last element. */
  #finish(type: CountedType): number {
    const { lists } = this.#values;
    switch (type) {
      case valueTypes.list:
      case valueTypes.listQuicklist:
      case valueTypes.listQuicklist2:
        if (listLength(this.#arena, this.#builder.ref) === 0) {
          this.abandon();
          return empty;
        }
        lists.fit(this.#builder.ref);
        break;
      case valueTypes.set:
        return this.#finishSet();
      case valueTypes.zset:
      case valueTypes.zset2:
        if (!this.#isLoading) break;
        this.#isOrdering = true;
        return more;
      case valueTypes.hash:
        break;
      default:
        unreachable(type);
    }
    return whole;
  }

  /** Listpack members were appended without lookups, so check for duplicates at the end. */
  #finishSet(): number {
    const { ref } = this.#builder;
    if (encodingOf(this.#arena, ref) !== encodings.listpack) return whole;
    if (this.#hasDuplicates()) return this.#input.fail(duplicateMembers);
    const root = rootOf(this.#arena, ref);
    const length = listpackBytes(this.#arena, root);
    setRoot(this.#arena, ref, this.#arena.resize(root, length, length));
    return whole;
  }

  /** Builds the next part of a large sorted set's tree. */
  #order(): number {
    if (!this.#zsetLoader.order(orderedAtOnce)) return more;
    this.#isOrdering = false;
    return whole;
  }
}
