/**
 * One HTTP request and its response. Reads the body, enforcing the size limits, then passes the
 * request to the listener's request handler (`HttpSite`).
 */
import type { IncomingMessage, ServerResponse } from 'node:http';
import type {
  HttpBody,
  HttpHead,
  HttpReply,
  HttpResponse,
  HttpResponseHead,
  HttpSite,
  HttpStream,
} from '../../../common/platform/http.ts';
import type { RequestTurn } from './connections.ts';
import type { HttpLimits } from './limits.ts';

/** Common to all requests of a listener. */
interface Shared {
  readonly site: HttpSite;
  readonly limits: HttpLimits;
  bufferedBytes: number;
}

/**
 * Matches a request target in origin form (`/path?query`), or in the absolute form that proxies
 * send (`http://host/path?query`).
 */
const targetPattern = /^(?:https?:\/\/([^/?]*))?([^?]*)\??(.*)$/is;

export class HttpExchange implements HttpReply {
  readonly #shared: Shared;
  readonly #request: IncomingMessage;
  readonly #response: ServerResponse;
  readonly #abortListeners: (() => void)[] = [];
  #pieces: Buffer[] = [];
  #bodyBytes = 0;
  #isClosed = false;

  constructor(shared: Shared, request: IncomingMessage, response: ServerResponse) {
    this.#shared = shared;
    this.#request = request;
    this.#response = response;
  }

  run(turn: RequestTurn, expectsContinue: boolean): void {
    const request = this.#request;
    const { site } = this.#shared;
    this.#response.once('close', () => {
      this.#closed();
      turn.finished();
    });
    const head = headOf(request);
    const bytesMax = site.bodyBytesMax(head);
    const refuse = (): void => this.send(site.bodyRefusal?.(head) ?? tooLarge(bytesMax));
    if (Number(request.headers['content-length'] ?? 0) > bytesMax) {
      refuse();
      return;
    }
    if (expectsContinue) this.#response.writeContinue();
    request.on('data', (piece: Buffer) => this.#take(piece, bytesMax, refuse));
    request.on('end', () => {
      if (!this.#mayRespond) return;
      const body = Buffer.concat(this.#pieces);
      this.#dropBody();
      turn.received();
      // No idle timeout: the handler decides how long a response takes, and a stream can pause.
      request.socket.setTimeout(0);
      site.handle({ ...head, body }, this);
    });
  }

  send(response: HttpResponse): void {
    if (!this.#mayRespond) return;
    const body = bytesOf(response.body);
    this.#writeHead(response, { 'Content-Length': String(body.length) });
    this.#end(body);
  }

  stream(head: HttpResponseHead): HttpStream {
    const response = this.#response;
    const { socket } = this.#request;
    const { idleMsMax, streamBacklogBytesMax } = this.#shared.limits;
    const isOpen = (): boolean => !this.#isClosed && !response.writableEnded;
    if (this.#mayRespond) {
      this.#writeHead(head, {});
      response.flushHeaders();
      socket.setKeepAlive(true, idleMsMax);
    }
    return {
      write: (piece) => {
        if (!isOpen()) return;
        if (response.writableLength > streamBacklogBytesMax) socket.destroy();
        else response.write(bytesOf(piece));
      },
      end: () => {
        if (isOpen()) this.#end(undefined);
      },
    };
  }

  onAbort(listener: () => void): void {
    this.#abortListeners.push(listener);
  }

  get #mayRespond(): boolean {
    return !this.#isClosed && !this.#response.headersSent;
  }

  /**
   * Buffers a piece of the body. Once the request is refused, the rest of the body is read and
   * discarded. Closing instead would reset the connection, and the client could miss the response.
   */
  #take(piece: Buffer, bytesMax: number, refuse: () => void): void {
    if (!this.#mayRespond) return;
    const shared = this.#shared;
    this.#pieces.push(piece);
    this.#bodyBytes += piece.length;
    shared.bufferedBytes += piece.length;
    if (this.#bodyBytes > bytesMax) refuse();
    else if (shared.bufferedBytes > shared.limits.bufferedBytesMax) {
      this.send({ status: 503, body: 'Too many request bodies are being received.\n' });
    }
  }

  #dropBody(): void {
    this.#shared.bufferedBytes -= this.#bodyBytes;
    this.#bodyBytes = 0;
    this.#pieces = [];
  }

  #writeHead(head: HttpResponseHead, more: Readonly<Record<string, string>>): void {
    const { headers, status, type = 'text/plain' } = head;
    this.#dropBody();
    this.#response.writeHead(status, {
      'Content-Type': type.startsWith('text/') ? `${type}; charset=utf-8` : type,
      'Cache-Control': 'no-store',
      'X-Content-Type-Options': 'nosniff',
      ...headers,
      ...more,
    });
  }

  #end(body: Uint8Array | undefined): void {
    this.#request.socket.setTimeout(this.#shared.limits.idleMsMax);
    this.#response.end(body);
  }

  #closed(): void {
    this.#isClosed = true;
    this.#dropBody();
    if (this.#response.writableEnded) return;
    for (const listener of this.#abortListeners) listener();
  }
}

function headOf({ headers, method = 'GET', socket, url = '/' }: IncomingMessage): HttpHead {
  const [, authority, path, query] = targetPattern.exec(url) ?? [];
  const named = new Map(Object.entries(headers).map(([name, value]) => [name, String(value)]));
  // RFC 9112, section 3.2.2: a host in the request target takes precedence over the Host header.
  if (authority !== undefined) named.set('host', authority);
  return {
    method: method === 'HEAD' ? 'GET' : method,
    path: path || '/',
    query: query ?? '',
    headers: named,
    remote: { kind: 'tcp', host: hostOf(socket.remoteAddress), port: socket.remotePort ?? 0 },
    local: { kind: 'tcp', host: hostOf(socket.localAddress), port: socket.localPort ?? 0 },
  };
}

function tooLarge(bytesMax: number): HttpResponse {
  return bytesMax === 0
    ? { status: 400, body: 'This request must not have a body.\n' }
    : { status: 413, body: `The request body must not exceed ${bytesMax} bytes.\n` };
}

function bytesOf(body: HttpBody): Uint8Array {
  return typeof body === 'string' ? Buffer.from(body, 'latin1') : body;
}

/** A socket that listens on both protocols reports IPv4 addresses in their IPv6 form. */
function hostOf(address = '?'): string {
  return address.replace(/^::ffff:(?=[\d.]+$)/, '');
}
