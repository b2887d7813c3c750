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

test("a server on an application's heap only reports dropped memory, in large amounts", (t) => {
  const subject = new TestServer();
  const { engine, platform } = subject.server;
  const releaseMemorySoon = t.mock.fn();
  Object.assign(platform.host, { sharing: 'heap', releaseMemorySoon });
  subject.garbageBytes = 1000;
  const reports = [0, 40, 40, 0].map((megabytes) => {
    engine.keyspace.arena.droppedBytes += megabytes * 2 ** 20;
    subject.advance(20_000);
    return releaseMemorySoon.mock.callCount();
  });
  assert.deepEqual(reports, [0, 0, 1, 1]);
  assert.equal(subject.garbageBytes, 1000);
});

test('a busy server trims the C heap when the runtime has grown, and not otherwise', () => {
  const subject = new TestServer();
  const { engine, memoryReturn, platform } = subject.server;
  engine.switches.pausesCron = true;
  const memory = { ...platform.host.memory() };
  let trims = 0;
  Object.assign(platform.host, { memory: () => memory, trimCHeap: () => trims++ });
  const trimsAt = (megabytes: number): number => {
    memory.rssBytes = megabytes * 2 ** 20;
    subject.advance(10_000);
    memoryReturn.tick(true);
    return trims;
  };
  assert.deepEqual([60, 64, 70, 70, 62, 71].map(trimsAt), [0, 0, 1, 1, 1, 2]);
});
