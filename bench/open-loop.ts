/**
 * An open-loop client: sends SETs of random keys at a fixed rate, without waiting for replies, and
 * reports the maximum latency.
 *
 *   node dist/bench/open-loop.js PORT REQUESTS-PER-SECOND KEYS
 *
 * It prints `ready` after its warm-up. Whenever it reads a line from standard input, it prints the
 * maximum latency in milliseconds since its previous report. Latency is measured from the write to
 * the socket, so that a delay in the client does not count against the server. For a request that
 * has no reply yet, the time it has waited so far counts as its latency.
 */
import { connect } from 'node:net';
import { setPriority } from 'node:os';
import { createInterface } from 'node:readline';
import { encode } from './harness/commands.ts';

const warmUpMs = 500;
const priority = -15;
/**
 * The number of prepared requests. It exceeds the number sent during a save, because a repeated
 * request would write to a page that was already copied and so avoid the copy-on-write cost.
 */
const poolRequests = 1 << 18;
const reply = '+OK\r\n';

const [port, perSecond, keys] = process.argv.slice(2).map(Number);

function request(): string {
  const key = `key:${String(Math.floor(Math.random() * keys)).padStart(12, '0')}`;
  return encode(['SET', key, 'y'.repeat(64)]);
}

const pool = Buffer.from(Array.from({ length: poolRequests }, request).join(''), 'latin1');
const requestBytes = pool.length / poolRequests;
const socket = connect({ port, host: '127.0.0.1', noDelay: true });
let startMs = 0;
let sent = 0;
let answeredBytes = 0;
let longestMs = 0;
/** Batches with pending replies, oldest first. */
const waiting: { readonly sentMs: number; readonly last: number }[] = [];

function sendDue(): void {
  const now = performance.now();
  const due = Math.floor(((now - startMs) * perSecond) / 1000);
  while (sent < due) {
    const at = sent % poolRequests;
    const count = Math.min(due - sent, poolRequests - at);
    socket.write(pool.subarray(at * requestBytes, (at + count) * requestBytes));
    sent += count;
    waiting.push({ sentMs: now, last: sent });
  }
}

function received(bytes: Buffer): void {
  if (bytes.includes('-')) throw new Error(`the server answers ${bytes.toString('latin1')}`);
  const now = performance.now();
  answeredBytes += bytes.length;
  while (waiting.length > 0 && waiting[0].last * reply.length <= answeredBytes) {
    longestMs = Math.max(longestMs, now - (waiting.shift()?.sentMs ?? now));
  }
}

function tell(): void {
  const oldestMs = waiting.length === 0 ? 0 : performance.now() - waiting[0].sentMs;
  console.log(Math.max(longestMs, oldestMs).toFixed(3));
  longestMs = 0;
}

// Avoid being delayed by other processes on this core, such as a server's child process.
try {
  setPriority(priority);
} catch {
  console.error('open-loop: runs at ordinary priority');
}
socket.on('data', received);
socket.on('connect', () => {
  startMs = performance.now();
  setInterval(sendDue, 1);
  setTimeout(() => console.log('ready'), warmUpMs);
});
const input = createInterface({ input: process.stdin });
input.on('line', tell);
input.on('close', () => process.exit(0));
