/**
 * An HTTP/1.1 server. The platform parses requests and enforces the limits; a site handles them.
 *
 * (1) A site sees a request once its body is complete. A body above the site's limit is refused
 *     with 413 and is never buffered.
 * (2) A connection has one request in progress. A pipelined request waits until the previous
 *     response has been sent.
 * (3) Connections are limited in number. At the limit a new one replaces the one that has been idle
 *     longest, so idle or slow clients cannot lock out a health probe.
 */
import type { Done } from './failure.ts';
import type { Address, Listening } from './network.ts';

export interface Http {
  /** Closing the listener also closes its connections. */
  listen(at: HttpAddress, site: HttpSite, done: Done<Listening>): void;
}

export interface HttpAddress {
  readonly host: string;
  readonly port: number;
  /** Uses the certificate last given to `Network.secure`. Clients need no certificate. */
  readonly isTls: boolean;
}

export interface HttpSite {
  /** The largest body that this request may have; 0 if it may have none. */
  bodyBytesMax(head: HttpHead): number;
  /** The response to a body above that limit. The default is a plain-text response. */
  bodyRefusal?(head: HttpHead): HttpResponse | undefined;
  handle(request: HttpRequest, reply: HttpReply): void;
}

export interface HttpHead {
  /** In upper case. HEAD is presented as GET, and the body of its response is not sent. */
  readonly method: string;
  /** Not percent-decoded and not normalized. */
  readonly path: string;
  /** The text after the question mark. */
  readonly query: string;
  /** Keyed by lower-case name. */
  readonly headers: ReadonlyMap<string, string>;
  readonly remote: Address;
  readonly local: Address;
}

export interface HttpRequest extends HttpHead {
  readonly body: Uint8Array;
}

/** A string holds one byte per character. Bytes must not be changed once they are handed over. */
export type HttpBody = string | Uint8Array;

export interface HttpResponseHead {
  readonly status: number;
  /** `text/plain` by default. Text types are declared as UTF-8. */
  readonly type?: string;
  readonly headers?: Readonly<Record<string, string>>;
}

export interface HttpResponse extends HttpResponseHead {
  readonly body: HttpBody;
}

/** Call `send` or `stream` once, now or later. Neither has an effect if the client is gone. */
export interface HttpReply {
  send(response: HttpResponse): void;
  /** Sends the head at once and the body in pieces, as server-sent events need. */
  stream(head: HttpResponseHead): HttpStream;
  /** `listener` runs if the connection closes before the response is complete. */
  onAbort(listener: () => void): void;
}

export interface HttpStream {
  /** A client that falls too far behind is disconnected, which aborts the reply. */
  write(piece: HttpBody): void;
  end(): void;
}
