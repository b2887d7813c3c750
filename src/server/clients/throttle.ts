/**
 * Makes a client's requests wait while it has not read large replies (client-memory.ts). Redis runs
 * requests as they arrive, so other clients must not be able to tell for long.
 *
 * (1) Requests that only read may wait indefinitely. Any other request is called a write here.
 * (2) If the client stops reading and a write waits, its requests run while memory allows it.
 * (3) If the client disconnects, its waiting writes run without replies. So do those behind a
 *     command that waits for the server (departure.ts).
 */
import type { QueryBuffer } from '../../engine/clients/query-buffer.ts';
import { type Command, commandFlags } from '../../engine/command.ts';
import { isOwnWait } from '../../engine/waiting/reasons.ts';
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
  readonly command: Command | undefined;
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

  /** Stops reading while input piles up behind a command that Redis would have run. */
  paceInput(): void {
    const { isDestroyed, link, session } = this.#connection;
    this.#server.engine.waits.inputChanged(session);
    const isReading = this.#query.length < pacedQueryBytesMax || !isOwnWait(session.blocked);
    if ((isReading && this.#isReading) || isDestroyed || session.leftBy === 'reset') return;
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

  /**
   * See (3). `run` runs one request. Reads are skipped, because their replies could be huge.
   * `hasWaited` is true if the input has been behind a command that no longer waits.
   */
  clientLeft(
    run: (bytes: Uint8Array, start: number, end: number) => void,
    hasWaited: boolean,
  ): void {
    const { route, session } = this.#connection;
    if (route?.isDirect === false) return;
    if (!hasWaited && !this.isOn && session.blocked?.reason === undefined) return;
    session.replyMode = 'off';
    this.#server.engine.waits.clientLeft(session, 'reset');
    let doneAt = this.#query.start;
    for (const { end, isWrite, start } of this.#waiting(0)) {
      this.isOn = false;
      if (!this.#connection.mayRun()) break;
      session.replyMode = 'off';
      // A read that is refused aborts its transaction.
      if (isWrite || session.transaction !== undefined) run(this.#query.bytes, start, end);
      doneAt = end;
    }
    this.isOn = false;
    if (!session.isClosed) this.#query.doneUntil(doneAt);
  }

  /** Returns true if the waiting input has a complete request of such a command. */
  has(isWanted: (command: Command) => boolean): boolean {
    for (const { command } of this.#waiting(0))
      if (command !== undefined && isWanted(command)) return true;
    return false;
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
      const command = engine.registry.findRequested(parser.source, parser.bounds, count);
      const reads = ((command?.flags ?? 0) & commandFlags.readonly) !== 0;
      yield { start, end: parser.position, command, isWrite: !reads && command?.name !== 'ping' };
    }
  }
}
