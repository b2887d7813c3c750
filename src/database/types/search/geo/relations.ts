/**
 * Checks the validity of a shape and the spatial relations between two shapes, as the OGC Simple
 * Features standard defines them.
 */
import type { Spend } from './range-tree.ts';
import { type Edge, isSame, type Location, type Shape } from './shape.ts';
import { alignment, squaredDistance, type Vertex } from './surfaces.ts';
import { InvalidShape } from './wkt.ts';

/**
 * The maximum work for validating one shape. A fixed limit is needed because shapes are validated
 * during writes, which have no timeout.
 */
const validationUnitsMax = 1_000_000;

/** Throws `InvalidShape` if rings cross or a hole is misplaced. Rings may touch at points. */
export function validate(shape: Shape): void {
  let units = 0;
  const spend: Spend = (more) => {
    units += more;
    if (units > validationUnitsMax) throw new InvalidShape('the polygon is too complex');
  };
  for (const edge of shape.edges) {
    for (const other of shape.edgesNear(edge.from, edge.to, spend)) {
      if (other !== edge && conflict(shape, edge, other)) {
        throw new InvalidShape('invalid geometry: Geometry has invalid self-intersections');
      }
    }
  }
  const { rings } = shape;
  for (let hole = 1; hole < rings.length; hole++) {
    const vertex = innerPoint(shape, hole, spend);
    for (let ring = 0; ring < rings.length; ring++) {
      if (ring === hole || shape.ringEncloses(ring, vertex, spend) === (ring === 0)) continue;
      throw new InvalidShape('invalid geometry: a hole is outside the shell or in another hole');
    }
  }
}

function conflict(shape: Shape, a: Edge, b: Edge): boolean {
  const count = shape.rings[a.ring].length - 1;
  const gap = Math.abs(a.number - b.number);
  if (a.ring === b.ring && gap !== 1 && gap !== count - 1) {
    return shape.cross(a, b) || shape.touch(a, b);
  }
  const shared = [
    ...[a.from, a.to].filter((vertex) => shape.isOnEdge(b, vertex)),
    ...[b.from, b.to].filter((vertex) => shape.isOnEdge(a, vertex)),
  ];
  return shape.cross(a, b) || shared.some((vertex) => !isSame(vertex, shared[0]));
}

/**
 * Returns a vertex of the ring that lies on no other ring. If there is none, it returns the
 * midpoint of the ring's last edge.
 */
function innerPoint(shape: Shape, ring: number, spend: Spend): Vertex {
  const vertices = shape.rings[ring];
  const isFree = (vertex: Vertex): boolean =>
    shape
      .edgesNear(vertex, vertex, spend)
      .every((edge) => edge.ring === ring || !shape.isOnEdge(edge, vertex));
  return vertices.find(isFree) ?? shape.surface.middle(vertices[0], vertices.at(-2)!);
}

export function intersects(a: Shape, b: Shape, spend: Spend): boolean {
  if (a.locate(b.rings[0][0], spend) !== 'outside') return true;
  if (b.locate(a.rings[0][0], spend) !== 'outside') return true;
  const [small, large] = a.edges.length < b.edges.length ? [a, b] : [b, a];
  return small.edges.some((edge) =>
    large
      .edgesNear(edge.from, edge.to, spend)
      .some((other) => large.cross(edge, other) || large.touch(edge, other)),
  );
}

/** As in Redis, nothing is within a point, not even the same point. */
export function isWithin(inner: Shape, outer: Shape, spend: Spend): boolean {
  if (outer.isPoint) return false;
  if (inner.isPoint) return outer.locate(inner.rings[0][0], spend) === 'inside';
  return (
    avoids(inner, outer, { side: 'outside', spend }) &&
    avoids(outer, inner, { side: 'inside', spend })
  );
}

interface Avoidance {
  readonly side: Location;
  readonly spend: Spend;
}

/**
 * Returns true if both of these conditions hold:
 * - No part of the boundary of `shape` lies on the given `side` (inside or outside) of `other`.
 * - Wherever the two boundaries share a segment, both interiors are on the same side of that
 *   segment.
 *
 * A boundary can change sides only where it meets the other boundary, so only the first edge of
 * each ring and the edges that touch `other` are tested.
 */
function avoids(shape: Shape, other: Shape, { side, spend }: Avoidance): boolean {
  for (const edge of shape.edges) {
    const near = other.edgesNear(edge.from, edge.to, spend);
    if (near.some((candidate) => other.cross(edge, candidate))) return false;
    const touching = near.filter((candidate) => other.touch(edge, candidate));
    if (touching.length === 0 && edge.number > 0) continue;
    const stops = touching
      .map(({ from }) => from)
      .filter((vertex) => other.isOnEdge(edge, vertex))
      .concat([edge.from, edge.to])
      .sort((p, q) => squaredDistance(edge.from, p) - squaredDistance(edge.from, q));
    for (let i = 1; i < stops.length; i++) {
      const [from, to] = [stops[i - 1], stops[i]];
      if (isSame(from, to)) continue;
      spend(touching.length);
      const shared = touching.find((e) => other.isOnEdge(e, from) && other.isOnEdge(e, to));
      const isWrong =
        shared === undefined
          ? other.locate(shape.surface.middle(from, to), spend) === side
          : !haveSameDirection(edge, shared);
      if (isWrong) return false;
    }
  }
  return true;
}

function haveSameDirection(a: Edge, b: Edge): boolean {
  return alignment(a.from, a.to, b.to) > alignment(a.from, a.to, b.from);
}
