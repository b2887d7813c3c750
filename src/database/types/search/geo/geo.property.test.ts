import assert from 'node:assert/strict';
import { test } from 'node:test';
import { latin1Bytes } from '../../../../common/base/bytes.ts';
import { Prng } from '../../../../common/base/prng.ts';
import { slowTest } from '../../../../common/base/slow-test.conformance.ts';
import { distance, type GeoPoint } from '../../../../storage/values/geohash.ts';
import { type FieldIndex, IndexingFailure } from '../index/field-index.ts';
import { GeoIndex } from './geo-index.ts';
import { type Relation, ShapeIndex } from './shape-index.ts';

const documents = { idOf: (slot: number) => slot + 1 };
const free = (): void => {};

function parse<Value>(index: FieldIndex<Value>, text: string) {
  return index.parse({ kind: 'hash', bytes: latin1Bytes(text) });
}

function put<Value>(index: FieldIndex<Value>, slot: number, text: string): void {
  const value = parse(index, text);
  assert.ok(value !== undefined && !(value instanceof IndexingFailure), text);
  index.add(slot, value);
}

function relations(coordinates: 'FLAT' | 'SPHERICAL', stored: string, query: string): string {
  const index = new ShapeIndex({ coordinates }, documents);
  put(index, 0, stored);
  const all: Relation[] = ['within', 'contains', 'intersects', 'disjoint'];
  return all.filter((relation) => index.related(relation, query, free).length > 0).join(' ');
}

slowTest('radius queries equal a scan while locations change, also at the antimeridian', () => {
  const random = new Prng(1);
  const index = new GeoIndex(documents);
  const model = new Map<number, readonly GeoPoint[]>();
  const randomLocation = (): [number, number] => {
    if (random.chance(0.2)) return [12, 34];
    if (random.chance(0.3)) return [(179 + random.float()) * (random.chance(0.5) ? 1 : -1), 84];
    return [360 * random.float() - 180, 170 * random.float() - 85];
  };
  for (let step = 0; step < 12_000; step++) {
    const slot = random.below(600);
    if (random.chance(step % 6000 < 3000 ? 0.1 : 0.95)) {
      index.remove(slot);
      model.delete(slot);
    } else {
      const value = index.parse({
        kind: 'json',
        matches: [[randomLocation().join(), null, randomLocation().join()]],
      });
      assert.ok(value !== undefined && !(value instanceof IndexingFailure));
      index.add(slot, value);
      model.set(slot, value.points);
    }
    if (step % 40 !== 0) continue;
    const [longitude, latitude] = randomLocation();
    const circle = { longitude, latitude, radiusMetres: 10 ** (7.5 * random.float()) };
    const expected = [...model]
      .filter(([, points]) => points.some((p) => distance(circle, p) <= circle.radiusMetres))
      .map(([found]) => found + 1)
      .sort((a, b) => a - b);
    assert.deepEqual(index.within(circle, free), expected);
  }
  assert.ok(index.bytes < 100_000, 'memory is reused');
});

test('a small circle examines few of many locations', () => {
  const random = new Prng(2);
  const index = new GeoIndex(documents);
  for (let slot = 0; slot < 10_000; slot++) put(index, slot, `${random.float()},${random.float()}`);
  let units = 0;
  index.within({ longitude: 0.4, latitude: 0.7, radiusMetres: 1000 }, (more) => {
    units += more;
  });
  assert.ok(units > 0 && units < 300, String(units));
});

/**
 * Returns a polygon and the grid cells that it covers. The polygon is a rectangle, which can have a
 * hole or a missing corner.
 */
function gridPolygon(random: Prng): { text: string; cells: [number, number][] } {
  const [x, y] = [random.below(5) - 3, random.below(5) - 3];
  const [r, t] = [x + 1 + random.below(6), y + 1 + random.below(6)];
  const kind = r - x > 2 && t - y > 2 ? random.below(3) : 0;
  const ring = (corners: number[][]): string =>
    `(${(random.chance(0.5) ? corners : corners.reverse()).map((corner) => corner.join(' '))})`;
  const box = (inset: number) =>
    [x + inset, r - inset, r - inset, x + inset].map((at, i) => [
      at,
      i < 2 ? y + inset : t - inset,
    ]);
  const notched = [r, r - 1, r - 1].map((at, i) => [at, i < 2 ? t - 1 : t]);
  const rings = [[box(0)], [box(0), box(1)], [[[x, y], [r, y], ...notched, [x, t]]]][kind];
  const cells: [number, number][] = [];
  for (let i = x; i < r; i++) {
    for (let j = y; j < t; j++) {
      const isHole = kind === 1 && i > x && i < r - 1 && j > y && j < t - 1;
      if (!isHole && !(kind === 2 && i === r - 1 && j === t - 1)) cells.push([i, j]);
    }
  }
  return { text: `POLYGON(${rings.map(ring)})`, cells };
}

