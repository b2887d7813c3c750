/**
 * Fuzzes the network backends of a real server. Concurrent clients send pipelines in random
 * fragments, read slowly, half-close and reset. Each must receive exactly the replies that a model
 * predicts, or a prefix of them if it ends the connection early.
 *
 * The seed determines what each connection does, but not how the kernel interleaves them.
 * STARLING_FUZZ sets the number of connections per test, and STARLING_FUZZ_SEED the first seed.
 */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { existsSync, readFileSync } from 'node:fs';
import { connect, type Socket } from 'node:net';
import { type TestContext, test } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { Prng } from '../../src/common/base/prng.ts';
import { Client, startServer } from '../system/program.ts';
import { until } from '../until.ts';

const firstSeed = Number(process.env.STARLING_FUZZ_SEED ?? 1);
const connections = Number(process.env.STARLING_FUZZ ?? 400);
/** More clients than one batch of system calls can serve. */
const clients = 80;
/** Sizes at which reads and writes switch to a different code path. */
const boundaries = [4096, 16_384, 65_536];
const largeBytes = 1 << 20;
/** More than the kernel's socket buffers hold, so that writes to a slow reader are partial. */
const floodBytes = 6 << 20;
const endings = ['close', 'quit', 'half-close', 'truncate', 'reset'] as const;

/** Strings hold one byte per character. */
const noise = randomText(new Prng(firstSeed), 2 * largeBytes);

function randomText(random: Prng, length: number): string {
  return Buffer.from(Uint8Array.from({ length }, () => random.below(256))).toString('latin1');
}

function pick<T>(random: Prng, choices: readonly T[]): T {
  return choices[random.below(choices.length)];
}

function bulk(text: string | undefined): string {
  return text === undefined ? '$-1\r\n' : `$${text.length}\r\n${text}\r\n`;
}

/** The requests of one connection, and the replies that they must get. */
class Script {
  requests = '';
  replies = '';
  readonly #random: Prng;
  readonly #key: string;
  #value: string | undefined;

  constructor(random: Prng, key: string) {
    this.#random = random;
    this.#key = key;
  }

  add(words: readonly string[], reply: string): void {
    this.requests += `*${words.length}\r\n${words.map(bulk).join('')}`;
    this.replies += reply;
  }

