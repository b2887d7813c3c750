/** A server running as a Windows service, and the pipe that stops it. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Failure } from '../../../common/platform/failure.ts';
import type { Connection } from '../../../common/platform/network.ts';
import { start } from '../../../server/startup.ts';
import { World } from '../world.ts';

test('a service saves and exits only when its pipe is written to', () => {
  const world = new World(1);
  const machine = world.addMachine('server');
  const platform = machine.boot();
  const args = ['--save', '60 1'];
  start({ platform, args, service: 'cache', reportError: assert.fail });
  const isReady = (): boolean => machine.lines.some((line) => line.includes('Ready to accept'));
  assert(world.runUntil(isReady, 1_000_000));
  let connection: Connection | undefined;
  const handler = { received() {}, drained() {}, closed() {} };
  const path = '\\\\.\\pipe\\starling-service-cache';
  platform.network.connect({ path }, handler, (result) => {
    if (!(result instanceof Failure)) connection = result;
  });
  assert(world.runUntil(() => connection !== undefined, 1_000_000));
  assert(!world.runUntil(() => !machine.isRunning, 10_000_000));
  connection?.write(Uint8Array.of(1), 0, 1);
  assert(world.runUntil(() => !machine.isRunning, 1_000_000));
  assert.equal(machine.disk.kindOf('/dump.rdb'), 'file');
});

test('services are refused on systems other than Windows', () => {
  const world = new World(1);
  const machine = world.addMachine('server');
  let output = '';
  const reportError = (text: string): void => {
    output += text;
  };
  start({ platform: machine.boot(), args: ['--service-install'], reportError });
  assert.match(output, /--service-install is only available on Windows/);
  assert.equal(machine.isRunning, false);
});
