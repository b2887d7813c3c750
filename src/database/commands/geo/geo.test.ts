import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { type TestEngine, testEngine } from '../../engine/testing.ts';
import { sortedSetCommands } from '../sorted-set/sorted-set.ts';
import { stringCommands } from '../string/string.ts';
import { geoCommands } from './geo.ts';

const syntax = { error: 'ERR syntax error' };

function sicily(): TestEngine {
  const engine = testEngine([geoCommands, sortedSetCommands, stringCommands]);
  const palermo = ['13.361389', '38.115556', 'Palermo'];
  assert.equal(engine.run('GEOADD', 's', ...palermo, '15.087269', '37.502669', 'Catania'), 2);
  return engine;
}

describe('places', () => {
  test('are scores, and come back with the digits of Redis', () => {
    const { run } = sicily();
    assert.equal(run('ZSCORE', 's', 'Palermo'), '3479099956230698');
    assert.deepEqual(run('GEOPOS', 's', 'Palermo', 'none'), [
      ['13.36138933897018433', '38.11555639549629859'],
      null,
    ]);
    assert.deepEqual(run('GEOHASH', 's', 'Palermo', 'Catania', 'none'), [
      'sqc8b49rny0',
      'sqdtr74hyu0',
      null,
    ]);
  });

  test('have the same distances as in Redis', () => {
    const { run } = sicily();
    assert.equal(run('GEODIST', 's', 'Palermo', 'Catania'), '166274.1516');
    assert.equal(run('GEODIST', 's', 'Palermo', 'Catania', 'KM'), '166.2742');
    assert.equal(run('GEODIST', 's', 'Palermo', 'Catania', 'mi'), '103.3182');
    assert.equal(run('GEODIST', 's', 'Palermo', 'Palermo'), '0.0000');
    assert.equal(run('GEODIST', 's', 'Palermo', 'none'), null);
    assert.deepEqual(run('GEODIST', 's', 'Palermo', 'Catania', 'x'), {
      error: 'ERR unsupported unit provided. please use M, KM, FT, MI',
    });
  });

  test('are propagated as scores', () => {
    const engine = sicily();
    assert.deepEqual(engine.feed(), ['zadd s 3479099956230698 Palermo 3479447370796909 Catania']);
    assert.equal(engine.run('GEOADD', 's', 'NX', 1, 1, 'Palermo'), 0);
    assert.deepEqual(engine.feed(), []);
    assert.equal(engine.run('GEOADD', 's', 'XX', 'CH', 1, 1, 'Palermo'), 1);
    assert.deepEqual(engine.feed(), ['zadd s XX CH 3377822707026402 Palermo']);
  });

  test('that are invalid change nothing', () => {
    const engine = sicily();
    engine.feed();
    assert.deepEqual(engine.run('GEOADD', 's', 1, 1, 'a', 200, 10, 'b'), {
      error: 'ERR invalid longitude,latitude pair 200.000000,10.000000',
    });
    // Ties round to the even digit.
    assert.deepEqual(engine.run('GEOADD', 's', '-1e22', '47113137943436.8203125', 'b'), {
      error:
        'ERR invalid longitude,latitude pair -10000000000000000000000.000000,47113137943436.820312',
    });
    assert.deepEqual(engine.run('GEOADD', 's', 'x', 1, 'a'), {
      error: 'ERR value is not a valid float',
    });
    assert.deepEqual(engine.run('GEOADD', 's', 'NX', 'XX', 1, 1, 'a'), syntax);
    assert.deepEqual(engine.run('GEOADD', 's', 1, 1, 'a', 2), syntax);
    assert.equal(engine.run('ZCARD', 's'), 2);
    assert.deepEqual(engine.feed(), []);
  });
});

