/** Tests the window of a transfer whose round trips have become slow. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Clock } from '../platform/clock.ts';
import { pieceBytes, SendWindow, windowBytesMin } from './send-window.ts';

const MB = 2 ** 20;

/** Returns the window after one fast round trip and many slow ones, each with these writes. */
function windowWith(bytesPerTrip: number): number {
  let nowUs = 0;
  let writtenBytes = 0;
  const window = new SendWindow({ monotonicUs: () => nowUs } as Clock, () => writtenBytes);
  for (let trip = 0; trip < 20; trip++) {
    while (window.hasRoom) window.sent(pieceBytes);
    nowUs += trip === 0 ? 1000 : 100_000;
    writtenBytes += bytesPerTrip;
    while (!window.isEmpty) window.acknowledged();
  }
  return window.bytes;
}

test('the window stays small if the link is slow and writes are few', () => {
  assert.equal(windowWith(0.1 * MB), windowBytesMin);
});

test('the window outruns the writes of a busy sender, up to a limit', () => {
  assert.ok(windowWith(3 * MB) > 5 * MB);
  assert.ok(windowWith(100 * MB) < 9 * MB);
});
