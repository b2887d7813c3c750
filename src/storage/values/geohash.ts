/**
 * Encodes coordinates as sorted set scores. Longitude and latitude are each bisected 26 times and
 * the 52 bits are interleaved, so nearby points usually have nearby scores.
 *
 * A *cell* is the area left after `step` bisections: one column and row of a 2^step by 2^step grid.
 *
 * (1) Floating-point operations run in the same order as in Redis. A different order would change
 *     the last digits of the results.
 */
export const longitudeMax = 180;
export const latitudeMax = 85.05112878;
/** Number of bisections in a score. */
export const stepMax = 26;

const latitudeRange = latitudeMax + latitudeMax;
const radiansPerDegree = Math.PI / 180;
const earthRadiusMeters = 6372797.560856;
const mercatorMax = 20037726.37;
const twoTo32 = 2 ** 32;
const finestCells = 2 ** stepMax;

export class GeoPoint {
  longitude = 0;
  latitude = 0;
}

export interface Cell {
  readonly column: number;
  readonly row: number;
  readonly step: number;
}

export interface Bounds {
  readonly west: number;
  readonly south: number;
  readonly east: number;
  readonly north: number;
}

/**
 * A circle, box or polygon. For a box or polygon, `radius` is the radius of the enclosing circle.
 */
export interface Shape {
  readonly center: GeoPoint;
  readonly isBox: boolean;
  /** The radius, width and height are in metres. */
  readonly radius: number;
  readonly width: number;
  readonly height: number;
  /**
   * Vertices of a polygon. Its edges are straight lines in longitude and latitude, not great-circle
   * arcs.
   */
  readonly corners?: readonly GeoPoint[];
}

/** Returns the polygon with these vertices, centred on their centroid. */
export function polygonOf(corners: readonly GeoPoint[]): Shape {
  let x = 0;
  let y = 0;
  let z = 0;
  for (const { longitude, latitude } of corners) {
    const lon = longitude * radiansPerDegree;
    const lat = latitude * radiansPerDegree;
    x += Math.cos(lat) * Math.cos(lon);
    y += Math.cos(lat) * Math.sin(lon);
    z += Math.sin(lat);
  }
  const center = new GeoPoint();
  center.longitude = Math.atan2(y, x) / radiansPerDegree;
  center.latitude = Math.atan2(z, Math.sqrt(x * x + y * y)) / radiansPerDegree;
  const { east, north, south, west } = boundsOfCorners(corners);
  const { longitude, latitude } = center;
  const distances = [west, east].flatMap((lon) =>
    [south, north].map((lat) => distanceOf(longitude, latitude, lon, lat)),
  );
  return { center, isBox: false, radius: Math.max(...distances), width: 0, height: 0, corners };
}

function boundsOfCorners(corners: readonly GeoPoint[]): Bounds {
  const bounds = {
    west: longitudeMax,
    south: latitudeMax,
    east: -longitudeMax,
    north: -latitudeMax,
  };
  for (const { longitude, latitude } of corners) {
    bounds.west = Math.min(bounds.west, longitude);
    bounds.east = Math.max(bounds.east, longitude);
    bounds.south = Math.min(bounds.south, latitude);
    bounds.north = Math.max(bounds.north, latitude);
  }
  return bounds;
}

/** Ray casting: a point is inside if a line from it to the east crosses an odd number of edges. */
function isWithin(corners: readonly GeoPoint[], { longitude, latitude }: GeoPoint): boolean {
  let isInside = false;
  let last = corners[corners.length - 1];
  for (const corner of corners) {
    if (corner.latitude > latitude !== last.latitude > latitude) {
      const share = (latitude - corner.latitude) / (last.latitude - corner.latitude);
      const crossing = (last.longitude - corner.longitude) * share + corner.longitude;
      if (longitude < crossing) isInside = !isInside;
    }
    last = corner;
  }
  return isInside;
}

export function scoreOf(longitude: number, latitude: number): number {
  const { column, row } = cellOf(longitude, latitude, stepMax);
  return interleave(row, column);
}

