/**
 * Tests direct sockets, which are served by direct system calls. On runtimes that lack them, it
 * tests the fallback instead. Node on Linux must have them. If the kernel forbids io_uring, the
 * io_uring tests use the aio backend, so that backend is tested twice.
 */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readFileSync, readlinkSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { networkConformance } from '../../../common/platform/network.conformance.ts';
import type {
  Connection,
  Listening,
  Network,
  NetworkBackend,
} from '../../../common/platform/network.ts';
import { halfCloseConformance } from '../../../common/platform/network-half-close.conformance.ts';
import { on, success, type Trial } from '../../../common/platform/trial.conformance.ts';
import { nodeClock } from '../clock.ts';
import { departedPeerConformance } from '../departed-peer.conformance.ts';
import { halfClosingPeer } from '../half-closing-peer.conformance.ts';
import { nodeNetwork } from '../network/network.ts';
import { findSocketInternals } from '../network/socket-internals.ts';
import { nodeTrial } from '../trial.conformance.ts';
import { Turn } from '../turn.ts';

const isNode = !('bun' in process.versions || 'deno' in process.versions);
const isExpected = isNode && process.platform === 'linux';
const host = '127.0.0.1';
const ignoring = { received() {}, drained() {}, closed() {} };

/** Returns a function that creates test fixtures (trials), which all share one network. */
function trials(backend: NetworkBackend, threads = 0): () => Promise<Trial> {
  const start = async () => {
    const turn = new Turn();
    const network = nodeNetwork(findSocketInternals(), { turn });
    await new Promise<void>((done) => network.useBackend?.(backend, done));
    if (threads === 0) return { clock: nodeClock(turn), network };
    const trial = nodeTrial({});
    await success<undefined>(trial, (done) =>
      network.startThreads?.(threads, assert.ifError, done),
    );
    trial.close();
    const listen = network.listen.bind(network);
    network.listen = (at, ...rest) =>
      listen('path' in at ? at : { ...at, forClients: true }, ...rest);
    return { clock: nodeClock(turn), network };
  };
  let started: ReturnType<typeof start> | undefined;
  return async () => {
    started ??= start();
    return nodeTrial(await started);
  };
}

const withRing = trials('io_uring');
const withAio = trials('aio');

test('the backend is the best that exists, up to the one asked for', async () => {
  const found: Network['backend'][] = [];
  for (const make of [withRing, withAio, trials('libuv')]) {
    const trial = await make();
    found.push(trial.platform.network.backend);
    trial.close();
  }
  if (isExpected) assert.match(found.join(), /^(io_uring|aio),aio,libuv$/);
  else assert.deepEqual(found, ['libuv', 'libuv', 'libuv']);
});

/** Returns the clients and the server's ends of `count` connections, in the same order. */
async function connectMany(trial: Trial, count: number) {
  const { network } = trial.platform;
  const clients: Connection[] = [];
  const served: Connection[] = [];
  const accepted = (connection: Connection): void => {
    connection.handler = ignoring;
    served.push(connection);
  };
  const { close, port } = await success<Listening>(trial, (done) => {
    network.listen({ host, port: 0, backlog: 511 }, accepted, done);
  });
  while (clients.length < count) {
    clients.push(await success(trial, (done) => network.connect({ host, port }, ignoring, done)));
    await trial.until(() => served.length === clients.length);
  }
  close();
  const destroy = (): void => {
    for (const connection of [...clients, ...served]) connection.destroy();
  };
  return { clients, served, destroy };
}

async function readsOfEveryLength(trial: Trial): Promise<void> {
  const { clients, destroy, served } = await connectMany(trial, 150);
  const sent = clients.map((_, i) => Buffer.alloc(i % 2 === 0 ? 4020 + i : i * 200, `${i},`));
  const got = served.map((connection) => {
    const pieces: Uint8Array[] = [];
    connection.handler = {
      ...ignoring,
      received: (bytes, end) => pieces.push(bytes.slice(0, end)),
    };
    return pieces;
  });
  trial.platform.network.batchWrites(() => {
    for (const [i, client] of clients.entries()) client.write(sent[i], 0, sent[i].length);
  });
  await trial.until(() => got.every((pieces, i) => Buffer.concat(pieces).length >= sent[i].length));
  assert.deepEqual(
    got.map((pieces) => Buffer.concat(pieces)),
    sent,
  );
  destroy();
}

