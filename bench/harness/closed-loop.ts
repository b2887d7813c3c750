/**
 * A closed-loop load generator that does less work per reply than redis-benchmark, so that the
 * server is the bottleneck. Each connection (usually 50 in all) sends a batch, waits for all its
 * replies and sends the next. The client knows how many bytes, lines or replies to expect, so it
 * only counts them and does not copy or decode them.
 *
 * The client busy-polls and never sleeps. Waking a sleeping client would cost CPU time on the
 * server's core, and that cost would penalize the faster of the servers being compared.
 */

import { Failure } from '../../src/common/platform/failure.ts';
import type { Connection, ConnectionHandler } from '../../src/common/platform/network.ts';
import { nodeNetwork } from '../../src/platforms/node/network/network.ts';
import { findSocketInternals } from '../../src/platforms/node/network/socket-internals.ts';
import { tlsSettings } from '../../src/platforms/node/tls.testing.ts';
import { ReplyCount } from './reply-count.ts';
import { percentile } from './statistics.ts';

/** The usual number of connections, as in redis-benchmark. */
export const connections = 50;

export interface ClientFigures {
  readonly requestsPerSecond: number;
  readonly p50Ms: number;
  readonly p99Ms: number;
  readonly p999Ms: number;
}

export interface ClosedLoop {
  readonly port: number;
  readonly isTls?: boolean;
  readonly connections: number;
  /** Requests in a batch. */
  readonly pipeline: number;
  /** Total requests. A final partial batch is not sent. */
  readonly requests: number;
  /** Creates the batch source for one connection. */
  readonly batches: () => BatchSource;
  /** The total size of the replies to one batch. */
  readonly reply: ReplySize;
}

/** Returns the next batch. The connection owns the buffer until the replies have arrived. */
export type BatchSource = () => Buffer;

export type ReplySize =
  { readonly bytes: number } | { readonly lines: number } | { readonly replies: number };

export async function runClosedLoop(loop: ClosedLoop): Promise<ClientFigures> {
  const clients = await LoopClients.open(loop);
  const batches = Math.floor(loop.requests / loop.pipeline);
  const latenciesMs = new Float64Array(batches);
  const startMs = performance.now();
  try {
    await clients.send(latenciesMs);
  } finally {
    clients.close();
  }
  const elapsedMs = performance.now() - startMs;
  latenciesMs.sort();
  return {
    requestsPerSecond: (batches * loop.pipeline * 1000) / elapsedMs,
    p50Ms: percentile(latenciesMs, 50),
    p99Ms: percentile(latenciesMs, 99),
    p999Ms: percentile(latenciesMs, 99.9),
  };
}

/** The connections of a closed loop, which can be used for several runs. */
export class LoopClients {
  readonly #loop: Omit<ClosedLoop, 'requests'>;
  readonly #clients: readonly LoopClient[];

  private constructor(loop: Omit<ClosedLoop, 'requests'>, connections: readonly Connection[]) {
    this.#loop = loop;
    this.#clients = connections.map((connection) => ({ connection, next: loop.batches() }));
  }

  static async open(loop: Omit<ClosedLoop, 'requests'>): Promise<LoopClients> {
    if (loop.isTls === true) network.secure(tlsSettings);
    const opening = Array.from({ length: loop.connections }, () => opened(loop.port, loop.isTls));
    return new LoopClients(loop, await Promise.all(opening));
  }

  run(requests: number): Promise<void> {
    return this.send(new Float64Array(Math.floor(requests / this.#loop.pipeline)));
  }

  /** Sends as many batches as `latenciesMs` has elements, and fills it with their latencies. */
  send(latenciesMs: Float64Array): Promise<void> {
    return exchange(this.#loop.reply, this.#clients, latenciesMs).finally(stayAwake());
  }

  close(): void {
    for (const { connection } of this.#clients) connection.destroy();
  }
}

interface LoopClient {
  readonly connection: Connection;
  readonly next: BatchSource;
}

interface Reconnecting {
  readonly port: number;
  readonly request: Buffer;
  readonly count: number;
  readonly atOnce: number;
}

/** Connects, sends a request, waits for its reply and disconnects, `count` times in all. */
export async function reconnect({ atOnce, count, port, request }: Reconnecting): Promise<void> {
  let left = count;
  const visit = async (): Promise<void> => {
    while (left-- > 0) {
      const connection = await opened(port);
      await exchange({ replies: 1 }, [{ connection, next: () => request }], new Float64Array(1));
      connection.destroy();
    }
  };
  await Promise.all(Array.from({ length: atOnce }, visit)).finally(stayAwake());
}

/**
 * The client uses Starling's network layer, which costs less than half as much time as Node's
 * ordinary sockets.
 */
const network = nodeNetwork(findSocketInternals());
const noHandler: ConnectionHandler = { received() {}, drained() {}, closed() {} };

export function opened(port: number, isTls = false): Promise<Connection> {
  return new Promise((resolve, reject) => {
    network.connect({ host: '127.0.0.1', port, isTls }, noHandler, (result) => {
      if (result instanceof Failure) reject(new Error(result.message));
      else resolve(result);
    });
  });
}

/** Makes the event loop busy-poll until the returned function is called. */
export function stayAwake(): () => void {
  let isAwake = true;
  const turn = (): void => {
    if (isAwake) setImmediate(turn);
  };
  turn();
  return () => {
    isAwake = false;
  };
}

/** Sends one batch for each element of `latenciesMs`. */
function exchange(
  reply: ReplySize,
  clients: readonly LoopClient[],
  latenciesMs: Float64Array,
): Promise<void> {
  let sent = 0;
  let answered = 0;
  return new Promise((resolve, reject) => {
    for (const { connection, next } of clients) {
      const [whole, sizeOf] = measureOf(reply);
      let missing = 0;
      let sentAtMs = 0;
      const send = (): void => {
        if (sent === latenciesMs.length) return;
        sent++;
        const batch = next();
        missing = whole;
        sentAtMs = performance.now();
        connection.write(batch, 0, batch.length);
      };
      const received = (bytes: Uint8Array, length: number): void => {
        missing -= sizeOf(bytes, length);
        if (missing > 0) return;
        if (missing < 0) reject(new Error('a reply is longer than expected'));
        latenciesMs[answered++] = performance.now() - sentAtMs;
        if (answered === latenciesMs.length) resolve();
        else send();
      };
      const closed = (): void => reject(new Error('the server closed the connection'));
      connection.handler = { received, drained() {}, closed };
      send();
    }
  });
}

type Measure = (bytes: Uint8Array, length: number) => number;

/**
 * Returns the expected size of a batch's replies, and a function that measures a received chunk in
 * the same unit (bytes, lines or replies).
 */
function measureOf(reply: ReplySize): [whole: number, measure: Measure] {
  if ('bytes' in reply) return [reply.bytes, bytesOf];
  if ('lines' in reply) return [reply.lines, linesOf];
  const count = new ReplyCount();
  return [reply.replies, (bytes, length) => count.take(bytes, length)];
}

function bytesOf(_: Uint8Array, length: number): number {
  return length;
}

const newline = 0x0a;

function linesOf(bytes: Uint8Array, length: number): number {
  let lines = 0;
  for (let i = 0; i < length; i++) if (bytes[i] === newline) lines++;
  return lines;
}
