/**
 * Benchmarks EVALSHA of a script with one GET and one SET, versus the same two commands sent
 * directly. The requests go through a complete server, but not through the network.
 */
import { latin1Bytes } from '../src/base/bytes.ts';
import { requestOf, TestServer } from '../src/server/testing.ts';
import { leaf } from './leaf.ts';

const depth = 16;
const keys = 1000;
const value = 'x'.repeat(64);
const text = "redis.call('GET', KEYS[1]) return redis.call('SET', KEYS[1], ARGV[1])";

const client = new TestServer().connect();
const sha = client.ask('SCRIPT', 'LOAD', text).slice(5, -2);

function batches(requestsFor: (key: string) => string): Uint8Array[] {
  const all = Array.from({ length: keys }, (_, i) =>
    requestsFor(`key:${String(i).padStart(12, '0')}`),
  );
  return Array.from({ length: keys / depth }, (_, i) => {
    return latin1Bytes(all.slice(i * depth, (i + 1) * depth).join(''));
  });
}

function measure(name: string, reads: readonly Uint8Array[]): void {
  leaf(name, reads.length * depth, () => {
    for (const read of reads) {
      client.link.arrive(read.slice());
      client.heard();
    }
    return reads.length;
  });
}

measure(
  'GET, SET',
  batches((key) => requestOf('GET', key) + requestOf('SET', key, value)),
);
measure(
  'EVALSHA of GET and SET',
  batches((key) => requestOf('EVALSHA', sha, '1', key, value)),
);
process.exit(0);