async function pauseWithinBatch(trial: Trial): Promise<void> {
  const { clients, destroy, served } = await connectMany(trial, 4);
  const got = served.map((): number[] => []);
  let first = -1;
  for (const [i, connection] of served.entries()) {
    const received = (bytes: Uint8Array, end: number): void => {
      got[i].push(...bytes.subarray(0, end));
      if (first >= 0) return;
      first = i;
      for (const other of served) if (other !== connection) other.pause();
    };
    connection.handler = { ...ignoring, received };
  }
  for (const client of clients) client.write(Uint8Array.of(1), 0, 1);
  await trial.until(() => first >= 0);
  for (const client of clients) client.write(Uint8Array.of(2), 0, 1);
  await trial.until(() => got[first].length === 2);
  assert.equal(got.flat().length, 2);
  for (const connection of served) connection.resume();
  await trial.until(() => got.flat().length === 8);
  assert.equal(got.join(' '), '1,2 1,2 1,2 1,2');
  destroy();
}

async function endlessTraffic(trial: Trial): Promise<void> {
  const { clients, destroy, served } = await connectMany(trial, 4);
  let echoes = 0;
  for (const connection of [...clients, ...served]) {
    const received = (bytes: Uint8Array, end: number): void => {
      echoes++;
      connection.write(bytes, 0, end);
    };
    connection.handler = { ...ignoring, received };
    connection.write(Uint8Array.of(1), 0, 1);
  }
  await trial.until(() => echoes > 1000);
  const { port1, port2 } = new MessageChannel();
  const events = [
    new Promise((done) => setTimeout(done, 1)),
    new Promise((done) => process.once('SIGWINCH', done)),
    new Promise((done) => port1.once('message', done)),
  ];
  process.kill(process.pid, 'SIGWINCH');
  port2.postMessage(0);
  await Promise.all(events);
  const before = echoes;
  await trial.until(() => echoes > before);
  port1.close();
  destroy();
}

/** Returns the seconds until the first keepalive probe of a socket, or 0 if it sends none. */
function keepAliveOf({ descriptor }: Connection): number {
  const inode = /\d+/.exec(readlinkSync(`/proc/self/fd/${descriptor}`))?.[0];
  const rows = readFileSync('/proc/net/tcp', 'latin1').split('\n');
  const row = rows.map((line) => line.trim().split(/ +/)).find((cells) => cells[9] === inode);
  const [timer, hundredths] = (row as string[])[5].split(':');
  return timer === '02' ? Number.parseInt(hundredths, 16) / 100 : 0;
}

async function changingKeepAlive(trial: Trial): Promise<void> {
  const { network } = trial.platform;
  const wanted = [3000, 3000, 3000, 0, 0, 0, 1000, 1000, 3000];
  const served: Connection[] = [];
  const clients: Connection[] = [];
  const accepted = (connection: Connection): void => {
    connection.handler = ignoring;
    connection.setKeepAlive(wanted[served.push(connection) - 1]);
  };
  const { close, port } = await success<Listening>(trial, (done) => {
    network.listen({ host, port: 0, backlog: 511 }, accepted, done);
  });
  while (clients.length < wanted.length) {
    clients.push(await success(trial, (done) => network.connect({ host, port }, ignoring, done)));
    await trial.until(() => served.length === clients.length);
  }
  const found = served.map((connection) => 1000 * Math.round(keepAliveOf(connection) / 1000));
  for (const connection of [...clients, ...served]) connection.destroy();
  close();
  assert.deepEqual(found, wanted);
}

/** Prints the backend, and exits when its listener has closed. */
const program = `
  import { nodePlatform } from '${new URL('../platform.ts', import.meta.url).href}';
  const { network } = nodePlatform();
  const at = { host: '${host}', port: 0, backlog: 8 };
  network.useBackend('aio', () => network.listen(at, () => {}, ({ close }) => {
    console.log(network.backend);
    close();
  }));`;

/**
 * Passes a byte back and forth. Some replies wait for another kind of event, and nothing else wakes
 * the process then. Prints whether most reads did without an iteration of the event loop.
 */
