/**
 * Reads a stream: its listpack nodes, metadata and consumer groups. All RDB stream types are
 * supported; older ones lack some metadata (docs/formats/rdb.md).
 *
 * Each call of `step` reads one unit of input. A unit is a node, the metadata, a group header, a
 * group's pending ID, a consumer, or a consumer's pending ID. Nothing is added to the stream until
 * the unit is complete.
 */
import { unreachable } from '../../../common/base/assert.ts';
import { bigintOf } from '../../../common/base/number.ts';
import { Id, idBytes } from '../../../storage/structures/id.ts';
import { StreamLoader } from '../../../storage/values/stream/stream-loader.ts';
import { encodings, types } from '../../../storage/values/value.ts';
import { ProducersReader } from './producers-reader.ts';
import { missing, type RdbInput, RdbString } from './rdb-input.ts';
import { type RdbType, valueTypes } from './types.ts';
import { more, type ValueBuilder, whole } from './value-builder.ts';

/**
 * The part to read next. `owned` is a consumer's pending IDs, and `released` is the IDs released by
 * XNACK.
 */
type Part =
  'begin' | 'nodes' | 'groups' | 'pending' | 'consumers' | 'owned' | 'released' | 'producers';

type CountedPart = Exclude<Part, 'begin' | 'producers'>;

