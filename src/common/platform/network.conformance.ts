/**
 * Conformance tests for networks. Numbers in parentheses refer to the invariants in `network.ts`.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Connection, ConnectionHandler, ConnectTo, Listening } from './network.ts';
import { failureCode, type MakeTrial, on, success, type Trial } from './trial.conformance.ts';

const host = '127.0.0.1';

/** A handler that records its events. */
export class Witness implements ConnectionHandler {
  bytes: number[] = [];
  /** If set, this function receives the data, and nothing is appended to `bytes`. */
  onReceived: ((bytes: Uint8Array, end: number) => void) | undefined;
  drains = 0;
  /** Ranges that `batchWrites` could not send completely. */
  readonly cuts: Uint8Array[] = [];
  reasons: string[] = [];

  received(bytes: Uint8Array, end: number): void {
    assert.equal(this.reasons.length, 0, 'nothing after closed');
    assert.ok(end > 0 && end <= bytes.length);
    if (this.onReceived !== undefined) this.onReceived(bytes, end);
    else for (let i = 0; i < end; i++) this.bytes.push(bytes[i]);
  }

  drained(): void {
    assert.equal(this.reasons.length, 0, 'nothing after closed');
    this.drains++;
  }

  cut(range: Uint8Array): void {
    assert.equal(this.reasons.length, 0, 'nothing after closed');
    this.cuts.push(range);
  }

  closed(reason: string): void {
    this.reasons.push(reason);
  }

  get isClosed(): boolean {
    return this.reasons.length > 0;
  }

  get text(): string {
    return String.fromCharCode(...this.bytes);
  }
}

interface Side {
  readonly connection: Connection;
  readonly witness: Witness;
}

interface Pair {
  readonly listening: Listening;
  readonly client: Side;
  readonly server: Side;
}

async function listen(trial: Trial, sides: Side[]): Promise<Listening> {
  return success<Listening>(trial, (done) =>
    trial.platform.network.listen({ host, port: 0, backlog: 511 }, accepting(sides), done),
  );
}

function accepting(sides: Side[]): (connection: Connection) => void {
  return (connection) => {
    const witness = new Witness();
    connection.handler = witness;
    sides.push({ connection, witness });
  };
}

async function connect(trial: Trial, to: ConnectTo): Promise<Side> {
  const witness = new Witness();
  const connection = await success<Connection>(trial, (done) => {
    trial.platform.network.connect(to, witness, done);
  });
  return { connection, witness };
}

async function pair(trial: Trial): Promise<Pair> {
  const sides: Side[] = [];
  const listening = await listen(trial, sides);
  const client = await connect(trial, { host, port: listening.port });
  await trial.until(() => sides.length === 1);
  return { listening, client, server: sides[0] };
}

function finish(trial: Trial, { listening, client, server }: Pair): Promise<void> {
  listening.close();
  client.connection.destroy();
  server.connection.destroy();
  return trial.until(() => client.witness.isClosed && server.witness.isClosed);
}

function onPair(make: MakeTrial, body: (both: Pair, trial: Trial) => Promise<void>) {
  return on(make, async (trial) => {
    const both = await pair(trial);
    try {
      await body(both, trial);
    } finally {
      await finish(trial, both);
    }
  });
}

export function send(connection: Pick<Connection, 'write'>, text: string): boolean {
  const bytes = Uint8Array.from(text, (letter) => letter.charCodeAt(0));
  return connection.write(bytes, 0, bytes.length);
}

/**
 * Writes more than a paused peer can take, so that output is pending. Windows accepts a write of
 * any size unless an earlier one is unfinished, so it takes two writes there.
 */
export function overfill(trial: Trial, connection: Connection, bytes: Uint8Array): void {
  const start = trial.isWindows === true ? bytes.length >> 1 : 0;
  if (start > 0) connection.write(bytes, 0, start);
  assert.equal(connection.write(bytes, start, bytes.length), false);
}

/** Returns a byte pattern that the receiver can verify without keeping a copy. */
export function pattern(length: number): Uint8Array {
  const bytes = new Uint8Array(length);
  for (let i = 0; i < length; i++) bytes[i] = patternAt(i);
  return bytes;
}