const loneRequests = `
  import { stat } from 'node:fs';
  import { createRequire } from 'node:module';
  import { nodePlatform } from '${new URL('../platform.ts', import.meta.url).href}';
  import { threadTimes } from '${new URL('lead-time.ts', import.meta.url).href}';
  // The package has its libraries in its bundles. Here they would count as other code.
  const { cache } = createRequire(import.meta.url);
  for (const path of Object.keys(cache)) if (path.includes('node_modules')) delete cache[path];
  const { network } = nodePlatform();
  const waits = [
    process.nextTick, queueMicrotask, setImmediate, (go) => setTimeout(go, 2),
    (go) => stat('.', go), (go) => process.once('SIGWINCH', go).kill(process.pid, 'SIGWINCH'),
  ];
  let reads = 0, iterations = 0, iterationsUntilLastRead = 0;
  const count = () => setImmediate(() => count(iterations++)).unref();
  const echo = (link) => {
    const reply = () => link.write(Uint8Array.of(1), 0, 1);
    const received = () => {
      iterationsUntilLastRead = iterations;
      if (++reads < 1000 || reads % 100 > 0) reply();
      else if (waits.length > 0) waits.pop()(reply);
      else link.destroy();
    };
    link.handler = { received, drained() {}, closed() {} };
    reply();
  };
  const at = { host: '${host}', port: 0, backlog: 8 };
  network.useBackend('aio', () => network.listen(at, echo, ({ close, port }) => {
    const waiting = { received() {}, drained() {}, closed: close };
    network.connect({ host: at.host, port }, waiting, (link) => {
      link.handler = { ...waiting, received: (bytes) => link.write(bytes, 0, 1) };
      count();
    });
  }));
  process.on('exit', () => {
    const countsWaits = threadTimes().idle > performance.eventLoopUtilization().idle;
    console.log(waits.length, iterationsUntilLastRead < reads / 2, countsWaits);
  });`;

/** Runs Node in a directory where `starling.mjs` is the program above. Returns its output. */
function runLoneRequests(t: TestContext, args: readonly string[], options = ''): string {
  const root = mkdtempSync(join(tmpdir(), 'starling-lead-'));
  t.after(() => rmSync(root, { recursive: true }));
  const cwd = join(root, 'package', 'bin');
  const entry = JSON.stringify(join(cwd, 'starling.mjs'));
  const files = {
    'starling.mjs': loneRequests,
    'agent.mjs': '',
    'application.mjs': `import ${entry};`,
    '../../manager.cjs': `import((process.argv[1] = ${entry}));`,
  };
  mkdirSync(cwd, { recursive: true });
  for (const [name, text] of Object.entries(files)) writeFileSync(join(cwd, name), text);
  const env = { ...process.env, NODE_OPTIONS: options };
  const run = spawnSync(process.execPath, args, { cwd, encoding: 'utf8', env, timeout: 60_000 });
  assert.deepEqual([run.status, run.stderr], [0, '']);
  return run.stdout;
}

if (isExpected) {
  // Sockets lead only in our own programs, and the tests in this process must cover that.
  process.argv[1] = fileURLToPath(new URL('../../../apps/bin/starling-server.ts', import.meta.url));
  const all = { io_uring: withRing, aio: withAio, 'I/O threads': trials('io_uring', 2) };
  for (const [name, make] of Object.entries(all)) {
    networkConformance(`direct sockets, ${name}`, make);
    halfCloseConformance(`direct sockets, ${name}`, make, halfClosingPeer('plain'));
    departedPeerConformance(`direct sockets, ${name}`, make);
  }

  for (const [name, make] of Object.entries({ io_uring: withRing, aio: withAio })) {
    test(
      `${name}: many sockets exchange short and long data at once`,
      on(make, readsOfEveryLength),
    );
    test(`${name}: a socket paused within a batch loses nothing`, on(make, pauseWithinBatch));
    test(`${name}: endless traffic starves no timer, signal or message`, on(make, endlessTraffic));
  }

  test('each accepted socket has its own keepalive time', on(withRing, changingKeepAlive));

  test('sockets that lead the event loop delay none of its events, and let the process exit', (t) => {
    assert.equal(runLoneRequests(t, ['starling.mjs']), '0 true true\n');
  });

  test('sockets do not lead if Node would report the use of a deprecated function', (t) => {
    const flags = ['--pending-deprecation', '--throw-deprecation'];
    assert.match(runLoneRequests(t, [...flags, 'starling.mjs']), /^0 \w+ false\n$/);
  });

  for (const [name, args, options] of [
    ['a preloaded agent', ['--import', './agent.mjs', 'starling.mjs'], ''],
    ['an agent in NODE_OPTIONS', ['starling.mjs'], '--import=./agent.mjs'],
    ['an application', ['application.mjs'], ''],
    ['a process manager', ['../../manager.cjs'], ''],
  ] as const) {
    test(`the event loop utilization is true in a process with ${name}`, (t) => {
      assert.match(runLoneRequests(t, args, options), /^0 \w+ false\n$/);
    });
  }

  test('start-up prints no warning, and falls back if FFI is disabled', () => {
    const outputs = [[], ['--no-experimental-ffi']].map((flags) => {
      const args = [...flags, '--input-type=module', '-e', program];
      const { status, stderr, stdout } = spawnSync(process.execPath, args, { encoding: 'utf8' });
      return [status, stdout + stderr];
    });
    assert.deepEqual(outputs, [
      [0, 'aio\n'],
      [0, 'libuv\n'],
    ]);
  });
}
