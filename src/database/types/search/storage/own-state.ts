/**
 * Saves and loads the search state that Redis's RDB format cannot represent. That state consists of
 * indexes in databases other than 0, the EPSILON of vector fields, HNSW graphs, the keys of subsets
 * (catalog/subset.ts), and the version number by which cluster nodes compare their index
 * definitions. The state is saved as records, each in an RDB aux field that Redis ignores.
 *
 *   record = header as a JSON array, line feed, bytes
 */
import { indexOfByte, latin1, latin1Bytes, stringBytesMax } from '../../../../common/base/bytes.ts';
import type {
  AuxiliaryState,
  FrozenBulk,
  ModuleItem,
} from '../../../../storage/keyspace/auxiliary.ts';
import type { Keyspace } from '../../../../storage/keyspace/keyspace.ts';
import { type Catalog, catalogOf } from '../catalog/catalog.ts';
import { loadSubset, subsetPieces } from '../catalog/subset.ts';
import type { FieldIndex } from '../index/field-index.ts';
import { hnswDefaults } from '../schema/definition.ts';
import { versions } from './format.ts';
import { type FieldAddress, type FrozenField, graphRecords, recordOf } from './graph-records.ts';
import { writeIndexes } from './index-writer.ts';

interface VectorState {
  readonly address: FieldAddress;
  readonly epsilon: number;
  /**
   * The graph that was loaded from the RDB file. Until the index has been built, snapshots save
   * this graph instead of the incomplete new one.
   */
  readonly saved: readonly Uint8Array[] | undefined;
  readonly index: FieldIndex | undefined;
}

/** A subset is saved like the graph of a field with this number, which earlier releases skip. */
const subsetField = -1;
const invalid = 'a record is invalid';

export class OwnState implements AuxiliaryState {
  readonly heapBytes = 0;
  readonly #keyspace: Keyspace;
  readonly #catalog: Catalog;

  constructor(keyspace: Keyspace) {
    this.#keyspace = keyspace;
    this.#catalog = catalogOf(keyspace);
  }

  save(): Uint8Array[] {
    const catalog = this.#catalog;
    const records: Uint8Array[] = [];
    for (const database of new Set([...catalog.entries].map((entry) => entry.database))) {
      if (database === 0) continue;
      const items = writeIndexes(catalog.in(database)).map(itemText);
      records.push(recordOf(['indexes', database, versions.indexAll, items]));
    }
    if (catalog.version > 0) records.push(recordOf(['version', 0, catalog.version]));
    for (const { address, epsilon } of this.#vectorFields()) {
      if (epsilon === hnswDefaults.epsilon) continue;
      records.push(recordOf(['epsilon', ...address, String(epsilon)]));
    }
    return records;
  }

  *bulk(): Generator<Uint8Array> {
    for (const { address, index, saved } of this.#vectorFields()) {
      yield* graphRecords(address, saved ?? index?.save?.() ?? []);
    }
    for (const [address, { pieces }] of this.#subsets()) yield* graphRecords(address, pieces);
  }

  #subsets(): (readonly [FieldAddress, { readonly pieces: Uint8Array[] }])[] {
    return [...this.#catalog.entries]
      .filter(({ subset }) => subset !== undefined)
      .map((entry) => [
        [entry.database, entry.definition.name, subsetField],
        { pieces: subsetPieces(entry) },
      ]);
  }

  freeze(): FrozenBulk {
    const fields = this.#vectorFields();
    const data = fields.map(({ address, index, saved }): FrozenField => {
      const graph = saved === undefined ? index?.freeze?.() : undefined;
      return [address, graph ?? { pieces: saved ?? [] }];
    });
    const end = (): void => {
      for (const { index } of fields) index?.thaw?.();
    };
    return { data: [...data, ...this.#subsets()], end };
  }

  #vectorFields(): VectorState[] {
    return [...this.#catalog.entries].flatMap(({ content, database, definition, saved }) =>
      definition.fields
        .filter((field) => field.type === 'VECTOR')
        .map(({ epsilon, number }) => ({
          address: [database, definition.name, number] as const,
          epsilon,
          saved: saved.get(number),
          index: content?.stores[number].index,
        })),
    );
  }

  load(records: readonly ModuleItem[]): string | undefined {
    for (const record of records) {
      const problem = record instanceof Uint8Array ? this.#load(record) : invalid;
      if (problem !== undefined) return problem;
    }
    return undefined;
  }

  /**
   * Returns no commands, because the commands from `Catalog.commands` already recreate everything
   * except the graphs.
   */
  commands(): string[][] {
    return [];
  }

  /** Does nothing, because the state is part of the catalog, which is cleared at the same time. */
  clear(): void {}

  #load(record: Uint8Array): string | undefined {
    const end = indexOfByte(record, 10, 0, Math.min(record.length, stringBytesMax));
    const [kind, database, ...rest] = end < 0 ? [] : parseHeader(latin1(record, 0, end));
    if (typeof database !== 'number') return invalid;
    if (this.#keyspace.databases[database] === undefined) {
      return `an index is in database ${database}, which this server does not have`;
    }
    if (kind === 'indexes') {
      const [version, texts] = rest;
      if (typeof version !== 'number' || !Array.isArray(texts)) return invalid;
      return this.#catalog.load(texts.map(itemOf), version, database);
    }
    if (kind === 'version') {
      const [version] = rest;
      if (typeof version !== 'number' || !Number.isSafeInteger(version) || version < 0)
        return invalid;
      this.#catalog.version = version;
      return undefined;
    }
    // A record of an unknown kind or for an unknown field is ignored, as it would be by Redis.
    const [name, number, epsilon] = rest;
    const entry = this.#catalog.named(database, name as string);
    if (kind === 'field' && number === subsetField && entry !== undefined) {
      return loadSubset(entry, record.subarray(end + 1)) ? undefined : invalid;
    }
    const field = entry?.definition.fields.find((one) => one.number === number);
    if (entry === undefined || field?.type !== 'VECTOR' || entry.content !== undefined)
      return undefined;
    if (kind === 'field') {
      // Store this piece of the graph in shared memory, so that the snapshot thread can read it
      // without a copy.
      const piece = new Uint8Array(new SharedArrayBuffer(record.length - end - 1));
      piece.set(record.subarray(end + 1));
      entry.saved.set(field.number, [...(entry.saved.get(field.number) ?? []), piece]);
      entry.resized();
    } else if (kind === 'epsilon' && typeof epsilon === 'string' && Number(epsilon) >= 0) {
      const fields = entry.definition.fields.map((one) =>
        one === field ? { ...field, epsilon: Number(epsilon) } : one,
      );
      entry.definition = { ...entry.definition, fields };
    }
    return undefined;
  }
}

function parseHeader(text: string): unknown[] {
  try {
    const header: unknown = JSON.parse(text);
    return Array.isArray(header) ? header : [];
  } catch {
    return [];
  }
}

/** Encodes an item as text. The first character gives the type: integer, double or string. */
function itemText(item: ModuleItem): string {
  if (item instanceof Uint8Array) return `s${latin1(item, 0, item.length)}`;
  return `${typeof item === 'bigint' ? 'i' : 'd'}${item}`;
}

/** Reverses `itemText`. Invalid text gives NaN, which no valid index definition contains. */
function itemOf(text: unknown): ModuleItem {
  if (typeof text !== 'string') return Number.NaN;
  if (/^i\d{1,20}$/.test(text)) return BigInt(text.slice(1));
  return text.startsWith('s') ? latin1Bytes(text.slice(1)) : Number(text.slice(1));
}