function patternAt(position: number): number {
  return (Math.imul(position, 0x9e3779b1) >>> 24) & 0xff;
}

/** Counts the bytes of the pattern as they arrive, and fails at the first wrong one. */
export function expectPattern(witness: Witness): { count: number } {
  const seen = { count: 0 };
  witness.onReceived = (bytes, end) => {
    for (let i = 0; i < end; i++) {
      if (bytes[i] !== patternAt(seen.count++)) assert.fail('a byte is not the one that was sent');
    }
  };
  return seen;
}

export function networkConformance(name: string, make: MakeTrial): void {
  exchanging(name, make);
  writing(name, make);
  batchedWrites(name, make);
  closing(name, make);
  failing(name, make);
}

function exchanging(name: string, make: MakeTrial): void {
  test(
    `${name}: data is delivered in both directions`,
    onPair(make, async ({ client, server }, trial) => {
      assert.equal(send(client.connection, 'ping'), true);
      await trial.until(() => server.witness.text === 'ping');
      assert.equal(send(server.connection, 'pong'), true);
      await trial.until(() => client.witness.text === 'pong');
      assert.equal(client.witness.drains + server.witness.drains, 0);
    }),
  );

  test(
    `${name}: both sides agree on their addresses, also after the connection is closed`,
    on(make, async (trial) => {
      const both = await pair(trial);
      const { client, server } = both;
      const at = { kind: 'tcp', host, port: both.listening.port };
      assert.deepEqual(server.connection.local, at);
      assert.deepEqual(client.connection.remote, at);
      assert.deepEqual(server.connection.remote, client.connection.local);
      await finish(trial, both);
      assert.deepEqual(server.connection.local, at);
    }),
  );

  test(
    `${name}: bytes arrive in order, however they are split`,
    onPair(make, async ({ client, server }, trial) => {
      const all = pattern(300_000);
      const seen = expectPattern(server.witness);
      for (let at = 0, length = 1; at < all.length; at += length, length = (length * 7) % 9973) {
        client.connection.write(all, at, Math.min(all.length, at + length));
      }
      await trial.until(() => seen.count === all.length);
    }),
  );

  test(
    `${name}: a paused connection receives nothing until it is resumed`,
    onPair(make, async ({ client, server }, trial) => {
      send(client.connection, 'a');
      await trial.until(() => server.witness.text === 'a');
      server.connection.pause();
      send(client.connection, 'b');
      send(server.connection, 'c');
      await trial.until(() => client.witness.text === 'c');
      assert.equal(server.witness.text, 'a');
      server.connection.resume();
      await trial.until(() => server.witness.text === 'ab');
    }),
  );

  test(
    `${name}: many concurrent connections do not mix their bytes`,
    on(make, async (trial) => {
      const servers: Side[] = [];
      const listening = await listen(trial, servers);
      const clients: Side[] = [];
      for (let i = 0; i < 20; i++) {
        clients.push(await connect(trial, { host, port: listening.port }));
      }
      clients.forEach(({ connection }, i) => {
        send(connection, `client ${i}`);
      });
      await trial.until(() => servers.every(({ witness }) => witness.bytes.length >= 8));
      assert.equal(servers.length, 20);
      assert.equal(new Set(servers.map(({ witness }) => witness.text)).size, 20);
      listening.close();
      for (const { connection } of clients) connection.destroy();
      await trial.until(() => servers.every(({ witness }) => witness.isClosed));
    }),
  );

  test(
    `${name}: a unix socket carries bytes, and its addresses are its path`,
    on(make, async (trial) => {
      const path = `${trial.directory}/socket`;
      const sides: Side[] = [];
      const { network } = trial.platform;
      const listening = await success<Listening>(trial, (done) =>
        network.listen({ path, mode: 0o700, backlog: 511 }, accepting(sides), done),
      );
      assert.equal(listening.port, 0);
      const client = await connect(trial, { path });
      await trial.until(() => sides.length === 1);
      client.connection.setKeepAlive(300);
      send(client.connection, 'hello');
      await trial.until(() => sides[0].witness.text === 'hello');
      assert.deepEqual(sides[0].connection.local, { kind: 'unix', path });
      assert.deepEqual(client.connection.remote, { kind: 'unix', path });
      await finish(trial, { listening, client, server: sides[0] });
    }),
  );
}

