/**
 * The index of a GEOSHAPE field. A tree of bounding boxes selects the candidate shapes, and an
 * exact geometric test on each candidate decides whether it matches.
 */
import { latin1 } from '../../../../common/base/bytes.ts';
import { refuse } from '../errors.ts';
import { type FieldIndex, type FieldInput, IndexingFailure } from '../index/field-index.ts';
import type { Documents } from '../index/reader.ts';
import type { ShapeField } from '../schema/definition.ts';
import { sortedDistinct } from './geo-index.ts';
import { RangeTree, type Spend } from './range-tree.ts';
import { intersects, isWithin, validate } from './relations.ts';
import { Shape } from './shape.ts';
import { ShapeStore } from './shape-store.ts';
import { plane, type Surface, sphere } from './surfaces.ts';
import { InvalidShape, parseWkt, type Rings, wktBytesMax } from './wkt.ts';

/** How a document's shape relates to that of the query. */
export type Relation = 'within' | 'contains' | 'intersects' | 'disjoint';

interface Parsed {
  readonly rings: Rings;
  readonly shape: Shape;
}

/**
 * The cost of preparing one edge of a stored shape for the exact test. The cost is reported to
 * `spend`, in units of about one comparison.
 */
const unitsPerEdge = 8;

export class ShapeIndex implements FieldIndex<Parsed> {
  readonly #documents: Pick<Documents, 'idOf'>;
  readonly #surface: Surface;
  readonly #tree: RangeTree;
  readonly #store = new ShapeStore();

  constructor(field: Pick<ShapeField, 'coordinates'>, documents: Pick<Documents, 'idOf'>) {
    this.#documents = documents;
    this.#surface = field.coordinates === 'FLAT' ? plane : sphere;
    this.#tree = new RangeTree(2 * this.#surface.axes);
  }

  get bytes(): number {
    return this.#tree.bytes + this.#store.bytes;
  }

  parse(input: FieldInput): Parsed | IndexingFailure | undefined {
    const [text, ...more] =
      input.kind === 'hash'
        ? [latin1(input.bytes, 0, Math.min(input.bytes.length, wktBytesMax + 1))]
        : input.matches;
    if (text === null && more.length === 0) return undefined;
    const parsed =
      typeof text === 'string' && more.length === 0
        ? this.#parsed(text)
        : new InvalidShape('the value must be a single string');
    if (!(parsed instanceof InvalidShape)) return parsed;
    return new IndexingFailure('VALUE_BAD', `Error indexing geoshape: ${parsed.reason}`);
  }

  add(slot: number, { rings, shape }: Parsed): void {
    const { high, low } = shape.bounds();
    this.#tree.remove(slot);
    this.#tree.add(slot, [...low, ...high]);
    this.#store.set(slot, rings);
  }

  remove(slot: number): void {
    this.#tree.remove(slot);
    this.#store.delete(slot);
  }

  /** Returns the IDs of the matching documents, sorted and distinct. */
  related(relation: Relation, text: string, spend: Spend): number[] {
    const parsed = this.#parsed(text);
    if (parsed instanceof InvalidShape) {
      refuse('VALUE_BAD', `Error querying geoshape index: ${parsed.reason}`);
    }
    const query = parsed.shape;
    const { high, low } = query.bounds();
    const [lowest, highest] = [low.map(() => -Infinity), low.map(() => Infinity)];
    const slots = new Set<number>();
    const overlapping = { low: [...lowest, ...low], high: [...high, ...highest] };
    this.#tree.search(overlapping, spend, (slot) => {
      const shape = new Shape(this.#surface, this.#store.get(slot));
      spend(unitsPerEdge * (1 + shape.edges.length));
      const [inner, outer] = relation === 'contains' ? [query, shape] : [shape, query];
      const test = relation === 'within' || relation === 'contains' ? isWithin : intersects;
      if (test(inner, outer, spend)) slots.add(slot);
    });
    const idOf = (slot: number): number => this.#documents.idOf(slot);
    if (relation !== 'disjoint') return sortedDistinct([...slots].map(idOf));
    const ids: number[] = [];
    const everything = { low: [...lowest, ...lowest], high: [...highest, ...highest] };
    this.#tree.search(everything, spend, (slot) => {
      if (!slots.has(slot)) ids.push(idOf(slot));
    });
    return sortedDistinct(ids);
  }

  #parsed(text: string): Parsed | InvalidShape {
    try {
      const rings = parseWkt(text);
      const shape = new Shape(this.#surface, rings);
      validate(shape);
      return { rings, shape };
    } catch (error) {
      if (error instanceof InvalidShape) return error;
      throw error;
    }
  }
}
