/** The text form of a location, shared by GEO fields and `geodistance`. */
import { trimEnds } from '../../../../common/base/ascii.ts';
import type { GeoPoint } from '../../../../storage/values/geohash.ts';
import { numberOf } from './value.ts';

const coordinatesBytesMax = 128;

/**
 * Parses a longitude and a latitude with a comma or a space between them. It does not check that
 * the values are in range.
 */
export function parseCoordinates(text: string): GeoPoint | undefined {
  if (text.length > coordinatesBytesMax) return undefined;
  const parts = trimEnds(text).split(/ *, *| +/);
  const [longitude, latitude] = parts.map(numberOf);
  if (parts.length !== 2 || longitude === undefined || latitude === undefined) return undefined;
  return { longitude, latitude };
}