function cellOf(longitude: number, latitude: number, step: number): Cell {
  const column = Math.trunc(((longitude + longitudeMax) / 360) * (1 << step));
  const row = Math.trunc(((latitude + latitudeMax) / latitudeRange) * (1 << step));
  return { column, row, step };
}

/** The lowest score in a cell. */
function scoreOfCell({ column, row, step }: Cell): number {
  return interleave(row, column) * 2 ** (2 * (stepMax - step));
}

/** Interleaves the bits of two numbers, with `low` in the even positions. */
function interleave(low: number, high: number): number {
  const lower = spread(low & 0xffff) | (spread(high & 0xffff) << 1);
  const upper = spread(low >>> 16) | (spread(high >>> 16) << 1);
  return (upper >>> 0) * twoTo32 + (lower >>> 0);
}

/** Spreads 16 bits over the even bit positions. */
function spread(value: number): number {
  let bits = value;
  bits = (bits | (bits << 8)) & 0x00ff00ff;
  bits = (bits | (bits << 4)) & 0x0f0f0f0f;
  bits = (bits | (bits << 2)) & 0x33333333;
  return (bits | (bits << 1)) & 0x55555555;
}

/** Extracts the bits in the even positions. */
function gather(value: number): number {
  let bits = value & 0x55555555;
  bits = (bits | (bits >>> 1)) & 0x33333333;
  bits = (bits | (bits >>> 2)) & 0x0f0f0f0f;
  bits = (bits | (bits >>> 4)) & 0x00ff00ff;
  return (bits | (bits >>> 8)) & 0xffff;
}

/** Stores the centre of the score's cell in `point`. Every score maps to some cell. */
export function readScore(score: number, point: GeoPoint): void {
  // Mimics how a 64-bit CPU converts an out-of-range double to an unsigned integer.
  const isBeyond = score >= 2 ** 64;
  const whole = score < -(2 ** 63) ? -(2 ** 63) : Math.trunc(score);
  const lo = isBeyond ? 0 : whole | 0;
  const hi = isBeyond ? 0 : Math.floor(whole / twoTo32) | 0;
  const row = ((gather(hi) << 16) | gather(lo)) >>> 0;
  const column = ((gather(hi >>> 1) << 16) | gather(lo >>> 1)) >>> 0;
  const { west, south, east, north } = boundsOf({ column, row, step: stepMax });
  point.longitude = clamp((west + east) / 2, longitudeMax);
  point.latitude = clamp((south + north) / 2, latitudeMax);
}

function clamp(value: number, max: number): number {
  return Math.max(-max, Math.min(max, value));
}

function boundsOf({ column, row, step }: Cell): Bounds {
  const cells = 1 << step;
  return {
    west: -longitudeMax + (column / cells) * 360,
    south: -latitudeMax + (row / cells) * latitudeRange,
    east: -longitudeMax + (((column + 1) >>> 0) / cells) * 360,
    north: -latitudeMax + (((row + 1) >>> 0) / cells) * latitudeRange,
  };
}

const alphabet = '0123456789bcdefghjkmnpqrstuvwxyz';

/** Writes the standard geohash, whose latitudes range from -90 to 90. Returns its length. */
export function writeGeohash({ longitude, latitude }: GeoPoint, target: Uint8Array): number {
  const column = Math.trunc(((longitude + 180) / 360) * finestCells);
  const row = Math.trunc(((latitude + 90) / 180) * finestCells);
  // Five bits of each coordinate make two characters.
  for (let at = 0, shift = stepMax - 5; shift > 0; at += 2, shift -= 5) {
    const bits = spread((row >>> shift) & 31) | (spread((column >>> shift) & 31) << 1);
    target[at] = alphabet.charCodeAt(bits >>> 5);
    target[at + 1] = alphabet.charCodeAt(bits & 31);
  }
  // Ten characters use 50 of the 52 bits. The last 2 bits cannot fill the eleventh character, so
  // that character is always 0.
  target[10] = alphabet.charCodeAt(0);
  return 11;
}

