/**
 * Makes a client's requests wait while it has not read large replies (client-memory.ts). Redis runs
 * requests as they arrive, so other clients must not be able to tell for long.
 *
 * (1) Requests that only read may wait indefinitely. Any other request is called a write here.
 * (2) If the client stops reading and a write waits, its requests run while memory allows it.
 * (3) If the client disconnects, its waiting writes run without replies (departure.ts).
 */
import type { QueryBuffer } from '../../database/engine/clients/query-buffer.ts';
import type { Runtime } from '../runtime.ts';
import { bufferedRequests, isRead } from './buffered-requests.ts';
import type { ClientConnection } from './connection.ts';

/** Keeps (2) well below the absolute limit of an output buffer. */
const outputBytesMax = 512 * 1024 * 1024;

export class Throttle {
  /** How much input has queued up because of throttling. Reset once all of it has run. */
  deferredBytes = 0;
  readonly #server: Runtime;
  readonly #connection: ClientConnection;
  readonly #query: QueryBuffer;
  /** Set by `lift`, until the connection has resumed. */
  #isLifted = false;
  #isOn = false;
  #isReading = true;
  /** The length of the waiting input that is known to have no write. */
  #readOnlyBytes = 0;

  constructor(server: Runtime, connection: ClientConnection, query: QueryBuffer) {
    this.#server = server;
    this.#connection = connection;
    this.#query = query;
  }

  get isOn(): boolean {
    return this.#isOn;
  }

  set isOn(isOn: boolean) {
    if (isOn === this.#isOn) return;
    this.#isOn = isOn;
    const { throttled } = this.#server.engine.waits;
    const { session } = this.#connection;
    if (isOn && !session.isClosed) throttled.add(session);
    else throttled.delete(session);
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

  /** Called when the connection has run what it could. */
  resumed(): void {
    if (this.#isLifted) {
      this.#isLifted = false;
      this.update();
    }
    this.paceInput();
  }

  /** Stops reading while input piles up behind a command that Redis would have run. */
  paceInput(): void {
    const { isDestroyed, link, session } = this.#connection;
    const { waits } = this.#server.engine;
    waits.inputChanged(session);
    const isReading = waits.allowsInput(session);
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
    if (this.isOn && this.#hasWrite()) this.lift();
  }

  /** Has the requests run at the end of the event. Returns false if memory does not allow it. */
  lift(): boolean {
    if (!this.#hasRoom) return false;
    this.#isLifted = true;
    this.#connection.resumeSoon();
    return true;
  }

  #hasWrite(): boolean {
    for (const request of bufferedRequests(this.#server, this.#query, this.#readOnlyBytes)) {
      if (!isRead(request)) return true;
      this.#readOnlyBytes = request.endAt;
    }
    return false;
  }
}
