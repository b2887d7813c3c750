/**
 * Auxiliary state belongs to the data set but is not a key. The definitions of search indexes are
 * an example. Each kind of state is stored in RDB files as the auxiliary data of a Redis module.
 * The state counts towards `maxmemory`, and is cleared by FLUSHALL and before a full sync. It is
 * copied along with the keys by `fork()` and `reset()` of the embedding API.
 */
import type { ThreadData } from '../../common/platform/threads.ts';
import type { TypeSupport } from '../values/type-registry.ts';
import type { Keyspace } from './keyspace.ts';

/** An item of module data: an unsigned 64-bit integer, a double or a string. */
export type ModuleItem = bigint | number | Uint8Array;

/** The heap that a string takes as a `ModuleItem` while it is saved or loaded, without its text. */
const savedStringBytes = 256;

/** Returns the `definedBytes` of a state that takes `heapBytes` and is saved as `strings` items. */
export function definedBytesOf(heapBytes: number, strings: number): number {
  return 2 * heapBytes + strings * savedStringBytes;
}

/**
 * One kind of auxiliary state. It must live outside the arena (the memory that holds the keys),
 * because `fork()` copies the state by saving and loading it.
 */
export interface AuxiliaryState {
  /** Bytes held outside the arena. */
  readonly heapBytes: number;
  /** The state's share of the definitions (`heap-use.ts`). */
  readonly definedBytes?: number;
  /** Free memory that the state keeps for reuse. */
  readonly spareBytes?: number;
  /**
   * Called when `maxmemory` is exceeded. Does a small part of the work of freeing memory that
   * deleted keys left behind. Returns false if there is no such work.
   */
  reclaim?(): boolean;
  /** Present if the state can be rebuilt from the keys. Frees it, because the heap is full. */
  dropCache?(): void;
  /** The items to save; none if there is no state. */
  save(): readonly ModuleItem[];
  /**
   * Returns the bulk items: the large parts of the state, such as the graphs of vector indexes.
   * They are saved after the items of `save`. They are separate because encoding them at the start
   * of a snapshot would take too long.
   */
  bulk?(): Iterable<Uint8Array>;
  /**
   * Preserves the current bulk items, so that the thread that writes a snapshot can encode them.
   */
  freeze?(): FrozenBulk;
  /** Replaces the state with saved items. Returns the reason if they are invalid. */
  load(items: readonly ModuleItem[], version: number): string | undefined;
  /** Returns commands that recreate the state, for an AOF without an RDB preamble. */
  commands(): readonly (readonly string[])[];
  clear(): void;
  /**
   * Returns a checksum of the state that saving and loading do not change, or 0 if there is no
   * state. The members of a Raft group compare it.
   */
  checksum?(): number;
  /** The indexes that the state derives from the keys of a database. */
  indexes?(database: number): DerivedIndex[];
}

/**
 * `building`: the index is incomplete. `expiring`: the result depends on this server's clock,
 * because the index has dropped expired data that is not deleted yet.
 */
export type IndexChecksum = number | 'building' | 'expiring';

export interface DerivedIndex {
  readonly name: string;
  covers(key: Uint8Array): boolean;
  /** Describes what the index holds for a key, or how many keys it holds. */
  checksum(key?: string): IndexChecksum;
}

export interface FrozenBulk {
  /** The data to pass to `AuxiliaryKind.encodeFrozen`. */
  readonly data: ThreadData;
  /** Called when the snapshot has ended. */
  end(): void;
}

/** In both of these tuples, `name` identifies the kind of auxiliary state (`AuxiliaryKind`). */
export type FrozenAuxiliary = readonly [name: string, data: ThreadData];
export type BulkItem = readonly [name: string, item: Uint8Array];

export interface AuxiliaryKind<State extends AuxiliaryState = AuxiliaryState> {
  /** The nine-character name that is encoded in the module ID in RDB files. */
  readonly name: string;
  /** The version that is written. */
  readonly version: number;
  /** The newest version that can be loaded. Defaults to `version`. */
  readonly versionMax?: number;
  /**
   * Set if Redis has no module of this name and would refuse to load the module data. Each item is
   * then saved as an RDB aux field instead, and loaded by a separate call of `load`. The items must
   * be strings.
   */
  readonly isPrivate?: true;
  /** If set, only a replica with this capability can load the state. */
  readonly support?: Pick<TypeSupport, 'capability' | 'plural' | 'since'>;
  create(keyspace: Keyspace): State;
  /** Encodes the bulk items of a frozen state. Only a kind with `isPrivate` can have bulk items. */
  encodeFrozen?(data: ThreadData): Iterable<Uint8Array>;
}

export interface SavedAuxiliary {
  readonly name: string;
  readonly version: number;
  readonly items: readonly ModuleItem[];
}

const kinds: AuxiliaryKind[] = [];

export function addAuxiliaryKind(kind: AuxiliaryKind): void {
  kinds.push(kind);
}

