/**
 * Collects the short socket reads (under 4 KiB) of a turn, which is one iteration of the event
 * loop. Their requests run together at the end of the turn.
 *
 * Without pipelining, each read carries one request. A request that ran alone would suffer the
 * cache misses that a batch avoids by prefetching (engine/request-batch.ts). It would also pay the
 * full overhead of a server event (one callback for a socket or a timer): reading the clocks,
 * updating statistics and checking for expiry. The system call between two reads also causes TLB
 * misses. A short read is therefore only copied when it arrives, and its requests run later.
 * Replies are sent at the end of the turn anyway, so deferring adds no latency.
 *
 *   reads ──▶ deferred ──▶ end of the turn, or any other event ──▶ prefetched ──▶ run in order
 *
 * (1) Requests run in arrival order, with the same results as in separate turns: a client unblocked
 *     by one request resumes before the next request runs.
 * (2) A connection still exists when its deferred reads run, because any code that can close a
 *     connection runs the deferred reads first.
 * (3) A read is batched if it holds exactly one request and its client has no special state or
 *     partial input. All other reads run individually, between the batches.
 */
import { assert } from '../../common/base/assert.ts';
import { copyBytes } from '../../common/base/bytes.ts';
import { shortReadBytesMax, type TakeShortRead } from '../../common/platform/network.ts';
import { RequestParser } from '../../common/resp/request-parser.ts';
import { RequestBatch } from '../../database/engine/request-batch.ts';
import type { Runtime } from '../runtime.ts';
import type { ClientConnection } from './connection.ts';

const keptBytesMax = 128 * 1024;
const readsMax = 64;

export class TurnRequests {
  /** Defers a short read until `run`. */
  readonly keep: TakeShortRead;
  readonly #server: Runtime;
  readonly #parser: RequestParser;
  readonly #batch = new RequestBatch();
  readonly #bytes = new Uint8Array(keptBytesMax);
  /** The connections, indexed by token. A token is a small integer that identifies a connection. */
  readonly #known: (ClientConnection | undefined)[] = [];
  readonly #freeTokens: number[] = [];
  /**
   * The token of each read's connection. Storing a reference to the connection instead would
   * trigger the garbage collector's write barrier.
   */
  readonly #tokens = new Int32Array(readsMax);
  /** Each read's connection, filled in by `run`. */
  readonly #connections: ClientConnection[] = [];
  /** The start offset of each read, followed by the end of the last. */
  readonly #starts = new Int32Array(readsMax + 1);
  /** The number of deferred reads. It is reset as soon as they start to run. */
  #count = 0;

  constructor(server: Runtime) {
    this.#server = server;
    this.#parser = new RequestParser(server.requestLimits, server.requestScratch);
    const kept = this.#bytes;
    const tokens = this.#tokens;
    const starts = this.#starts;
    this.#batch.begin(kept);
    // `keep` is a closure rather than a method, because V8 embeds captured constants in the
    // compiled code, which saves memory loads.
    this.keep = (token, bytes, start, end) => {
      const i = this.#count;
      const at = starts[i];
      const next = at + end - start;
      copyBytes(bytes, start, end, kept, at);
      tokens[i] = token;
      starts[i + 1] = next;
      this.#count = i + 1;
      if (i === 0) server.endTurnSoon(false);
      else if (i + 1 === readsMax || next > keptBytesMax - shortReadBytesMax) {
        server.runRequests();
      }
    };
  }

  /** Returns a token for the connection, valid until `forget`. */
  introduce(connection: ClientConnection): number {
    const token = this.#freeTokens.pop() ?? this.#known.length;
    this.#known[token] = connection;
    return token;
  }

  forget(token: number): void {
    // No read may be pending, because a connection that reuses the token would inherit it.
    assert(this.isEmpty, 'turn requests: nothing is retained after a connection closes');
    this.#known[token] = undefined;
    this.#freeTokens.push(token);
  }

  get isEmpty(): boolean {
    return this.#count === 0;
  }

  /** Runs the requests of the deferred reads. Must be called within a server event. */
  run(): void {
    const server = this.#server;
    const count = this.#count;
    this.#count = 0;
    for (let i = 0; i < count; i++) {
      this.#connections[i] = this.#known[this.#tokens[i]] as ClientConnection;
    }
    let from = 0;
    for (let i = 0; i < count; i++) {
      const connection = this.#connections[i];
      const start = this.#starts[i];
      const end = this.#starts[i + 1];
      if (connection.isFree && this.#batch.addOne(server.engine, this.#parser, start, end))
        continue;
      this.#runBatch(from, i);
      from = i + 1;
      connection.runRead(this.#bytes, start, end);
      server.resume();
      server.sendLong();
    }
    this.#runBatch(from, count);
  }

  /** Runs the reads [from, to), each of which is one request. */
  #runBatch(from: number, to: number): void {
    const batch = this.#batch;
    const server = this.#server;
    const { engine } = server;
    const { databases } = engine.keyspace;
    // For clients on another database the prefetch is useless but harmless.
    if (to - from > 1) batch.preload(engine, databases[this.#connections[from].session.database]);
    for (let i = from; i < to; i++) {
      this.#connections[i].runKept(batch, i - from, this.#starts[i + 1]);
      server.resume();
      server.sendLong();
    }
    engine.keyspace.hasher.forget();
    batch.begin(this.#bytes);
  }
}
