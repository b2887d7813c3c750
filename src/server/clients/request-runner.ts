/**
 * Parses the bytes that a connection has received and runs their requests, in batches where
 * possible. It stops as soon as the connection is not allowed to run the next request, for example
 * because the client is blocked.
 */
import { latin1 } from '../../common/base/bytes.ts';
import { replyBufferBytes } from '../../common/resp/limits.ts';
import { needMore, protocolError, type RequestParser } from '../../common/resp/request-parser.ts';
import type { Command } from '../../database/engine/command.ts';
import { execute, replyError } from '../../database/engine/execute.ts';
import { executeSame, executeSimilar } from '../../database/engine/execute-rows.ts';
import type { Session } from '../../database/engine/session.ts';
import type { Runtime } from '../runtime.ts';
import type { ClientConnection } from './connection.ts';

/** While more reply bytes than this are pending, output limits are checked after every request. */
const outputCheckBytes = replyBufferBytes;

export class RequestRunner {
  /** Called at the end of each `run`. */
  afterRun: (() => void) | undefined;
  readonly #server: Runtime;
  readonly #connection: ClientConnection;
  readonly #session: Session;
  readonly #parser: RequestParser;

  constructor(server: Runtime, connection: ClientConnection, parser: RequestParser) {
    this.#server = server;
    this.#connection = connection;
    this.#session = connection.session;
    this.#parser = parser;
  }

  /** Runs the complete requests in bytes[from, end). Returns the offset at which it stopped. */
  run(bytes: Uint8Array, from: number, end: number): number {
    const session = this.#session;
    const parser = this.#parser;
    const { batch, engine } = this.#server;
    let at = from;
    let requests = 0;
    while (at < end && this.#connection.mayRun()) {
      const needsAuthentication = engine.needsAuthentication(session);
      parser.authenticated = !needsAuthentication;
      if (needsAuthentication) {
        const next = this.#runNext(bytes, at, end);
        if (next < 0) break;
        at = next;
        requests++;
        continue;
      }
      const alone = batch.gather(engine, parser, bytes, at, end);
      const { end: why, position } = batch;
      requests += batch.count + (alone > 0 ? 1 : 0);
      at = batch.alike > 0 ? this.#runSimilar() : this.#runBatch();
      // Always clear the cached key hashes, because the next read puts different keys at the same
      // buffer offsets.
      engine.keyspace.hasher.forget();
      this.#server.clients.boundHeap();
      if (at < position) {
        parser.forget();
        break;
      }
      if (alone > 0) {
        at = this.#runAlone(alone, position);
        this.#server.clients.boundHeap();
      } else if (why === 'broken') {
        this.#refuse();
      }
      if (why !== 'full') break;
    }
    engine.stats.countInputPass(session, requests);
    this.afterRun?.();
    return at;
  }

  /** Forgets `afterRun` and the request that has been parsed in part. */
  forgetInput(): void {
    this.afterRun = undefined;
    this.#parser.forget();
  }

  /** Runs the gathered requests. Returns the offset of the first one that was not run. */
  #runBatch(): number {
    const session = this.#session;
    const { batch, engine } = this.#server;
    const { count } = batch;
    if (count > 1) batch.preload(engine, engine.keyspace.databases[session.database]);
    let after = batch.position;
    for (let i = 0; i < count;) {
      if (!this.#connection.mayRun()) {
        after = batch.starts[i];
        break;
      }
      let ran = this.#connection.outflow === undefined ? executeSame(engine, session, batch, i) : 0;
      if (ran === 0) {
        batch.open(engine, i);
        const command = batch.commands[i];
        if (this.#connection.outflow === undefined) execute(engine, session, command);
        else this.#executeWithoutReply(command);
        ran = 1;
      }
      this.checkOutput();
      i += ran;
    }
    return after;
  }

  /**
   * Like `#runBatch`, for a batch in which consecutive requests have the same command and key. The
   * two loops are separate on purpose. In a shared loop, V8 would inline the code that runs such
   * batches and not the code that runs single commands, and SET would be 5% slower.
   */
  #runSimilar(): number {
    const session = this.#session;
    const { batch, engine } = this.#server;
    if (!batch.isRow) batch.preload(engine, engine.keyspace.databases[session.database]);
    let after = batch.position;
    for (let i = 0; i < batch.count;) {
      if (!this.#connection.mayRun()) {
        after = batch.starts[i];
        break;
      }
      let ran =
        this.#connection.outflow === undefined ? executeSimilar(engine, session, batch, i) : 0;
      if (ran === 0 && this.#connection.outflow === undefined)
        ran = executeSame(engine, session, batch, i);
      if (ran === 0) {
        batch.open(engine, i);
        if (this.#connection.outflow === undefined) execute(engine, session, batch.commands[i]);
        else this.#executeWithoutReply(batch.commands[i]);
        ran = 1;
      }
      this.checkOutput();
      i += ran;
    }
    return after;
  }

  /** Runs the request that the parser still holds. Returns the offset after it. */
  #runAlone(count: number, position: number): number {
    if (!this.#connection.mayRun()) {
      this.#parser.forget();
      return position;
    }
    const { engine } = this.#server;
    const parser = this.#parser;
    engine.context.args.set(parser.source, parser.bounds, count);
    const after = parser.position;
    if (this.#connection.outflow === undefined) execute(engine, this.#session, undefined);
    else this.#executeWithoutReply(undefined);
    this.checkOutput();
    return after;
  }

  /**
   * Runs a request from a replica, whose connection carries the replication stream and no replies.
   * If the request generates a reply, the connection is closed.
   */
  #executeWithoutReply(command: Command | undefined): void {
    const { engine } = this.#server;
    const { reply } = this.#session;
    const before = reply.length;
    execute(engine, this.#session, command);
    if (reply.length === before || this.#session.isClosing) return;
    const bytes = reply.take();
    this.#server.refuseReply(this.#connection, latin1(bytes, before, bytes.length));
  }

  /**
   * Runs one request of an unauthenticated client, unbatched because AUTH changes the parser's
   * limits. Returns the next offset, or -1 if there is no complete request.
   */
  #runNext(bytes: Uint8Array, at: number, end: number): number {
    const parser = this.#parser;
    const count = parser.next(bytes, at, end);
    if (count === protocolError) this.#refuse();
    if (count === protocolError || count === needMore) return -1;
    return count === 0 ? parser.position : this.#runAlone(count, at);
  }

  #refuse(): void {
    replyError(this.#server.engine, this.#session, `ERR ${this.#parser.error}`);
    this.#connection.close('afterReplies');
  }

  /** Checks the output limits in the middle of a pipeline. */
  checkOutput(): void {
    if (this.#session.reply.length <= outputCheckBytes) return;
    this.#server.clients.checkOutput(this.#connection);
    this.#connection.throttle.update();
  }
}
