/**
 * Implements `Web` on Node's HTTP client, which is loaded on first use because most servers never
 * send a request.
 */
import type { Agent, ClientRequest, IncomingMessage } from 'node:http';
import type { RequestOptions } from 'node:https';
import type { Duplex } from 'node:stream';
import { type Done, Failure, failure } from '../../common/platform/failure.ts';
import type { Web, WebAnswer, WebRequest } from '../../common/platform/web.ts';
import { attempt, attemptVoid, failureOf } from './failures.ts';
import { connectDefaults } from './network/addresses.ts';
import { proxyFor } from './proxies.ts';
import { setImmediate } from './timers.ts';

const answerBytesMax = 64 * 1024 * 1024;
/** The timeout when no data moves in either direction. */
const silenceMsMax = 30_000;

/** With `NODE_USE_ENV_PROXY`, Node's global agents would apply a proxy that was not selected. */
const agents = new Map<string, Agent>();

export const nodeWeb: Omit<Web, 'findBucket'> = {
  request(request, done) {
    const proxy = URL.canParse(request.url)
      ? proxyFor(new URL(request.url), process.env)
      : undefined;
    sendVia(proxy, request, done);
  },
  digest(bytes) {
    const crypto = process.getBuiltinModule('node:crypto');
    return crypto.createHash('sha256').update(bytes).digest('hex');
  },
  md5(bytes) {
    const crypto = process.getBuiltinModule('node:crypto');
    const digest = attempt(() => crypto.createHash('md5').update(bytes).digest('base64'));
    return digest instanceof Failure ? undefined : digest;
  },
};

/** `proxy` is a URL, which may contain a user and a password. */
export function sendVia(
  proxy: string | undefined,
  request: WebRequest,
  done: Done<WebAnswer>,
): void {
  const end: Done<WebAnswer> = (answer) => {
    if (!(answer instanceof Failure)) {
      done(answer);
      return;
    }
    const origin = request.url.split('/', 3).join('/');
    const via = proxy === undefined ? '' : ` through proxy ${proxy.replace(/\/\/.*@/, '//')}`;
    done(new Failure(answer.code, `Request to ${origin}${via} failed: ${answer.message}`));
  };
  const started = attempt(() => start(proxy, request, end));
  if (started instanceof Failure) setImmediate(end, started);
}

function start(
  proxy: string | undefined,
  request: WebRequest,
  done: Done<WebAnswer>,
): Failure | undefined {
  const { body, ca, method, url } = request;
  const target = new URL(url);
  let isOver = false;
  const end = (answer: WebAnswer | Failure): void => {
    if (isOver) return;
    isOver = true;
    done(answer);
  };
  const headers = { host: target.host, ...request.headers, 'content-length': body.length };
  const send = (to: URL, options: RequestOptions): void => {
    const sent = open(to, { method, headers, ca, ...options }, end);
    sent.on('response', (response) => collect(response, end));
    sent.end(body);
  };
  if (proxy === undefined) {
    send(target, {});
    return undefined;
  }
  const via = parseProxy(proxy);
  if (target.protocol === 'http:') {
    send(via.url, { path: target.href, headers: { ...headers, ...via.headers } });
    return undefined;
  }
  const authority = `${target.hostname}:${target.port || 443}`;
  const connect = {
    method: 'CONNECT',
    path: authority,
    headers: { host: authority, ...via.headers },
  };
  const tunnel = open(via.url, { ...connect, ca }, end);
  tunnel.on('connect', ({ statusCode }, socket) => {
    const createConnection = (): Duplex => tlsOver(socket, target, ca);
    const failed =
      statusCode === 200
        ? attemptVoid(() => send(target, { createConnection }))
        : new Failure('ECONNREFUSED', `The proxy refused the tunnel with status ${statusCode}`);
    if (failed === undefined) return;
    socket.destroy();
    end(failed);
  });
  tunnel.end();
  return undefined;
}

function open(url: URL, options: RequestOptions, end: (failure: Failure) => void): ClientRequest {
  const client =
    url.protocol === 'https:'
      ? process.getBuiltinModule('node:https')
      : process.getBuiltinModule('node:http');
  const agent = agents.get(url.protocol) ?? new client.Agent({ keepAlive: true, timeout: 5000 });
  agents.set(url.protocol, agent);
  // Without `servername`, Node would check the certificate against the Host header. That header
  // names the wrong host when the connection goes to a proxy.
  const sent = client.request(url, {
    ...connectDefaults(),
    ...(options.createConnection === undefined ? { agent } : {}),
    ...options,
    servername: sniOf(url),
    timeout: silenceMsMax,
  });
  sent.on('timeout', () =>
    sent.destroy(Object.assign(new Error('timeout'), { code: 'ETIMEDOUT' })),
  );
  sent.on('error', (error) => end(failureOf(error)));
  return sent;
}

function parseProxy(proxy: string): { url: URL; headers: Readonly<Record<string, string>> } {
  const { origin, password, protocol, username } = new URL(proxy);
  if (!/^https?:$/.test(protocol)) throw new Error('Only HTTP and HTTPS proxies are supported');
  const login = Buffer.from(decodeURIComponent(`${username}:${password}`)).toString('base64');
  const headers = username === '' ? {} : { 'proxy-authorization': `Basic ${login}` };
  return { url: new URL(origin), headers };
}

function tlsOver(socket: Duplex, target: URL, ca: string | undefined): Duplex {
  const host = target.hostname.replace(/^\[|\]$/g, '');
  const tls = process.getBuiltinModule('node:tls');
  return tls.connect({ socket, host, servername: sniOf(target), ca }).setTimeout(silenceMsMax);
}

/** Returns the name for Server Name Indication, which is empty if the host is an IP address. */
function sniOf({ hostname }: URL): string {
  return /^(?:[\d.]+|\[.*\])$/.test(hostname) ? '' : hostname;
}

function collect(response: IncomingMessage, end: Done<WebAnswer>): void {
  const pieces: Uint8Array[] = [];
  let length = 0;
  response.on('data', (piece: Uint8Array) => {
    pieces.push(piece);
    length += piece.length;
    if (length > answerBytesMax) response.destroy(new Error('The response is too large'));
  });
  response.on('error', (error) => end(failureOf(error)));
  response.on('close', () => {
    if (!response.complete) end(failure('ECONNRESET'));
  });
  response.on('end', () => {
    const headers: Record<string, string | undefined> = {};
    for (const [name, value] of Object.entries(response.headers)) headers[name] = String(value);
    end({ status: response.statusCode ?? 0, headers, body: Buffer.concat(pieces) });
  });
}