describe('GEOSEARCH', () => {
  test('finds members within a circle or a box, the nearest first on request', () => {
    const { run } = sicily();
    run('GEOADD', 's', '12.758489', '38.788135', 'edge1', '17.241510', '38.788135', 'edge2');
    const center = ['GEOSEARCH', 's', 'FROMLONLAT', 15, 37] as const;
    assert.deepEqual(run(...center, 'BYRADIUS', 200, 'km', 'ASC'), ['Catania', 'Palermo']);
    assert.deepEqual(run(...center, 'BYBOX', 400, 400, 'km', 'ASC', 'WITHDIST'), [
      ['Catania', '56.4413'],
      ['Palermo', '190.4424'],
      ['edge2', '279.7403'],
      ['edge1', '279.7405'],
    ]);
    assert.deepEqual(run(...center, 'BYRADIUS', 300, 'km', 'COUNT', 1, 'WITHHASH', 'WITHCOORD'), [
      ['Catania', 3479447370796909, ['15.08726745843887329', '37.50266842333162032']],
    ]);
    assert.deepEqual(run('GEOSEARCH', 's', 'FROMMEMBER', 'Palermo', 'BYRADIUS', 1, 'm'), [
      'Palermo',
    ]);
  });

  test('finds members within a polygon, measured from its centre', () => {
    const { run } = sicily();
    const east = ['BYPOLYGON', 4, 14, 36.5, 16, 36.5, 16, 38.5, 14, 38.5] as const;
    assert.deepEqual(run('GEOSEARCH', 's', ...east), ['Catania']);
    assert.deepEqual(run('GEOSEARCH', 's', ...east, 'WITHDIST'), [['Catania', '7702.1996']]);
    const both = ['BYPOLYGON', 3, 12, 36, 16, 36, 14, 41] as const;
    assert.deepEqual(run('GEOSEARCH', 's', ...both, 'DESC', 'WITHDIST'), [
      ['Catania', '97783.6069'],
      ['Palermo', '74252.1362'],
    ]);
    assert.equal(run('GEOSEARCHSTORE', 't', 's', ...east), 1);
    assert.deepEqual(run('GEOSEARCH', 's', 'BYPOLYGON', 2, 1, 1, 2, 2, 'ASC'), {
      error: 'ERR GEOSEARCH BYPOLYGON must have at least 3 vertices',
    });
    assert.deepEqual(run('GEOSEARCH', 's', 'FROMLONLAT', 1, 1, ...east), {
      error: 'ERR syntax error',
    });
  });

  test('and its old forms store what they find', () => {
    const engine = sicily();
    const { run } = engine;
    const around = ['s', 15, 37, 100, 'km'] as const;
    assert.equal(run('GEORADIUS', ...around, 'STORE', 'd'), 1);
    assert.deepEqual(run('ZRANGE', 'd', 0, -1, 'WITHSCORES'), ['Catania', '3479447370796909']);
    assert.equal(run('GEORADIUSBYMEMBER', 's', 'Palermo', 0, 'm', 'STOREDIST', 'd'), 1);
    assert.deepEqual(run('ZRANGE', 'd', 0, -1, 'WITHSCORES'), ['Palermo', '0']);
    const shape = ['FROMLONLAT', 0, 0, 'BYBOX', 1, 1, 'm'] as const;
    assert.equal(run('GEOSEARCHSTORE', 'd', 's', ...shape), 0);
    assert.equal(run('ZCARD', 'd'), 0);
    assert.deepEqual(run('GEORADIUS_RO', ...around, 'STORE', 'd'), syntax);
  });

  test('reports conflicting options', () => {
    const { run } = sicily();
    const place = ['FROMLONLAT', 15, 37] as const;
    const circle = ['BYRADIUS', 1, 'km'] as const;
    const errorOf = (...words: (string | number)[]) => {
      const [name, ...rest] = words;
      return (run(String(name), ...rest) as { error: string }).error;
    };
    assert.equal(
      errorOf('GEOSEARCH', 's', ...circle, 'ASC', 'WITHDIST'),
      'ERR exactly one of FROMMEMBER or FROMLONLAT can be specified for GEOSEARCH',
    );
    assert.equal(
      errorOf('GEOSEARCH', 's', ...place, 'ASC', 'WITHDIST'),
      'ERR exactly one of BYRADIUS and BYBOX can be specified for GEOSEARCH',
    );
    assert.equal(
      errorOf('GEOSEARCH', 's', ...place, ...circle, 'ANY'),
      'ERR the ANY argument requires COUNT argument',
    );
    assert.equal(
      errorOf('GEOSEARCH', 's', 'FROMMEMBER', 'none', ...circle),
      'ERR could not decode requested zset member',
    );
    assert.equal(
      errorOf('GEORADIUS', 's', 15, 37, 1, 'km', 'WITHDIST', 'STORE', 'd'),
      'ERR STORE option in GEORADIUS is not compatible with WITHDIST, WITHHASH and WITHCOORD options',
    );
    assert.equal(errorOf('GEORADIUS', 's', 15, 37, -1, 'km'), 'ERR radius cannot be negative');
  });
});
