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
