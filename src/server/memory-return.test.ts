import assert from 'node:assert/strict';
import { test } from 'node:test';
import { TestServer } from './testing.ts';

test('background work postpones the garbage collections of an idle server', () => {
  const subject = new TestServer();
  const { engine, memoryReturn } = subject.server;
  engine.switches.pausesCron = true;
  subject.garbageBytes = 1000;
  const tickFor = (seconds: number, isWorking: boolean): void => {
    for (let i = 0; i < seconds; i++) {
      subject.advance(1000);
      memoryReturn.tick(isWorking);
    }
  };
  tickFor(20, true);
  assert.equal(subject.garbageBytes, 1000);
  tickFor(6, false);
  assert.equal(subject.garbageBytes, 0);
});

test('collections near the memory limit are spaced out, and skip a large heap', () => {
  const subject = new TestServer();
  subject.server.engine.switches.pausesCron = true;
  const collects = (afterMs: number, heapBytes: number): boolean => {
    subject.advance(afterMs);
    subject.garbageBytes = heapBytes;
    subject.server.memoryReturn.relieve();
    return subject.garbageBytes === 0;
  };
  assert.deepEqual(
    [collects(0, 1000), collects(100, 1000), collects(500, 1000), collects(600, 2 ** 30)],
    [true, false, true, false],
  );
});