/** Returns the great-circle distance in metres. */
export function distance(one: GeoPoint, other: GeoPoint): number {
  return distanceOf(one.longitude, one.latitude, other.longitude, other.latitude);
}

function distanceOf(lon1: number, lat1: number, lon2: number, lat2: number): number {
  const v = Math.sin((lon2 * radiansPerDegree - lon1 * radiansPerDegree) / 2);
  if (v === 0) return latitudeDistance(lat1, lat2);
  const from = lat1 * radiansPerDegree;
  const to = lat2 * radiansPerDegree;
  const u = Math.sin((to - from) / 2);
  const a = u * u + Math.cos(from) * Math.cos(to) * v * v;
  // For opposite points, rounding can push `a` above 1, where the arcsine is not defined.
  return 2 * earthRadiusMeters * Math.asin(Math.sqrt(Math.min(a, 1)));
}

function latitudeDistance(lat1: number, lat2: number): number {
  return earthRadiusMeters * Math.abs(lat2 * radiansPerDegree - lat1 * radiansPerDegree);
}

/** Returns the distance in metres from the shape's centre, or -1 if the point is outside. */
export function distanceWithin(shape: Shape, point: GeoPoint): number {
  const { center, corners } = shape;
  if (corners !== undefined) return isWithin(corners, point) ? distance(center, point) : -1;
  if (shape.isBox) {
    if (latitudeDistance(point.latitude, center.latitude) > shape.height / 2) return -1;
    const { longitude, latitude } = point;
    if (distanceOf(longitude, latitude, center.longitude, latitude) > shape.width / 2) return -1;
    return distance(center, point);
  }
  const meters = distance(center, point);
  return meters > shape.radius ? -1 : meters;
}

/**
 * The range of rows and columns that a shape can cover in the finest grid. Testing a point against
 * this range takes only integer arithmetic, and rejects most points at a tenth of the cost of
 * computing their distance.
 */
export class Reach {
  readonly #south: number;
  readonly #north: number;
  /**
   * Both bounds are NaN if a point in any column can be inside the shape. This happens when the
   * shape is near a pole or crosses the antimeridian.
   */
  readonly #west: number = Number.NaN;
  readonly #east: number = Number.NaN;

  constructor({ center, corners, isBox, radius, width, height }: Shape) {
    const cells = 2 ** stepMax;
    if (corners !== undefined) {
      const { east, north, south, west } = boundsOfCorners(corners);
      this.#south = ((south + latitudeMax) / latitudeRange) * cells - 2;
      this.#north = ((north + latitudeMax) / latitudeRange) * cells + 2;
      this.#west = ((west + longitudeMax) / 360) * cells - 2;
      this.#east = ((east + longitudeMax) / 360) * cells + 2;
      return;
    }
    const up = (isBox ? height / 2 : radius) / earthRadiusMeters / radiansPerDegree;
    const rowOf = (latitude: number): number => ((latitude + latitudeMax) / latitudeRange) * cells;
    // Add a margin on each side to allow for rounding in the distance calculation.
    this.#south = rowOf(center.latitude - up) - 2;
    this.#north = rowOf(center.latitude + up) + 2;
    const wide = (isBox ? width / 2 : radius) / earthRadiusMeters;
    const widest = (Math.abs(center.latitude) + up) * radiansPerDegree;
    if (!(widest < Math.PI / 2 && wide < Math.PI)) return;
    const aside = (2 * Math.asin(Math.sin(wide / 2) / Math.cos(widest))) / radiansPerDegree;
    const west = ((center.longitude - aside + longitudeMax) / 360) * cells - 2;
    const east = ((center.longitude + aside + longitudeMax) / 360) * cells + 2;
    if (west < 0 || east > cells) return;
    this.#west = west;
    this.#east = east;
  }

