/**
 * An HTTP/1.1 server. The platform parses requests and enforces the limits. The application
 * supplies a site (`HttpSite`), which handles the requests.
 *
 * (1) The site handles a request only after its body is complete. A body above the site's size
 *     limit is refused with 413 and is never buffered.
 * (2) A connection has at most one request in progress. A pipelined request waits until the
 *     previous response has been sent.
 * (3) The number of connections is limited. At the limit, a new connection replaces the one that
 *     has been idle longest, so idle or slow clients cannot lock out a health probe.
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
  /** Returns the maximum body size for this request, or 0 if no body is allowed. */
  bodyBytesMax(head: HttpHead): number;
  /** Returns the response to a body above `bodyBytesMax`. The default is a plain-text response. */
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

/** A string holds one byte per character. Do not modify a Uint8Array after passing it as a body. */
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

/**
 * Call either `send` or `stream`, exactly once. The call can be made after `handle` has returned.
 * It has no effect if the client has disconnected.
 */
export interface HttpReply {
  send(response: HttpResponse): void;
  /** Sends the status and headers immediately and the body in pieces, as for server-sent events. */
  stream(head: HttpResponseHead): HttpStream;
  /** `listener` runs if the connection closes before the response is complete. */
  onAbort(listener: () => void): void;
}

export interface HttpStream {
  /** A client that falls too far behind is disconnected, which aborts the reply. */
  write(piece: HttpBody): void;
  end(): void;
}