function writing(name: string, make: MakeTrial): void {
  test(
    `${name}: after a write that returned true the buffer may be reused (2)`,
    onPair(make, async ({ client, server }, trial) => {
      const buffer = new Uint8Array(4);
      let taken = 0;
      for (let i = 0; i < 500; i++) {
        buffer.fill(i & 0xff);
        if (!client.connection.write(buffer, 1, 3)) break;
        taken++;
      }
      assert.equal(taken, 500);
      buffer.fill(0xff);
      await trial.until(() => server.witness.bytes.length === 1000);
      assert.deepEqual(
        server.witness.bytes,
        Array.from({ length: 1000 }, (_, i) => (i >> 1) & 0xff),
      );
    }),
  );

  test(
    `${name}: output to a slow reader is pending, and drained is called once (3)`,
    onPair(make, async ({ client, server }, trial) => {
      const half = 12 << 20;
      const all = pattern(2 * half);
      const seen = expectPattern(client.witness);
      // The very first write may take a slower path.
      server.connection.write(all, 0, 10);
      await trial.until(() => seen.count === 10);
      client.connection.pause();
      overfill(trial, server.connection, all.subarray(10, half));
      assert.ok(server.connection.pendingBytes > 0);
      assert.equal(server.connection.write(all, half, 2 * half), false);
      assert.ok(server.connection.pendingBytes > half);
      assert.equal(server.witness.drains, 0);
      client.connection.resume();
      await trial.until(() => server.witness.drains > 0 && seen.count === all.length);
      assert.equal(server.witness.drains, 1);
      await trial.until(() => server.connection.pendingBytes === 0);
      client.witness.onReceived = undefined;
      assert.equal(send(server.connection, 'x'), true);
    }),
  );

  test(
    `${name}: an empty write is accepted`,
    onPair(make, async ({ client }) => {
      assert.equal(client.connection.write(new Uint8Array(8), 3, 3), true);
      assert.equal(client.connection.pendingBytes, 0);
    }),
  );

  test(
    `${name}: bytes of shared memory can be written`,
    onPair(make, async ({ client, server }, trial) => {
      const shared = new Uint8Array(new SharedArrayBuffer(16));
      shared.set([1, 2, 3, 4]);
      assert.equal(client.connection.write(shared, 1, 4), true);
      assert.equal(client.connection.write(shared, 0, 2), true);
      await trial.until(() => server.witness.bytes.length === 5);
      assert.deepEqual(server.witness.bytes, [2, 3, 4, 1, 2]);
    }),
  );
}

/**
 * Writes consecutive parts of the test pattern to a connection. It overwrites its buffers as soon
 * as invariant (7) allows, so that the test fails if the network still reads them.
 */
class PatternWriter {
  readonly #side: Side;
  /** True once a write has returned false, or `cut` has reported a partly sent write. */
  isRefused = false;
  #position = 0;
  #taken: Uint8Array[] = [];

  constructor(side: Side) {
    this.#side = side;
  }