  addRandom(): void {
    const kind = this.#random.below(6);
    if (kind === 0) {
      this.#set(this.#text());
    } else if (kind === 1) {
      const text = this.#text();
      this.#value = (this.#value ?? '') + text;
      this.add(['APPEND', this.#key, text], `:${this.#value.length}\r\n`);
    } else if (kind === 2) {
      const text = this.#text();
      this.add(['ECHO', text], bulk(text));
    } else if (kind === 3) {
      this.add(['GET', this.#key], bulk(this.#value));
    } else if (kind === 4) {
      this.add(['DEL', this.#key], this.#value === undefined ? ':0\r\n' : ':1\r\n');
      this.#value = undefined;
    } else {
      const count = 1 + this.#random.below(50);
      this.requests += 'PING\r\n'.repeat(count);
      this.replies += '+PONG\r\n'.repeat(count);
    }
  }

  addFlood(): void {
    const value = this.#text(pick(this.#random, [...boundaries, largeBytes]) - 20);
    this.#set(value);
    for (let bytes = 0; bytes < floodBytes; bytes += value.length) {
      this.add(['GET', this.#key], bulk(value));
    }
  }

  #set(value: string): void {
    this.#value = value;
    this.add(['SET', this.#key, value], '+OK\r\n');
  }

  #text(length = randomLength(this.#random)): string {
    const start = this.#random.below(largeBytes);
    return noise.slice(start, start + length);
  }
}

function randomLength(random: Prng): number {
  if (random.chance(0.8)) return random.below(100);
  if (random.chance(0.97)) return pick(random, boundaries) - 48 + random.below(64);
  return random.below(largeBytes);
}

async function sendInFragments(socket: Socket, text: string, random: Prng): Promise<void> {
  const bytes = Buffer.from(text, 'latin1');
  for (let at = 0; at < bytes.length;) {
    const length = random.chance(0.02) ? bytes.length : 1 + randomLength(random);
    socket.write(bytes.subarray(at, at + length));
    at += length;
    if (random.chance(0.7)) await setImmediate();
  }
}

async function runConnection(port: number, seed: number, control: Client): Promise<void> {
  const random = new Prng(seed);
  const ending = pick(random, endings);
  const isSlow = random.chance(0.2);
  const script = new Script(random, `key:${seed}`);
  if (isSlow && random.chance(0.25)) script.addFlood();
  for (let left = 1 + random.below(30); left > 0; left--) script.addRandom();
  if (ending === 'quit') script.add(['QUIT'], '+OK\r\n');
  if (ending === 'truncate') script.requests += '*2\r\n$4\r\nECHO\r\n$5000\r\nincomplete';
  const halfCloses = ending === 'half-close' || ending === 'truncate';
  const { requests } = script;
  const expected = Buffer.from(script.replies, 'latin1');

  const socket = connect({ host: '127.0.0.1', port, noDelay: true });
  let receivedBytes = 0;
  socket.on('data', (bytes: Buffer) => {
    const start = receivedBytes;
    receivedBytes += bytes.length;
    if (!bytes.equals(expected.subarray(start, receivedBytes))) {
      socket.destroy(new Error(`wrong reply between bytes ${start} and ${receivedBytes}`));
    } else if (ending === 'close' && receivedBytes === expected.length) {
      socket.destroy();
    }
  });
  const send = async (): Promise<void> => {
    await once(socket, 'connect');
    if (isSlow) socket.pause();
    const length = ending === 'reset' ? random.below(requests.length + 1) : requests.length;
    await sendInFragments(socket, requests.slice(0, length), random);
    if (halfCloses) socket.end();
    // Other clients are served while this one does not read.
    for (let i = 0; isSlow && i < 10; i++) assert.equal(await control.run('PING'), 'PONG');
    if (ending === 'reset') socket.resetAndDestroy();
    else socket.resume();
  };
  try {
    await Promise.all([once(socket, 'close'), send()]);
    assert.ok(
      ending === 'reset' || receivedBytes === expected.length,
      `only ${receivedBytes} bytes arrived`,
    );
  } catch (cause) {
    socket.destroy();
    throw new Error(`seed ${seed} (${ending}): ${cause}`, { cause });
  }
}

/** True under a seccomp filter such as Docker's, or if the kernel has io_uring turned off. */
function mayForbidRing(): boolean {
  const setting = '/proc/sys/kernel/io_uring_disabled';
  const isOn = existsSync(setting) && readFileSync(setting, 'utf8') === '0\n';
  return !isOn || !/^Seccomp:\s+0$/m.test(readFileSync('/proc/self/status', 'utf8'));
}

async function fuzz(t: TestContext, backend: string, threads: number): Promise<void> {
  const args = ['--save', '', '--network-backend', backend, '--io-threads', `${threads}`];
  const { port, program } = await startServer(t, args);
  const admin = await Client.connect(t, port);
  const info = await admin.run('INFO');
  assert.match(info, new RegExp(`^multiplexing_api:${backend}\r$`, 'm'));
  assert.equal(info.includes('io_threads_active:1'), threads > 1);

  const runClient = async (index: number): Promise<void> => {
    const control = await Client.connect(t, port);
    for (let i = index; i < connections; i += clients) {
      await runConnection(port, firstSeed + i, control);
    }
  };
  await Promise.all(Array.from({ length: clients }, (_, index) => runClient(index)));

  // The test times out if the server keeps a connection that has ended.
  await until(async () =>
    (await admin.run('INFO', 'clients')).includes(`connected_clients:${clients + 1}\r`),
  );
  program.signal('SIGTERM');
  if (process.platform !== 'win32') assert.equal((await program.end()).code, 0);
  assert.equal(program.complaints, '');
}

const direct = process.platform === 'linux' ? ['io_uring', 'aio'] : [];
for (const backend of [...direct, 'libuv']) {
  const skip = backend === 'io_uring' && mayForbidRing() && 'this system restricts io_uring';
  for (const threads of [1, 3]) {
    const name = `${backend}, io-threads ${threads}: erratic clients get the expected replies`;
    test(name, { skip, timeout: 60_000 + 300 * connections }, (t) => fuzz(t, backend, threads));
  }
}
