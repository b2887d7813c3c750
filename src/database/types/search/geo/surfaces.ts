/**
 * The two surfaces on which shapes lie: the plane (z = 0) and the unit sphere. Vertices have three
 * coordinates on both, so that the same algorithms work for both. On the sphere, edges are
 * great-circle arcs, and neither the poles nor the antimeridian need special handling.
 */
import { orient2d, orient3d } from 'robust-predicates';
import { InvalidShape, type Position } from './wkt.ts';

export type Vertex = readonly [x: number, y: number, z: number];

/**
 * Maps a vertex to a plane in which edges are straight. Returns undefined if the vertex is outside
 * the projected hemisphere.
 */
export type Projection = (vertex: Vertex) => Position | undefined;

export interface Surface {
  /** The number of coordinates that vary: 2 on the plane and 3 on the sphere. */
  readonly axes: number;
  /**
   * The points at which a coordinate is at its minimum or maximum on the surface. A polygon that
   * contains such a point extends beyond the bounding box of its edges.
   */
  readonly extremes: readonly Vertex[];
  vertex(position: Position): Vertex;
  /**
   * Returns 1 or -1, depending on which side of the line from `a` to `b` the vertex `c` lies.
   * Returns 0 if `c` is on the line.
   */
  side(a: Vertex, b: Vertex, c: Vertex): number;
  middle(a: Vertex, b: Vertex): Vertex;
  /** How far an edge can extend beyond the bounding box of its endpoints. */
  bulge(a: Vertex, b: Vertex): number;
  /** Returns a projection that is defined for all the given vertices. */
  projection(vertices: readonly Vertex[]): Projection;
}

export const plane: Surface = {
  axes: 2,
  extremes: [],
  vertex: ([x, y]) => [x, y, 0],
  side: (a, b, c) => Math.sign(orient2d(a[0], a[1], b[0], b[1], c[0], c[1])),
  middle: (a, b) => [(a[0] + b[0]) / 2, (a[1] + b[1]) / 2, 0],
  bulge: () => 0,
  projection: () => (vertex) => [vertex[0], vertex[1]],
};

/** The rounding error of a vertex on the sphere. It is about 6 nm on the Earth. */
const tolerance = 1e-15;
const centringStepsMax = 200;
const radiansPerDegree = Math.PI / 180;

export const sphere: Surface = {
  axes: 3,
  extremes: [1, -1].flatMap((sign): Vertex[] => [
    [sign, 0, 0],
    [0, sign, 0],
    [0, 0, sign],
  ]),
  vertex([longitude, latitude]) {
    if (Math.abs(latitude) > 90 || Math.abs(longitude) > 360) {
      throw new InvalidShape('invalid geometry: a longitude or latitude is out of range');
    }
    // A point at a pole or on the antimeridian can be written with different longitudes, which must
    // all give the same vertex.
    const radius = Math.abs(latitude) === 90 ? 0 : Math.cos(latitude * radiansPerDegree);
    const angle = (longitude - 360 * Math.round(longitude / 360)) * radiansPerDegree;
    const height = Math.sin(latitude * radiansPerDegree);
    return [radius * Math.cos(angle), radius * Math.sin(angle), height];
  },
  side(a, b, c) {
    const volume = orient3d(...a, ...b, ...c, 0, 0, 0);
    const error = tolerance * Math.sqrt(squaredDistance(a, b) + squaredDistance(a, c));
    return Math.abs(volume) <= error ? 0 : Math.sign(volume);
  },
  middle: (a, b) => unit([a[0] + b[0], a[1] + b[1], a[2] + b[2]]),
  bulge: (a, b) => squaredDistance(a, b) / 4 + 4 * tolerance,
  /** The gnomonic projection, which shows one hemisphere. */
  projection(vertices) {
    const centre = centreOf(vertices);
    const east = unit(cross(Math.abs(centre[2]) < 0.5 ? [0, 0, 1] : [1, 0, 0], centre));
    const north = cross(centre, east);
    return (vertex) => {
      const depth = dot(vertex, centre);
      return depth > 0 ? [dot(vertex, east) / depth, dot(vertex, north) / depth] : undefined;
    };
  },
};

/**
 * Finds the center of a hemisphere that holds all the vertices, by repeatedly moving a candidate
 * center towards the vertex that is farthest from it.
 */
function centreOf(vertices: readonly Vertex[]): Vertex {
  let sum = vertices[0];
  for (let step = 0; step < centringStepsMax; step++) {
    const centre = unit(sum);
    const farthest = vertices.reduce((a, b) => (dot(a, centre) <= dot(b, centre) ? a : b));
    if (dot(farthest, centre) > 1e-3) return centre;
    sum = [sum[0] + farthest[0], sum[1] + farthest[1], sum[2] + farthest[2]];
  }
  throw new InvalidShape('invalid geometry: a spherical polygon must fit in a hemisphere');
}

export function squaredDistance(a: Vertex, b: Vertex): number {
  return alignment(a, b, b);
}

/** The dot product of the vectors from `origin` to `a` and to `b`. */
export function alignment(origin: Vertex, a: Vertex, b: Vertex): number {
  const [x, y, z] = origin;
  return (a[0] - x) * (b[0] - x) + (a[1] - y) * (b[1] - y) + (a[2] - z) * (b[2] - z);
}

function dot(a: Vertex, b: Vertex): number {
  return a[0] * b[0] + a[1] * b[1] + a[2] * b[2];
}

function cross(a: Vertex, b: Vertex): Vertex {
  return [a[1] * b[2] - a[2] * b[1], a[2] * b[0] - a[0] * b[2], a[0] * b[1] - a[1] * b[0]];
}

function unit(vector: Vertex): Vertex {
  const length = Math.sqrt(dot(vector, vector));
  return [vector[0] / length, vector[1] / length, vector[2] / length];
}