  write(length: number): void {
    const bytes = new Uint8Array(length);
    for (let i = 0; i < length; i++) bytes[i] = patternAt(this.#position++);
    if (this.#side.connection.write(bytes, 0, length)) this.#taken.push(bytes);
    else this.isRefused = true;
  }

  /** Overwrites the buffers that were sent. Call it after `batchWrites`. */
  spoil(): void {
    const { cuts } = this.#side.witness;
    if (cuts.length > 0) this.isRefused = true;
    for (const bytes of this.#taken) {
      if (!cuts.some(({ buffer }) => buffer === bytes.buffer)) bytes.fill(0);
    }
    this.#taken = [];
  }
}

function batchedWrites(name: string, make: MakeTrial): void {
  test(
    `${name}: batched writes arrive in order on each of many connections`,
    on(make, async (trial) => {
      const servers: Side[] = [];
      const listening = await listen(trial, servers);
      const clients: Side[] = [];
      for (let i = 0; i < 100; i++) {
        clients.push(await connect(trial, { host, port: listening.port }));
      }
      await trial.until(() => servers.length === clients.length);
      const seen = clients.map(({ witness }) => expectPattern(witness));
      const writers = servers.map((side) => new PatternWriter(side));
      for (const lengths of [[1], [71, 71], [5, 9000, 6], [4096, 4097], [2]]) {
        trial.platform.network.batchWrites(() => {
          for (const length of lengths) for (const writer of writers) writer.write(length);
        });
        for (const writer of writers) writer.spoil();
      }
      const all = 1 + 2 * 71 + 9011 + 8193 + 2;
      await trial.until(() => seen.every(({ count }) => count === all));
      listening.close();
      for (const { connection } of clients) connection.destroy();
      await trial.until(() => servers.every(({ witness }) => witness.isClosed));
    }),
  );

  test(
    `${name}: a short batched write to a slow reader is reported, and drained follows (7)`,
    onPair(make, async ({ client, server }, trial) => {
      const { witness } = server;
      const seen = expectPattern(client.witness);
      const writer = new PatternWriter(server);
      let sent = 0;
      const writeSome = (): void => {
        trial.platform.network.batchWrites(() => writer.write(4000));
        writer.spoil();
        sent += 4000;
      };
      client.connection.pause();
      while (!writer.isRefused) writeSome();
      client.connection.resume();
      await trial.until(() => seen.count === sent && witness.drains === 1);
      writeSome();
      await trial.until(() => seen.count === sent);
      assert.equal(witness.drains, 1);
    }),
  );

  test(
    `${name}: data written in the same batch as an end arrives before it`,
    onPair(make, async ({ client, server }, trial) => {
      trial.platform.network.batchWrites(() => {
        send(server.connection, 'good');
        send(server.connection, 'bye');
        server.connection.end();
      });
      await trial.until(() => client.witness.isClosed && server.witness.isClosed);
      assert.equal(client.witness.text, 'goodbye');
    }),
  );

  test(
    `${name}: destroying one connection in a batch affects no other`,
    on(make, async (trial) => {
      const both = [await pair(trial), await pair(trial)];
      trial.platform.network.batchWrites(() => {
        for (const { server } of both) send(server.connection, 'x');
        both[0].server.connection.destroy();
      });
      await trial.until(() => both[0].client.witness.isClosed && both[0].server.witness.isClosed);
      await trial.until(() => both[1].client.witness.text === 'x');
      assert.deepEqual(both[0].server.witness.reasons, ['']);
      for (const one of both) await finish(trial, one);
    }),
  );
}

function closing(name: string, make: MakeTrial): void {
  test(
    `${name}: end sends what is pending, then both sides are closed once (5)`,
    onPair(make, async ({ client, server }, trial) => {
      const all = pattern(16 << 20);
      const seen = expectPattern(client.witness);
      client.connection.pause();
      overfill(trial, server.connection, all);
      server.connection.end();
      assert.equal(server.witness.isClosed, false);
      assert.equal(send(server.connection, 'too late'), true);
      client.connection.resume();
      await trial.until(() => client.witness.isClosed && server.witness.isClosed);
      assert.equal(seen.count, all.length);
      assert.deepEqual([client.witness.reasons, server.witness.reasons], [[''], ['']]);
      assert.equal(server.witness.drains, 0);
    }),
  );

  test(
    `${name}: an accepted write arrives even if the connection is ended immediately`,
    onPair(make, async ({ client, server }, trial) => {
      send(client.connection, 'quit');
      await trial.until(() => server.witness.text === 'quit');
      send(server.connection, 'bye');
      server.connection.end();
      await trial.until(() => client.witness.isClosed);
      assert.equal(client.witness.text, 'bye');
    }),
  );

  test(
    `${name}: destroy closes both sides, once, and not inside the call (4)`,
    onPair(make, async ({ client, server }, trial) => {
      // Unread input, such as the session tickets of TLS, would turn the close into a reset.
      send(server.connection, 'x');
      await trial.until(() => client.witness.text === 'x');
      client.connection.destroy();
      client.connection.destroy();
      client.connection.end();
      assert.equal(client.witness.isClosed, false);
      assert.equal(send(client.connection, 'x'), true);
      await trial.until(() => client.witness.isClosed && server.witness.isClosed);
      assert.deepEqual([client.witness.reasons, server.witness.reasons], [[''], ['']]);
      assert.equal(send(server.connection, 'x'), true);
      assert.equal(server.connection.pendingBytes, 0);
      assert.equal(server.witness.text, '');
    }),
  );

  test(
    `${name}: a connection may be destroyed while it receives, and receives nothing more`,
    onPair(make, async ({ client, server }, trial) => {
      let pieces = 0;
      server.witness.onReceived = () => {
        pieces++;
        server.connection.destroy();
      };
      client.connection.write(pattern(200_000), 0, 200_000);
      await trial.until(() => client.witness.isClosed && server.witness.isClosed);
      assert.equal(pieces, 1);
    }),
  );

  test(
    `${name}: a connection that is destroyed while it is accepted is closed for the client`,
    on(make, async (trial) => {
      let accepted = 0;
      const witness = new Witness();
      const listening = await success<Listening>(trial, (done) =>
        trial.platform.network.listen(
          { host, port: 0, backlog: 511 },
          (connection) => {
            accepted++;
            connection.handler = witness;
            connection.destroy();
          },
          done,
        ),
      );
      const client = await connect(trial, { host, port: listening.port });
      await trial.until(() => client.witness.isClosed && witness.isClosed);
      assert.equal(accepted, 1);
      listening.close();
    }),
  );

  test(
    `${name}: writing to a closed peer ends in closed, and never throws (6)`,
    onPair(make, async ({ client, server }, trial) => {
      server.connection.pause();
      client.connection.destroy();
      await trial.until(() => client.witness.isClosed);
      const write = (): void => {
        if (server.witness.isClosed) return;
        send(server.connection, 'anybody?');
        trial.platform.clock.soon(write);
      };
      write();
      await trial.until(() => server.witness.isClosed);
      assert.equal(server.witness.reasons.length, 1);
    }),
  );

  test(
    `${name}: closing a listener keeps existing connections and accepts no new ones`,
    onPair(make, async ({ listening, client, server }, trial) => {
      listening.close();
      send(client.connection, 'still here');
      await trial.until(() => server.witness.text === 'still here');
      const { network } = trial.platform;
      const code = await failureCode<Connection>(trial, (done) => {
        network.connect({ host, port: listening.port }, new Witness(), done);
      });
      assert.equal(code, 'ECONNREFUSED');
    }),
  );
}

function failing(name: string, make: MakeTrial): void {
  test(
    `${name}: a port can be listened on once`,
    on(make, async (trial) => {
      const listening = await listen(trial, []);
      const at = { host, port: listening.port, backlog: 511 };
      const { network } = trial.platform;
      const code = await failureCode<Listening>(trial, (done) =>
        network.listen(at, accepting([]), done),
      );
      assert.equal(code, 'EADDRINUSE');
      listening.close();
    }),
  );

  test(
    `${name}: connecting to a port without a listener fails`,
    on(make, async (trial) => {
      const { network } = trial.platform;
      const nowhere = `${trial.directory}/nobody`;
      const code = await failureCode<Connection>(trial, (done) => {
        network.connect({ path: nowhere }, new Witness(), done);
      });
      assert.equal(code, 'ENOENT');
    }),
  );

  test(
    `${name}: an aborted connection attempt fails as cancelled`,
    on(make, async (trial) => {
      const listening = await listen(trial, []);
      const { network } = trial.platform;
      const code = await failureCode<Connection>(trial, (done) => {
        network.connect({ host, port: listening.port }, new Witness(), done).cancel();
      });
      assert.equal(code, 'ECANCELED');
      listening.close();
    }),
  );
}