slowTest(
  'relations of polygons with shared edges and holes equal those of their grid cells',
  () => {
    const random = new Prng(3);
    const index = new ShapeIndex({ coordinates: 'FLAT' }, documents);
    const model = new Map<number, [number, number][]>();
    const isNear = (cells: number[][], [x, y]: number[], gap: number) =>
      cells.some(([i, j]) => Math.abs(i - x) <= gap && Math.abs(j - y) <= gap);
    for (let step = 0; step < 600; step++) {
      const slot = random.below(60);
      const { cells, text } = gridPolygon(random);
      put(index, slot, text);
      model.set(slot, cells);
      index.remove(slot + 7);
      model.delete(slot + 7);
      if (step % 8 !== 0) continue;
      const expected: Record<Relation, (own: number[][]) => boolean> = {
        within: (own) => own.every((cell) => isNear(cells, cell, 0)),
        contains: (own) => cells.every((cell) => isNear(own, cell, 0)),
        intersects: (own) => own.some((cell) => isNear(cells, cell, 1)),
        disjoint: (own) => !expected.intersects(own),
      };
      for (const relation of Object.keys(expected) as Relation[]) {
        const ids = [...model].filter(([, own]) => expected[relation](own)).map(([at]) => at + 1);
        const sorted = ids.sort((a, b) => a - b);
        assert.deepEqual(index.related(relation, text, free), sorted, `${relation} ${text}`);
      }
    }
  },
);

test('spherical edges are great circles, across the antimeridian and around a pole', () => {
  const band = 'POLYGON((-40 40, 40 40, 40 60, -40 60))';
  assert.equal(relations('FLAT', 'POINT(0 42)', band), 'within intersects');
  assert.equal(relations('SPHERICAL', 'POINT(0 42)', band), 'disjoint');
  assert.equal(relations('SPHERICAL', 'POINT(0 64)', band), 'within intersects');
  assert.equal(relations('SPHERICAL', 'POINT(40 47.3)', band), 'intersects');
  assert.equal(relations('SPHERICAL', band, band), 'within contains intersects');
  const pacific = 'POLYGON((170 -10, -170 -10, -170 10, 170 10))';
  assert.equal(relations('SPHERICAL', pacific, 'POINT(-180 0)'), 'contains intersects');
  assert.equal(relations('SPHERICAL', pacific, 'POLYGON((-1 -20, 1 -20, 1 20))'), 'disjoint');
  const arctic = 'POLYGON((0 70, 90 70, 180 70, -90 70))';
  assert.equal(relations('SPHERICAL', 'POINT(33 90)', arctic), 'within intersects');
});

slowTest('invalid shapes are refused with their reason', () => {
  const index = new ShapeIndex({ coordinates: 'FLAT' }, documents);
  const comb = Array.from({ length: 20_000 }, (_, i) => `${i + (i % 2) * 1e6} ${(i % 2) * 1e6}`);
  const cases: [string, RegExp][] = [
    ['LINESTRING(0 0, 1 1)', /unknown geometry type/],
    ['POINT(1 2) x', /expected the end of the text at offset 11/],
    ['POINT(1 1e999)', /expected a coordinate/],
    ['POLYGON((0 0, 1 1, 0 0))', /too few points/],
    ['POLYGON((0 0, 1 1, 2 2))', /self-intersections/],
    ['POLYGON((0 0, 2 2, 2 0, 0 2))', /self-intersections/],
    ['POLYGON((0 0, 4 0, 0 4), (5 5, 6 5, 5 6))', /hole is outside/],
    [`POLYGON((${comb}, 2000000 0, 0 -1))`, /too complex/],
    [`POINT(${'1'.repeat(2_000_000)}`, /longer than/],
  ];
  for (const [text, reason] of cases) {
    assert.match((parse(index, text) as IndexingFailure).reason, reason);
  }
});

slowTest('damaged WKT is indexed or refused, and an indexed shape intersects itself', () => {
  const random = new Prng(4);
  const pieces = ['(', ')', ',', ' ', '-', '9', '0', '.', 'e', '180', '90', ''];
  for (const coordinates of ['FLAT', 'SPHERICAL'] as const) {
    const index = new ShapeIndex({ coordinates }, documents);
    for (let run = 0; run < 1500; run++) {
      let { text } = gridPolygon(random);
      for (let edits = 1 + random.below(3); edits > 0; edits--) {
        const at = random.below(text.length);
        text = text.slice(0, at) + pieces[random.below(12)] + text.slice(at + random.below(2));
      }
      if (parse(index, text) instanceof IndexingFailure) continue;
      put(index, 0, text);
      assert.deepEqual(index.related('intersects', text, free), [1], text);
    }
  }
});
