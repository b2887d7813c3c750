import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Server } from '../server.ts';
import { ServerDataState } from './data-state.ts';

function dataStateOf(link: { state: string; lastIoMs: number; downSinceMs: number }) {
  return new ServerDataState({ replication: { link } } as unknown as Server);
}

test('a primary lost between two ticks counts as just seen', () => {
  const link = { state: 'connect', lastIoMs: 7, downSinceMs: 0 };
  const dataState = dataStateOf(link);
  dataState.primaryChanged();
  dataState.check(1000);
  assert.equal(dataState.primaryAgeMs, Number.POSITIVE_INFINITY);
  link.downSinceMs = 8;
  dataState.check(1100);
  assert.equal(dataState.primaryAgeMs, 0);
  link.lastIoMs = 9;
  dataState.check(1500);
  assert.equal(dataState.primaryAgeMs, 400);
});

test('a server that is loading has no data to offer', () => {
  const server = { engine: { isLoading: false }, replication: { offset: 70 } };
  const dataState = new ServerDataState(server as unknown as Server);
  assert.equal(dataState.offset, 70);
  server.engine.isLoading = true;
  assert.equal(dataState.offset, 0);
});
