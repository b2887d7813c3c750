/** One key press is one request to shut down, however often its signal is delivered. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SimServer } from '../testing.ts';

/** Returns a server whose final save takes 3 seconds. */
function slowSaver(): SimServer {
  const node = new SimServer(1);
  node.start(['--save', '3600 1', '--rdb-key-save-delay', '1000000']);
  assert(node.isReady());
  node.ask('MSET', 'a', 1, 'b', 1, 'c', 1);
  return node;
}

for (const [first, afterMs, saves] of [
  ['SIGINT', 0, true],
  ['SIGINT', 300, true],
  ['SIGTERM', 5, true],
  ['SIGINT', 1200, false],
  ['SIGTERM', 1200, false],
] as const) {
  test(`SIGINT ${afterMs} ms after ${first} ${saves ? 'is ignored' : 'ends the save'}`, () => {
    const node = slowSaver();
    const { machine } = node;
    machine.signal(first);
    node.advance(afterMs);
    machine.signal('SIGINT');
    node.advance(100);
    assert.equal(machine.isRunning, saves);
    node.advance(5000);
    assert.equal(machine.isRunning, false);
    assert.deepEqual(machine.disk.readDirectory('/'), saves ? ['dump.rdb'] : []);
  });
}
