import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Prng } from '../../common/base/prng.ts';
import { distanceWithin, GeoPoint, Reach, readScore, type Shape, scoreOf } from './geohash.ts';

const random = new Prng(7);

function between(min: number, max: number): number {
  return min + ((max - min) * random.below(1_000_000)) / 1_000_000;
}

/** Returns a random distance, from a few metres to more than the Earth's circumference. */
function size(): number {
  return 10 ** between(0, 8);
}

function place(): GeoPoint {
  return { longitude: between(-180, 180), latitude: between(-85.05, 85.05) };
}

test('the bounding test excludes no point within a shape', () => {
  const point = new GeoPoint();
  let within = 0;
  let spared = 0;
  for (let i = 0; i < 2000; i++) {
    const shape: Shape = {
      center: place(),
      isBox: random.below(2) === 0,
      radius: size(),
      width: size(),
      height: size(),
    };
    const reach = new Reach(shape);
    const { latitude, longitude } = shape.center;
    const degrees = Math.min(90, (shape.isBox ? shape.width : shape.radius) / 111_000);
    for (let j = 0; j < 50; j++) {
      const near = {
        longitude: Math.max(-180, Math.min(180, longitude + between(-1.5, 1.5) * degrees)),
        latitude: Math.max(-85.05, Math.min(85.05, latitude + between(-1.5, 1.5) * degrees)),
      };
      const { latitude: y, longitude: x } = j % 10 === 0 ? place() : near;
      const score = scoreOf(x, y);
      readScore(score, point);
      const isWithin = distanceWithin(shape, point) >= 0;
      if (isWithin) within++;
      if (!reach.mayHold(score)) spared++;
      assert.ok(!isWithin || reach.mayHold(score), JSON.stringify({ shape, x, y }));
    }
  }
  assert.ok(within > 10_000 && spared > 10_000, `${within} within, ${spared} spared`);
});
