/**
 * Chooses TCP ports for the servers that tests start.
 *
 * (1) The ports and their cluster bus ports are below the ephemeral range. The kernel could give an
 *     ephemeral port to another socket before the server has started, or while it restarts.
 * (2) A process never gets the same port twice, and two running processes never get the same port.
 *     A process reserves a block of ports by binding the block's first port for UDP until it exits.
 */
import assert from 'node:assert/strict';
import { createSocket } from 'node:dgram';
import { createServer } from 'node:net';
import { until } from '../until.ts';

const portMin = 18_000;
const blockSize = 50;
const blockCount = 92;
const busPortOffset = 10_000;

let unused: number[] = [];
let reserving: Promise<void> | undefined;

/** Returns the first of `count` consecutive free ports, whose cluster bus ports are also free. */
export async function freePort(count = 1): Promise<number> {
  assert.ok(count >= 1 && count <= blockSize);
  for (;;) {
    while (unused.length < count) {
      reserving ??= reserveBlock().finally(() => {
        reserving = undefined;
      });
      await reserving;
    }
    const ports = unused.splice(0, count);
    if (await areFree(ports)) return ports[0];
  }
}

/** Returns the ports that the files in `test/golden` contain, once no other process uses them. */
export async function fixedPorts(): Promise<number[]> {
  const first = portMin - blockSize;
  await until('the fixed ports are free', () => reserve(first));
  return [first, first + 1, first + 2];
}

/** Returns true if nothing listens on these ports or on their cluster bus ports. */
async function areFree(ports: readonly number[]): Promise<boolean> {
  const all = ports.flatMap((port) => [port, port + busPortOffset]);
  return (await Promise.all(all.map(canListen))).every(Boolean);
}

async function reserveBlock(): Promise<void> {
  for (let i = 0; i < blockCount; i++) {
    const first = portMin + ((process.pid + i) % blockCount) * blockSize;
    if (!(await reserve(first))) continue;
    unused = Array.from({ length: blockSize }, (_, offset) => first + offset);
    return;
  }
  assert.fail('all blocks of test ports are reserved');
}

function reserve(port: number): Promise<boolean> {
  const socket = createSocket('udp4').unref();
  return new Promise((done) => {
    socket.once('error', () => socket.close(() => done(false)));
    socket.bind(port, '127.0.0.1', () => done(true));
  });
}

function canListen(port: number): Promise<boolean> {
  const server = createServer((socket) => socket.destroy());
  return new Promise((done) => {
    server.once('error', () => done(false));
    server.listen(port, '127.0.0.1', () => server.close(() => done(true)));
  });
}
