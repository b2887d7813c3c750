/**
 * The index of a GEO field. Locations are rounded to the 52-bit geohash that GEOADD uses, so a
 * radius query finds the same points as GEOSEARCH.
 */

import { latin1 } from '../../../../common/base/bytes.ts';
import type { StateOf } from '../../../../storage/memory/saved-state.ts';
import {
  distance,
  GeoPoint,
  latitudeMax,
  longitudeMax,
  readScore,
  scoreOf,
} from '../../../../storage/values/geohash.ts';
import { parseCoordinates } from '../expression/coordinates.ts';
import {
  type FieldIndex,
  type FieldInput,
  IndexingFailure,
  type JsonMatch,
} from '../index/field-index.ts';
import type { Documents } from '../index/reader.ts';
import { RangeTree, type Spend } from './range-tree.ts';

export interface Circle extends GeoPoint {
  readonly radiusMetres: number;
}

interface Locations {
  readonly firstText: string;
  readonly points: readonly GeoPoint[];
}

/**
 * Slightly less than the length of a degree of latitude, so that bounding boxes err on the large
 * side.
 */
const metresPerDegree = 111_000;
const radiansPerDegree = Math.PI / 180;
/**
 * If the document is a Redis hash, at most this many bytes of the field's value are read. The text
 * of a valid location is always shorter.
 */
const textBytesMax = 256;

export class GeoIndex implements FieldIndex<Locations> {
  readonly #documents: Pick<Documents, 'idOf'>;
  readonly #tree = new RangeTree(2);

  constructor(documents: Pick<Documents, 'idOf'>) {
    this.#documents = documents;
  }

  get bytes(): number {
    return this.#tree.bytes;
  }

  parse(input: FieldInput): Locations | IndexingFailure | undefined {
    const texts =
      input.kind === 'hash'
        ? [latin1(input.bytes, 0, Math.min(input.bytes.length, textBytesMax))]
        : elementsOf(input.matches).filter((match) => match !== null);
    const points: GeoPoint[] = [];
    for (const text of texts) {
      const point = typeof text === 'string' ? parseCoordinates(text) : undefined;
      if (point === undefined) return new IndexingFailure('PARSE_ARGS', 'Invalid geo string');
      const { latitude, longitude } = point;
      if (Math.abs(longitude) > longitudeMax || Math.abs(latitude) > latitudeMax) {
        return new IndexingFailure(
          'GEO_COORDINATES_INVALID',
          `Invalid geo coordinates: ${longitude.toFixed(6)}, ${latitude.toFixed(6)}`,
        );
      }
      readScore(scoreOf(longitude, latitude), point);
      points.push(point);
    }
    return points.length === 0 ? undefined : { firstText: texts[0] as string, points };
  }

  add(slot: number, { points }: Locations): void {
    this.#tree.remove(slot);
    for (const { latitude, longitude } of points) this.#tree.add(slot, [longitude, latitude]);
  }

  remove(slot: number): void {
    this.#tree.remove(slot);
  }

  saveState(): StateOf<RangeTree> {
    return this.#tree.save();
  }

  restoreState(saved: StateOf<RangeTree>): void {
    this.#tree.restore(saved);
  }

  sortValue({ firstText }: Locations): string {
    return firstText;
  }

  /** Returns the IDs of the documents with a location in the circle, sorted and distinct. */
  within(circle: Circle, spend: Spend): number[] {
    const ids: number[] = [];
    const point = new GeoPoint();
    const visit = (slot: number, coordinates: Float64Array): void => {
      point.longitude = coordinates[0];
      point.latitude = coordinates[1];
      // Rounding can make the distance between antipodes NaN. In that case, half the length of the
      // equator is used as the distance.
      const metres = distance(circle, point);
      const isInside =
        (Number.isNaN(metres) ? 180 * metresPerDegree : metres) <= circle.radiusMetres;
      if (isInside) ids.push(this.#documents.idOf(slot));
    };
    const height = circle.radiusMetres / metresPerDegree;
    for (const [west, east] of longitudeRanges(circle, height)) {
      const low = [west, circle.latitude - height];
      this.#tree.search({ low, high: [east, circle.latitude + height] }, spend, visit);
    }
    return sortedDistinct(ids);
  }
}

function elementsOf(matches: readonly JsonMatch[]): readonly JsonMatch[] {
  return matches.length === 1 && Array.isArray(matches[0]) ? matches[0] : matches;
}

/** Returns the ranges of longitude that a circle covers. `radius` is in degrees. */
function longitudeRanges({ latitude, longitude }: GeoPoint, radius: number): [number, number][] {
  if (Math.abs(latitude) + radius >= 90) return [[-longitudeMax, longitudeMax]];
  const sine = Math.sin(radius * radiansPerDegree) / Math.cos(latitude * radiansPerDegree);
  const width = Math.asin(Math.min(1, sine)) / radiansPerDegree;
  const turns = Math.abs(longitude) + width < longitudeMax ? [0] : [-360, 0, 360];
  return turns.map((turn) => [longitude + turn - width, longitude + turn + width]);
}

export function sortedDistinct(ids: readonly number[]): number[] {
  const sorted = new Int32Array(ids).sort();
  const distinct: number[] = [];
  for (let i = 0; i < sorted.length; i++) {
    if (i === 0 || sorted[i] !== sorted[i - 1]) distinct.push(sorted[i]);
  }
  return distinct;
}