  /** Returns false only if the score's point is certainly outside the shape. */
  mayHold(score: number): boolean {
    if (!(score >= 0 && score < finestCells * finestCells)) return true;
    const lo = score | 0;
    const hi = (score / twoTo32) | 0;
    const row = (gather(hi) << 16) | gather(lo);
    if (row < this.#south || row > this.#north) return false;
    const column = (gather(hi >>> 1) << 16) | gather(lo >>> 1);
    return !(column < this.#west || column > this.#east);
  }
}

// Searching.

/**
 * Returns the score ranges that cover the shape, as consecutive [from, to) pairs. There is one
 * range for the cell that contains the shape's centre, and one for each neighbouring cell that the
 * shape can overlap.
 */
export function scoreRanges(shape: Shape): number[] {
  const bounds = boundingBox(shape);
  const { longitude, latitude } = shape.center;
  let step = stepFor(shape.radius, latitude);
  let middle = cellOf(longitude, latitude, step);
  if (step > 1 && reachesBeyond(bounds, middle)) {
    step--;
    middle = cellOf(longitude, latitude, step);
  }
  const area = boundsOf(middle);
  const isFine = step >= 2;
  const ranges: number[] = [];
  let last: Cell | undefined;
  for (const [right, up] of searched) {
    const isUseless =
      (up < 0 && area.south < bounds.south) ||
      (up > 0 && area.north > bounds.north) ||
      (right < 0 && area.west < bounds.west) ||
      (right > 0 && area.east > bounds.east);
    if (isFine && isUseless) continue;
    const cell = neighbour(middle, right, up);
    // In a coarse grid, opposite neighbours can be the same cell.
    if (last !== undefined && last.column === cell.column && last.row === cell.row) continue;
    ranges.push(scoreOfCell(cell), scoreOfCell(cell) + 2 ** (2 * (stepMax - step)));
    if (right !== 0 || up !== 0) last = cell;
  }
  return ranges;
}

/** Column and row offsets of the cells, in search order. */
const searched = [
  ...([
    [0, 0],
    [0, 1],
    [0, -1],
    [1, 0],
    [-1, 0],
  ] as const),
  ...([
    [1, 1],
    [-1, 1],
    [1, -1],
    [-1, -1],
  ] as const),
] as const;

/**
 * Returns the cell at this offset. The column or row wraps around the grid, unless its offset is 0.
 */
function neighbour({ column, row, step }: Cell, right: number, up: number): Cell {
  const mask = 2 ** step - 1;
  return {
    column: right === 0 ? column : (column + right) & mask,
    row: up === 0 ? row : (row + up) & mask,
    step,
  };
}

/** Returns true if the shape extends beyond the neighbours of this cell. */
function reachesBeyond(bounds: Bounds, middle: Cell): boolean {
  return (
    boundsOf(neighbour(middle, 0, 1)).north < bounds.north ||
    boundsOf(neighbour(middle, 0, -1)).south > bounds.south ||
    boundsOf(neighbour(middle, 1, 0)).east < bounds.east ||
    boundsOf(neighbour(middle, -1, 0)).west > bounds.west
  );
}

function stepFor(radius: number, latitude: number): number {
  if (radius === 0) return stepMax;
  let step = -1;
  for (let reach = radius; reach < mercatorMax; reach *= 2) step++;
  // Cells are narrower towards the poles.
  if (Math.abs(latitude) > 66) step--;
  if (Math.abs(latitude) > 80) step--;
  return Math.max(1, Math.min(stepMax, step));
}

function boundingBox({ center, corners, isBox, radius, width, height }: Shape): Bounds {
  if (corners !== undefined) return boundsOfCorners(corners);
  const { longitude, latitude } = center;
  const up = (isBox ? height / 2 : radius) / earthRadiusMeters / radiansPerDegree;
  const wide = (isBox ? width / 2 : radius) / earthRadiusMeters;
  // The side that is nearer to a pole spans more degrees.
  const widest = latitude < 0 ? latitude - up : latitude + up;
  const aside = wide / Math.cos(widest * radiansPerDegree) / radiansPerDegree;
  return {
    west: longitude - aside,
    south: latitude - up,
    east: longitude + aside,
    north: latitude + up,
  };
}
