/**
 * A point or a polygon with holes, prepared for the predicates of `relations.ts`. A binary tree of
 * bounding boxes is used to find the edges near a given segment. The tree groups the edges in ring
 * order, which works well because consecutive edges are close to each other.
 *
 * (1) Rings are closed. They are oriented so that the interior is always on the same side of an
 *     edge, in every polygon.
 */
import pointInPolygon from 'point-in-polygon-hao';
import type { Spend } from './range-tree.ts';
import { alignment, type Projection, type Surface, type Vertex } from './surfaces.ts';
import type { Position, Rings } from './wkt.ts';

export interface Edge {
  readonly from: Vertex;
  readonly to: Vertex;
  readonly ring: number;
  /** The index of this edge within its ring. */
  readonly number: number;
}

/** A bounding box: the lower bounds of x, y and z, followed by their upper bounds. */
type Box = number[];

export type Location = 'inside' | 'boundary' | 'outside';

export class Shape {
  readonly surface: Surface;
  readonly rings: readonly (readonly Vertex[])[];
  /** Empty for a point. */
  readonly edges: Edge[] = [];
  readonly #project: Projection;
  readonly #projected: Position[][];
  /**
   * A binary tree in an array, laid out like a heap. Its leaves start at index `edges.length`, and
   * are the bounding boxes of the edges.
   */
  readonly #boxes: Box[] = [];

  constructor(surface: Surface, positions: Rings) {
    this.surface = surface;
    const rings = positions.map((ring) => withoutRepeats(ring.map(surface.vertex)));
    this.#project = surface.projection(rings.flat());
    this.#projected = rings.map((ring) => ring.map((vertex) => this.#project(vertex)!));
    for (const [ring, vertices] of rings.entries()) {
      if (isClockwise(this.#projected[ring]) === (ring === 0)) vertices.reverse();
      for (let number = 0; number + 1 < vertices.length; number++) {
        this.edges.push({ from: vertices[number], to: vertices[number + 1], ring, number });
      }
    }
    this.rings = rings;
    const count = this.edges.length;
    this.#boxes = new Array(2 * count);
    for (const [i, { from, to }] of this.edges.entries())
      this.#boxes[count + i] = this.#box(from, to);
    for (let i = count - 1; i > 0; i--) {
      this.#boxes[i] = union(this.#boxes[2 * i], this.#boxes[2 * i + 1]);
    }
  }

  get isPoint(): boolean {
    return this.edges.length === 0;
  }

  /** The lower and upper bounds on each of the surface's axes. */
  bounds(): { low: number[]; high: number[] } {
    const { axes, extremes } = this.surface;
    const [[first]] = this.rings;
    const box = extremes
      .filter((vertex) => !this.isPoint && this.locate(vertex, () => {}) === 'inside')
      .map((vertex) => this.#box(vertex, vertex))
      .reduce(union, this.isPoint ? this.#box(first, first) : this.#boxes[1]);
    return { low: box.slice(0, axes), high: box.slice(3, 3 + axes) };
  }

  /** Returns the edges whose bounding boxes overlap the box of the segment from `from` to `to`. */
  edgesNear(from: Vertex, to: Vertex, spend: Spend): Edge[] {
    const box = this.#box(from, to);
    const found: Edge[] = [];
    const pending = this.isPoint ? [] : [1];
    let steps = 0;
    for (let node = pending.pop(); node !== undefined; node = pending.pop(), steps++) {
      if (!overlaps(this.#boxes[node], box)) continue;
      if (node >= this.edges.length) found.push(this.edges[node - this.edges.length]);
      else pending.push(2 * node, 2 * node + 1);
    }
    spend(steps / 8 + found.length);
    return found;
  }

  isOnEdge({ from, to }: Edge, vertex: Vertex): boolean {
    return alignment(vertex, from, to) <= 0 && this.surface.side(from, to, vertex) === 0;
  }

  /** True if the edges intersect at a point that is not an endpoint of either. */
  cross(a: Edge, b: Edge): boolean {
    const { side } = this.surface;
    const turn = side(a.from, a.to, b.from);
    return (
      turn !== 0 &&
      side(a.from, a.to, b.to) === -turn &&
      side(b.from, b.to, a.from) === -turn &&
      side(b.from, b.to, a.to) === turn
    );
  }

  touch(a: Edge, b: Edge): boolean {
    return (
      this.isOnEdge(a, b.from) ||
      this.isOnEdge(a, b.to) ||
      this.isOnEdge(b, a.from) ||
      this.isOnEdge(b, a.to)
    );
  }

  locate(vertex: Vertex, spend: Spend): Location {
    if (this.isPoint) return isSame(this.rings[0][0], vertex) ? 'boundary' : 'outside';
    const near = this.edgesNear(vertex, vertex, spend);
    if (near.some((edge) => this.isOnEdge(edge, vertex))) return 'boundary';
    spend(this.edges.length / 16);
    const position = this.#project(vertex);
    const isInside = position !== undefined && pointInPolygon(position, this.#projected) !== false;
    return isInside ? 'inside' : 'outside';
  }

  /** True if `vertex`, which belongs to this shape, lies strictly inside the given ring. */
  ringEncloses(ring: number, vertex: Vertex, spend: Spend): boolean {
    spend(this.#projected[ring].length / 16);
    return pointInPolygon(this.#project(vertex)!, [this.#projected[ring]]) === true;
  }

  #box(a: Vertex, b: Vertex): Box {
    const bulge = this.surface.bulge(a, b);
    return [
      Math.min(a[0], b[0]) - bulge,
      Math.min(a[1], b[1]) - bulge,
      Math.min(a[2], b[2]) - bulge,
      Math.max(a[0], b[0]) + bulge,
      Math.max(a[1], b[1]) + bulge,
      Math.max(a[2], b[2]) + bulge,
    ];
  }
}

export function isSame(a: Vertex, b: Vertex): boolean {
  return a[0] === b[0] && a[1] === b[1] && a[2] === b[2];
}

function withoutRepeats(ring: readonly Vertex[]): Vertex[] {
  return ring.filter((vertex, i) => i === 0 || !isSame(vertex, ring[i - 1]));
}

function isClockwise(ring: readonly Position[]): boolean {
  const [[x, y]] = ring;
  let area = 0;
  for (let i = 2; i < ring.length; i++) {
    area += (ring[i - 1][0] - x) * (ring[i][1] - y) - (ring[i][0] - x) * (ring[i - 1][1] - y);
  }
  return area < 0;
}

function union(a: Box, b: Box): Box {
  return a.map((bound, i) => (i < 3 ? Math.min(bound, b[i]) : Math.max(bound, b[i])));
}

function overlaps(a: Box, b: Box): boolean {
  return (
    a[0] <= b[3] && b[0] <= a[3] && a[1] <= b[4] && b[1] <= a[4] && a[2] <= b[5] && b[2] <= a[5]
  );
}
