import assert from 'node:assert/strict';
import { test } from 'node:test';
import { TestServer } from './testing.ts';

test('keys that expire together are deleted in consecutive short slices', () => {
  const server = new TestServer();
  const client = server.connect();
  const { activeExpiry, databases } = server.server.engine.keyspace;
  for (let i = 0; i < 20_000; i++) client.say('SET', `key:${i}`, 'value', 'PX', '50');
  client.heard();
  // Each clock read advances time, so that cycles reach their time limits.
  server.readingUs = 100;
  let longestUs = 0;
  let pieces = 0;
  server.inOneTurn(() => {
    for (let ms = 0; ms < 300; ms++) {
      const before = activeExpiry.timeUsedUs;
      server.advance(1);
      server.iterate();
      const us = activeExpiry.timeUsedUs - before;
      if (us > 0) pieces++;
      longestUs = Math.max(longestUs, us);
    }
  });
  assert.ok(databases[0].size < 20_000, 'some are gone');
  // An uninterrupted cycle that used a quarter of the 100 ms cron period would take 25 ms.
  assert.ok(longestUs <= 5000, `no piece is long: ${longestUs}`);
  assert.ok(pieces > 10, `more pieces than ticks: ${pieces}`);
});
