import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SimServer } from '../platforms/sim/testing.ts';

test('a percentage for maxmemory follows the limit, and a number of bytes does not', () => {
  let limit = 100e6;
  const server = new SimServer(1);
  server.start(['--maxmemory', '60%', '--maxmemory-policy', 'allkeys-lru'], (platform) => {
    Object.assign(platform.host, { memoryLimitBytes: () => limit });
    return platform;
  });
  assert(server.isReady());
  const resized = (bytes: number): string => {
    limit = bytes;
    server.advance(300);
    return String(server.ask('INFO'));
  };
  for (let i = 0; i < 8; i++) server.ask('SETRANGE', `key${i}`, '1000000', 'x');
  assert.match(resized(200e6), /maxmemory:120000000\r.*limit_bytes:200000000\r.*evicted_keys:0/s);
  assert.match(resized(10e6), /maxmemory:6000000\r.*evicted_keys:[1-7]/s);
  server.ask('CONFIG', 'SET', 'maxmemory', '7000000');
  assert.match(resized(50e6), /maxmemory:7000000\r/);
  server.ask('CONFIG', 'SET', 'maxmemory', '50%');
  assert.match(resized(50e6), /maxmemory:25000000\r/);
});

test("a new server's first writes are reported, evict nothing and take little of the limit", () => {
  const server = new SimServer(1);
  server.start(['--maxmemory', '3mb', '--maxmemory-policy', 'allkeys-lru'], (platform) => {
    Object.assign(platform.host, { memoryLimitBytes: () => 512e6 });
    return platform;
  });
  assert(server.isReady());
  const written = (count: number): string => {
    for (let i = 0; i < count; i++) server.ask('SET', 'key', 'x'.repeat(100_000));
    server.advance(1100);
    return String(server.ask('INFO'));
  };
  assert.match(written(35), /mem_early_writes:35\d{5}\r.*evicted_keys:0/s);
  assert.match(written(6), /mem_early_writes:0\r.*evicted_keys:0/s);
});

test('without maxmemory, an idle server with ample memory reads the limit only for a percentage', (t) => {
  let limit = 400e6;
  const memoryLimitBytes = t.mock.fn(() => limit);
  const server = new SimServer(1);
  server.start([], (platform) => {
    Object.assign(platform.host, { memoryLimitBytes });
    return platform;
  });
  assert(server.isReady());
  const reads = memoryLimitBytes.mock.callCount();
  limit = 200e6;
  server.advance(3000);
  assert.equal(memoryLimitBytes.mock.callCount(), reads);
  server.ask('CONFIG', 'SET', 'maxmemory', '50%');
  assert.match(String(server.ask('INFO')), /maxmemory:100000000\r/);
  limit = 100e6;
  server.advance(300);
  assert.match(String(server.ask('INFO')), /maxmemory:50000000\r/);
});
