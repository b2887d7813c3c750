/**
 * Pings a server every 2 ms until standard input closes, then prints the number of round trips and
 * the maximum latency.
 *
 *   node dist/bench/pinger.js 6379
 *
 * The first round trips are a warm-up and are not counted. Each ping is sent 2 ms after the
 * previous reply, so the length of a server stall is underestimated by at most 2 ms. A stall longer
 * than 2 ms is never missed.
 */
import { connect } from 'node:net';
import { setPriority } from 'node:os';

const everyMs = 2;
const warmUpPings = 200;
const priority = -15;

const ping = Buffer.from('*1\r\n$4\r\nPING\r\n');
const socket = connect({ port: Number(process.argv[2]), host: '127.0.0.1', noDelay: true });
let sentAtMs = 0;
let pings = 0;
let longestMs = 0;
let isEnding = false;

function send(): void {
  sentAtMs = performance.now();
  socket.write(ping);
}

function answered(): void {
  const ms = performance.now() - sentAtMs;
  pings++;
  if (pings === warmUpPings) console.log('counting');
  if (pings > warmUpPings) longestMs = Math.max(longestMs, ms);
  if (!isEnding) setTimeout(send, everyMs);
  else {
    console.log(`${pings - warmUpPings} round trips, longest ${longestMs.toFixed(3)} ms`);
    socket.destroy();
  }
}

// Avoid being delayed by the process that loads data into the server. If we lack the privilege to
// raise our priority, the benchmark still works, but its results are noisier.
try {
  setPriority(priority);
} catch {
  console.error('pinger: runs at ordinary priority');
}
socket.on('connect', send);
socket.on('data', answered);
process.stdin.on('end', () => {
  isEnding = true;
});
process.stdin.resume();
