import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Server } from '../server.ts';
import { ServerDataState } from './holdings.ts';

function dataStateOf(link: { state: string; lastIoMs: number; downSinceMs: number }) {
  return new ServerDataState({ replication: { link } } as unknown as Server);
}

test('a primary lost between two ticks counts as just seen', () => {
  const link = { state: 'connect', lastIoMs: 7, downSinceMs: 0 };
  const holdings = dataStateOf(link);
  holdings.primaryChanged();
  holdings.look(1000);
  assert.equal(holdings.primaryAgeMs, Number.POSITIVE_INFINITY);
  link.downSinceMs = 8;
  holdings.look(1100);
  assert.equal(holdings.primaryAgeMs, 0);
  link.lastIoMs = 9;
  holdings.look(1500);
  assert.equal(holdings.primaryAgeMs, 400);
});

test('a server that is loading has no data to offer', () => {
  const server = { engine: { isLoading: false }, replication: { offset: 70 } };
  const holdings = new ServerDataState(server as unknown as Server);
  assert.equal(holdings.offset, 70);
  server.engine.isLoading = true;
  assert.equal(holdings.offset, 0);
});