export function auxiliaryKind(name: string): AuxiliaryKind | undefined {
  return kinds.find((kind) => kind.name === name);
}

/** Unlike a generator, the result does not refer to `frozen` once it is exhausted. */
export function frozenBulk(frozen: readonly FrozenAuxiliary[] = []): Iterator<BulkItem> {
  let items = encodeAll(frozen);
  return {
    next() {
      const next = items.next();
      if (next.done === true) items = encodeAll([]);
      return next;
    },
  };
}

function* encodeAll(frozen: readonly FrozenAuxiliary[]): Generator<BulkItem> {
  for (const [name, data] of frozen) {
    for (const item of auxiliaryKind(name)!.encodeFrozen!(data)) yield [name, item];
  }
}

/** The auxiliary state of one keyspace. Each kind is created on first use. */
export class AuxiliaryStates {
  readonly #keyspace: Keyspace;
  readonly #states: { readonly kind: AuxiliaryKind; readonly state: AuxiliaryState }[] = [];
  readonly #frozen: FrozenBulk[] = [];

  constructor(keyspace: Keyspace) {
    this.#keyspace = keyspace;
  }

  of<State extends AuxiliaryState>(kind: AuxiliaryKind<State>): State {
    const known = this.#states.find((entry) => entry.kind === kind);
    if (known !== undefined) return known.state as State;
    const state = kind.create(this.#keyspace);
    this.#states.push({ kind, state });
    return state;
  }

  has(kind: AuxiliaryKind): boolean {
    return this.#states.some((entry) => entry.kind === kind);
  }

  get heapBytes(): number {
    let bytes = 0;
    for (let i = 0; i < this.#states.length; i++) bytes += this.#states[i].state.heapBytes;
    return bytes;
  }

  get definedBytes(): number {
    return this.#states.reduce((sum, { state }) => sum + (state.definedBytes ?? 0), 0);
  }

  get spareBytes(): number {
    return this.#states.reduce((sum, { state }) => sum + (state.spareBytes ?? 0), 0);
  }

  reclaim(): boolean {
    return this.#states.some(({ state }) => state.reclaim?.() === true);
  }

  /** Drops a state of at least `bytes` that can be rebuilt. Returns false if there is none. */
  dropCache(bytes: number): boolean {
    const found = this.#states.find(({ state }) => state.dropCache && state.heapBytes >= bytes);
    found?.state.dropCache?.();
    return found !== undefined;
  }

  save(): SavedAuxiliary[] {
    return this.#states
      .map(({ kind: { name, version }, state }) => ({ name, version, items: state.save() }))
      .filter(({ items }) => items.length > 0);
  }

  *bulk(): Generator<BulkItem> {
    for (const { kind, state } of this.#states) {
      for (const item of state.bulk?.() ?? []) yield [kind.name, item];
    }
  }

  /**
   * Freezes the states for a snapshot. Pass the result to `frozenBulk`; it is valid until `thaw`.
   */
  freeze(): FrozenAuxiliary[] {
    return this.#states.flatMap(({ kind, state }): FrozenAuxiliary[] => {
      const frozen = state.freeze?.();
      if (frozen === undefined) return [];
      this.#frozen.push(frozen);
      return [[kind.name, frozen.data]];
    });
  }

  thaw(): void {
    for (const frozen of this.#frozen.splice(0)) frozen.end();
  }

  /** Adds a copy of the states of another keyspace. */
  copy(other: AuxiliaryStates): void {
    for (const saved of other.save()) this.load(saved);
    for (const [name, item] of other.bulk()) {
      this.load({ name, version: auxiliaryKind(name)!.version, items: [item] });
    }
  }

  /** The capabilities that a replica needs to load the current states. */
  get required(): NonNullable<AuxiliaryKind['support']>[] {
    return this.#states.flatMap(({ kind: { support }, state }) =>
      support !== undefined && state.save().length > 0 ? [support] : [],
    );
  }

  /** Loads the state of a known kind. Returns the reason if that fails. */
  load({ items, name, version }: SavedAuxiliary): string | undefined {
    const kind = auxiliaryKind(name)!;
    const newest = kind.versionMax ?? kind.version;
    if (version <= newest) return this.of(kind).load(items, version);
    // Redis writes a count of 0 for a module that is not in use. Nothing is lost by skipping that.
    if (items.length <= 1 && (items[0] ?? 0n) === 0n) return undefined;
    return `its encoding version is ${version}, and the newest supported version is ${newest}`;
  }

  checksum(): number {
    return this.#states.reduce((sum, { state }) => (sum + (state.checksum?.() ?? 0)) | 0, 0);
  }

  indexes(database: number): DerivedIndex[] {
    return this.#states.flatMap(({ state }) => state.indexes?.(database) ?? []);
  }

  commands(): (readonly string[])[] {
    return this.#states.flatMap(({ state }) => state.commands());
  }

  clear(): void {
    for (const { state } of this.#states) state.clear();
  }
}
