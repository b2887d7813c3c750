/**
 * Makes a client's requests wait while it has not read large replies (client-memory.ts). Redis runs
 * requests as they arrive, so other clients must not be able to tell for long.
 *
 * (1) Requests that only read may wait indefinitely. Any other request is called a write here.
 * (2) If the client stops reading and a write waits, its requests run while memory allows it.
 * (3) If the client disconnects, its waiting writes run without replies. So do those that wait for
 *     a snapshot (persistence/write-pace.ts) or are parked (engine/scheduling/parking.ts).
 */
import type { QueryBuffer } from '../../engine/clients/query-buffer.ts';
import { commandFlags } from '../../engine/command.ts';
import { RequestParser } from '../../resp/request-parser.ts';
import type { Runtime } from '../runtime.ts';
import type { ClientConnection } from './connection.ts';

/** Keeps (2) well below the absolute limit of an output buffer. */
const outputBytesMax = 512 * 1024 * 1024;
/** With this much input behind a command that waits for the server, the link is not read. */
const pacedQueryBytesMax = 256 * 1024;

interface WaitingRequest {
  readonly start: number;
  readonly end: number;
  readonly isWrite: boolean;
}

export class Throttle {
  isOn = false;
  /** How much input has queued up because of throttling. Reset once all of it has run. */
  deferredBytes = 0;
  readonly #server: Runtime;
  readonly #connection: ClientConnection;
  readonly #query: QueryBuffer;
  #isLifted = false;
  #isReading = true;
  /** The length of the waiting input that is known to have no write. */
  #readOnlyBytes = 0;

  constructor(server: Runtime, connection: ClientConnection, query: QueryBuffer) {
    this.#server = server;
    this.#connection = connection;
    this.#query = query;
  }

  /**
   * Decides whether further requests wait. They do not if they would take more memory than the
   * unread replies, or come close to the query buffer limit.
   */
  update(): void {
    const { clientMemory, clients } = this.#server;
    const { isDraining, link, outputBytes, route } = this.#connection;
    if (this.isOn) this.deferredBytes = this.#query.length;
    else this.#readOnlyBytes = 0;
    // The link does not always report when its own bytes have left, so they alone throttle nothing.
    const willFlush = isDraining || outputBytes > link.pendingBytes;
    this.isOn =
      willFlush &&
      clientMemory.throttles(this.#connection) &&
      route?.isDirect !== false &&
      this.#query.length < Math.min(outputBytes, clients.queryBufferMax / 2) &&
      !(this.#isLifted && this.#hasRoom);
  }

  /**
   * Stops reading while input piles up behind a parked command, or one that waits for a snapshot.
   */
  paceInput(): void {
    const { isDestroyed, link, session } = this.#connection;
    const isReading =
      this.#query.length < pacedQueryBytesMax ||
      session.blocked?.awaitsWork !== true ||
      (session.blocked.parking === undefined && !this.#server.engine.gates.isOn('snapshot'));
    if ((isReading && this.#isReading) || isDestroyed) return;
    this.#isReading = isReading;
    if (isReading) link.resume();
    else link.pause();
  }

  get #hasRoom(): boolean {
    return this.#server.clientMemory.hasRoom && this.#connection.outputBytes < outputBytesMax;
  }

  /** See (2). */
  clientStalled(): void {
    if (!this.isOn || !this.#hasRoom || !this.#hasWrite()) return;
    this.#isLifted = true;
    this.#connection.resume();
    this.#isLifted = false;
    this.update();
  }

  /** See (3). `run` runs one request. Reads are skipped, because their replies could be huge. */
  clientLeft(run: (bytes: Uint8Array, start: number, end: number) => void): void {
    const { route, session } = this.#connection;
    if (route?.isDirect === false) return;
    session.isPaced = false;
    if (!this.#runParked() && !this.#runPacedWrite() && !this.isOn) return;
    for (const { end, isWrite, start } of this.#waiting(0)) {
      this.isOn = false;
      if (!this.#connection.mayRun()) return;
      session.replyMode = 'off';
      // A read that is refused aborts its transaction.
      if (isWrite || session.transaction !== undefined) run(this.#query.bytes, start, end);
    }
    this.isOn = false;
  }

  /**
   * The client may have left, so its writes stop waiting for a snapshot. Later writes would
   * overtake them, and a pause would discard them.
   */
  clientFinished(): void {
    if (!this.#waitsForSnapshot) return;
    this.#connection.session.isPaced = false;
    this.#server.engine.blocking.resumePaused();
  }

  get #waitsForSnapshot(): boolean {
    const { gates } = this.#server.engine;
    const { blocked, isClosing } = this.#connection.session;
    if (isClosing || gates.busy !== undefined) return false;
    return blocked?.awaitsWork === true && gates.isOn('snapshot');
  }

  /** Returns false if the client is not parked. */
  #runParked(): boolean {
    const { blocking, turns } = this.#server.engine;
    const { session } = this.#connection;
    const { blocked, isClosing } = session;
    if (blocked?.parking === undefined || isClosing) return false;
    session.replyMode = 'off';
    if ((blocked.command.command.flags & commandFlags.readonly) === 0) turns.resume(session);
    else blocking.unpark(session);
    return true;
  }

  /** Returns false if the client has no write that waits for a snapshot. */
  #runPacedWrite(): boolean {
    if (!this.#waitsForSnapshot) return false;
    const { blocking } = this.#server.engine;
    this.#connection.session.replyMode = 'off';
    blocking.resumePaused();
    blocking.serve();
    return true;
  }

  #hasWrite(): boolean {
    for (const { end, isWrite } of this.#waiting(this.#readOnlyBytes)) {
      if (isWrite) return true;
      this.#readOnlyBytes = end - this.#query.start;
    }
    return false;
  }

  *#waiting(skippedBytes: number): Generator<WaitingRequest> {
    const { engine, requestLimits } = this.#server;
    const { bytes, end } = this.#query;
    const parser = new RequestParser(requestLimits);
    for (let start = this.#query.start + skippedBytes; start < end; start = parser.position) {
      const count = parser.next(bytes, start, end);
      if (count < 0) return;
      if (count === 0) continue;
      const command = engine.registry.find(parser.source, parser.bounds[0], parser.bounds[1]);
      const reads = ((command?.flags ?? 0) & commandFlags.readonly) !== 0;
      yield { start, end: parser.position, isWrite: !reads && command?.name !== 'ping' };
    }
  }
}