export class StreamReader {
  /** Nodes that were read. */
  nodes = 0;
  readonly #builder: ValueBuilder;
  readonly #input: RdbInput;
  readonly #loader: StreamLoader;
  readonly #producers: ProducersReader;
  readonly #idText = new RdbString();
  readonly #text = new RdbString();
  readonly #id = new Id();
  readonly #words = new Int32Array(4);
  readonly #facts = {
    length: 0,
    lastId: new Id(),
    firstId: new Id(),
    deletedId: new Id(),
    entriesAdded: 0n,
  };
  #part: Part = 'begin';
  /** The number of remaining items in each part. */
  readonly #left: Record<CountedPart, number> = {
    nodes: 0,
    groups: 0,
    pending: 0,
    consumers: 0,
    owned: 0,
    released: 0,
  };

  constructor(builder: ValueBuilder, input: RdbInput) {
    const { arena, values } = builder.host;
    this.#builder = builder;
    this.#input = input;
    this.#loader = new StreamLoader(arena, values.streams);
    this.#producers = new ProducersReader(builder, input);
  }

  begin(): void {
    this.#part = 'begin';
  }

  /**
   * Reads one unit. Returns `more` (further units follow), `whole` (finished), `missing` (more
   * input is needed) or `broken` (invalid input).
   */
  step(type: RdbType): number {
    const left = this.#left;
    switch (this.#part) {
      case 'begin':
        return this.#begin();
      case 'nodes':
        return left.nodes > 0 ? this.#node() : this.#readMetadata(type);
      case 'groups':
        if (left.groups > 0) return this.#group(type);
        return type < valueTypes.streamListpacks4 ? whole : this.#beginProducers();
      case 'pending':
        return left.pending > 0 ? this.#pending() : this.#count('consumers');
      case 'consumers':
        if (left.consumers > 0) return this.#consumer(type);
        return type === valueTypes.streamListpacks5 ? this.#count('released') : this.#endGroup();
      case 'owned':
        return left.owned > 0 ? this.#owned('owned') : this.#goTo('consumers');
      case 'released':
        return left.released > 0 ? this.#owned('released') : this.#endGroup();
      case 'producers':
        return this.#producers.step();
      default:
        return unreachable(this.#part);
    }
  }

  #begin(): number {
    const outcome = this.#count('nodes');
    if (outcome < 0) return outcome;
    const { streams } = this.#builder.host.values;
    this.#builder.createCollection(types.stream, encodings.stream, streams.create());
    this.#loader.begin(this.#builder.ref);
    return more;
  }

  #goTo(part: Part): number {
    this.#part = part;
    return more;
  }

  /** Reads the item count of a part and enters that part. */
  #count(part: CountedPart): number {
    const count = this.#input.length();
    if (count < 0) return count;
    this.#left[part] = count;
    return this.#goTo(part);
  }

  /** Counts one item of `part` as read. Returns `broken` if the loader reported a `problem`. */
  #added(problem: string | undefined, part: CountedPart): number {
    this.#left[part]--;
    return problem === undefined ? more : this.#input.fail(problem);
  }

  #node(): number {
    const key = this.#idText;
    const node = this.#text;
    const outcome = this.#input.string(key);
    if (outcome < 0) return outcome;
    if (key.length !== idBytes) {
      return this.#input.fail('Stream node key entry is not the size of a stream ID');
    }
    const nodeOutcome = this.#input.string(node);
    if (nodeOutcome < 0) return nodeOutcome;
    this.#id.readBytes(key.bytes, key.start);
    this.nodes++;
    return this.#added(this.#loader.addNode(this.#id, node), 'nodes');
  }

  #readMetadata(type: RdbType): number {
    const facts = this.#facts;
    const input = this.#input;
    const isWhole = type !== valueTypes.streamListpacks;
    const length = input.length();
    if (length < 0) return length;
    facts.length = length;
    for (const id of isWhole ? [facts.lastId, facts.firstId, facts.deletedId] : [facts.lastId]) {
      const outcome = this.#readId(id);
      if (outcome < 0) return outcome;
    }
    const outcome = isWhole ? input.unsigned() : 0;
    if (outcome < 0) return outcome;
    facts.entriesAdded = bigintOf(input.low, input.high);
    const groups = input.length();
    if (groups < 0) return groups;
    this.#left.groups = groups;
    const problem = this.#loader.setFacts(facts, isWhole);
    return problem === undefined ? this.#goTo('groups') : input.fail(problem);
  }

  /** Reads a stream ID, whose two halves are each encoded as an RDB length. */
  #readId(id: Id): number {
    const input = this.#input;
    const first = input.unsigned();
    if (first < 0) return first;
    const { high, low } = input;
    const second = input.unsigned();
    if (second >= 0) id.set(high, low, input.high, input.low);
    return second;
  }

  #group(type: RdbType): number {
    const input = this.#input;
    const name = this.#text;
    const hasReads = type !== valueTypes.streamListpacks;
    let outcome = input.string(name);
    if (outcome >= 0) outcome = this.#readId(this.#id);
    if (outcome >= 0 && hasReads) outcome = input.unsigned();
    if (outcome < 0) return outcome;
    const reads = hasReads ? bigintOf(input.low, input.high) : undefined;
    const pending = input.length();
    if (pending < 0) return pending;
    this.#left.pending = pending;
    this.#part = 'pending';
    const { bytes, end, start } = name;
    return this.#added(this.#loader.addGroup(bytes, start, end, this.#id, reads), 'groups');
  }

  #pending(): number {
    const input = this.#input;
    const words = this.#words;
    if (!input.has(idBytes + 8)) return missing;
    this.#takeId();
    words[0] = input.int32(0);
    words[1] = input.int32(4);
    input.at += 8;
    const outcome = input.unsigned();
    if (outcome < 0) return outcome;
    words[2] = input.low;
    words[3] = input.high;
    return this.#added(this.#loader.addPending(this.#id, words), 'pending');
  }

  #consumer(type: RdbType): number {
    const input = this.#input;
    const name = this.#text;
    const words = this.#words;
    const outcome = input.string(name);
    if (outcome < 0) return outcome;
    // Files before Redis 7.2 do not contain the consumer's active time.
    const hasActive = type >= valueTypes.streamListpacks3;
    const bytes = hasActive ? 16 : 8;
    if (!input.has(bytes)) return missing;
    for (let i = 0; i < 4; i++) words[i] = input.int32((4 * i) % bytes);
    input.at += bytes;
    const owned = input.length();
    if (owned < 0) return owned;
    this.#left.owned = owned;
    this.#part = 'owned';
    return this.#added(
      this.#loader.addConsumer(name.bytes, name.start, name.end, words),
      'consumers',
    );
  }

  #owned(part: 'owned' | 'released'): number {
    if (!this.#input.has(idBytes)) return missing;
    this.#takeId();
    const loader = this.#loader;
    return this.#added(part === 'owned' ? loader.own(this.#id) : loader.release(this.#id), part);
  }

  #beginProducers(): number {
    this.#producers.begin();
    return this.#goTo('producers');
  }

  #takeId(): void {
    const input = this.#input;
    this.#id.readBytes(input.bytes, input.at);
    input.at += idBytes;
  }

  #endGroup(): number {
    const problem = this.#loader.endGroup();
    return problem === undefined ? this.#goTo('groups') : this.#input.fail(problem);
  }
}
