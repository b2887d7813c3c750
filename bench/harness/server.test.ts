import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseVersion } from './server.ts';

test('a peer is labelled with the name that it reports', () => {
  assert.equal(parseVersion('Redis server v=7.0.15 sha=00000000:0 bits=64'), 'Redis 7.0.15');
  assert.equal(parseVersion('Valkey server v=9.1.2 sha=00000000:0 bits=64'), 'Valkey 9.1.2');
  const starling = 'Redis server v=7.2.6 sha=00000000:0 starling=0.1.0';
  assert.equal(parseVersion(starling), 'other Starling 0.1.0');
  assert.equal(parseVersion(''), 'a server of unknown version');
});
