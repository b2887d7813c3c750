/**
 * The in-process connection over which one REST request sends its commands. The server sees an
 * ordinary client, so ACL rules, `maxclients`, protected mode, MONITOR and the statistics apply as
 * they do over TCP.
 *
 * (1) The `ClientListener` is always called asynchronously, never from within a call that the
 *     server makes to this connection.
 * (2) `ended` is the last call to the listener. The listener is never called after `close`.
 */

import type { HttpHead } from '../../../common/platform/http.ts';
import type { Address, Connection, ConnectionHandler } from '../../../common/platform/network.ts';
import { encodeRequests } from '../../../common/resp/request-writer.ts';
import { readOnlyRefusal } from '../../../database/engine/acl/read-only-token.ts';
import type { Grant } from './access.ts';
import type { RestHost } from './host.ts';
import { replyBytesMax } from './limits.ts';
import { errorOf, ReplySplitter } from './replies.ts';
import type { Words } from './request.ts';
import { RestError } from './rest-error.ts';

export interface ClientListener {
  replied(replies: readonly Uint8Array[]): void;
  /** Called if the server refused or closed the connection, or if a reply was too large. */
  ended(error: RestError): void;
}

const noHandler: ConnectionHandler = { received() {}, drained() {}, closed() {} };

export class RestClient implements Connection {
  handler = noHandler;
  readonly descriptor = -1;
  readonly pendingBytes = 0;
  readonly remote: Address;
  readonly local: Address;
  readonly isTls: boolean;
  readonly #host: RestHost;
  readonly #splitter = new ReplySplitter();
  #listener: ClientListener | undefined;
  #replies: Uint8Array[] = [];
  #isOpen = true;
  #isAccepted = false;
  #isTooLarge = false;

  constructor(host: RestHost, { local, remote }: HttpHead, listener: ClientListener) {
    this.#host = host;
    this.#listener = listener;
    this.remote = remote;
    this.local = local;
    this.isTls = host.config.bool('http-tls');
  }

  /** Connects as `user`, whose token has been checked. */
  open({ isReadOnly, user }: Grant): void {
    const session = this.#host.accept(this);
    if (session === undefined) return;
    this.#isAccepted = true;
    session.user = user;
    session.isAuthenticated = true;
    if (isReadOnly) session.scriptRestriction = readOnlyRefusal;
  }

  send(commands: readonly Words[]): void {
    this.#host.platform.clock.soon(() => {
      if (!this.#isOpen) return;
      const bytes = encodeRequests(commands);
      this.handler.received(bytes, bytes.length);
    });
  }

  close(): void {
    this.#listener = undefined;
    this.destroy();
  }

  // The methods below are called by the server.

  write(bytes: Uint8Array, start: number, end: number): boolean {
    if (!this.#isOpen) return true;
    if (this.#splitter.pendingBytes + end - start > replyBytesMax) {
      this.#isTooLarge = true;
      this.destroy();
      return true;
    }
    const wasEmpty = this.#replies.length === 0;
    for (const reply of this.#splitter.add(bytes.subarray(start, end))) this.#replies.push(reply);
    if (wasEmpty && this.#replies.length > 0) this.#host.platform.clock.soon(() => this.#deliver());
    return true;
  }

  pause(): void {}
  resume(): void {}
  setKeepAlive(): void {}

  end(): void {
    this.destroy();
  }

  destroy(): void {
    if (!this.#isOpen) return;
    this.#isOpen = false;
    this.#host.platform.clock.soon(() => {
      this.handler.closed('');
      this.#listener?.ended(this.#isTooLarge ? tooLarge() : connectionLost());
    });
  }

  #deliver(): void {
    const replies = this.#replies;
    this.#replies = [];
    if (this.#isAccepted) {
      this.#listener?.replied(replies);
      return;
    }
    // If the server refused the connection, its only reply is an error that gives the reason.
    this.#listener?.ended(new RestError(503, errorOf(replies[0]) ?? 'ERR Connection refused'));
    this.close();
  }
}

export function tooLarge(): RestError {
  const limit = `The replies to a request must not exceed ${replyBytesMax} bytes`;
  return new RestError(413, `ERR ${limit}. Commands of this request may have run`);
}

function connectionLost(): RestError {
  const what = 'The server closed the connection before replying';
  return new RestError(503, `ERR ${what}. Commands of this request may have run`);
}
