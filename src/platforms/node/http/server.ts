/**
 * Implements the HTTP server interface of `platform/http.ts` with `node:http`. The `node:http`
 * module is loaded on first use, because most servers never open an HTTP port.
 */
import type { IncomingMessage, Server, ServerResponse } from 'node:http';
import type { Socket } from 'node:net';
import { type Done, Failure } from '../../../common/platform/failure.ts';
import type { Http, HttpAddress, HttpSite } from '../../../common/platform/http.ts';
import type { Listening } from '../../../common/platform/network.ts';
import { attempt, failureOf } from '../failures.ts';
import type { Tls } from '../network/tls.ts';
import { setImmediate } from '../timers.ts';
import { HttpConnections } from './connections.ts';
import { HttpExchange } from './exchange.ts';
import { type HttpLimits, httpLimits } from './limits.ts';

export interface HttpOptions {
  /** The current TLS settings. */
  readonly tls: () => Tls | undefined;
  /** Whether sockets keep the process alive. */
  readonly keepsProcess: boolean;
  readonly limits?: HttpLimits;
}

const backlog = 1024;

export function nodeHttp(options: HttpOptions): Http {
  return {
    listen(at, site, done) {
      // Deferred, because one CONFIG SET may set the port first and the certificate afterwards.
      setImmediate(() => {
        const server = attempt(() => createServer(at, options));
        if (server instanceof Failure) done(server);
        else serve(server, { at, site, options }, done);
      });
    },
  };
}

function createServer({ isTls }: HttpAddress, { limits = httpLimits, tls }: HttpOptions): Server {
  const settings = {
    maxHeaderSize: limits.headBytesMax,
    requestTimeout: limits.idleMsMax,
    headersTimeout: limits.idleMsMax,
    keepAliveTimeout: limits.idleMsMax,
    // Hand-written health checks often omit the Host header.
    requireHostHeader: false,
  };
  if (!isTls) return process.getBuiltinModule('node:http').createServer(settings);
  const https = process.getBuiltinModule('node:https');
  let used = tls();
  if (used === undefined) throw new Failure('EPROTO', 'TLS is not configured');
  const server = https.createServer({ ...settings, ...used.serverParts.options });
  server.prependListener('connection', () => {
    const current = tls();
    if (current === undefined || current === used) return;
    used = current;
    server.setSecureContext(current.serverParts.options);
  });
  return server;
}

interface Served {
  readonly at: HttpAddress;
  readonly site: HttpSite;
  readonly options: HttpOptions;
}

function serve(server: Server, { at, options, site }: Served, done: Done<Listening>): void {
  const { keepsProcess, limits = httpLimits } = options;
  const connections = new HttpConnections(limits);
  const shared = { site, limits, bufferedBytes: 0 };
  const take =
    (expectsContinue: boolean) => (request: IncomingMessage, response: ServerResponse) => {
      const exchange = new HttpExchange(shared, request, response);
      connections.enqueue(request.socket, (turn) => exchange.run(turn, expectsContinue));
    };
  server.timeout = limits.idleMsMax;
  server.on('connection', (socket: Socket) => {
    if (!keepsProcess) socket.unref();
    connections.add(socket);
  });
  server.on('request', take(false));
  server.on('checkContinue', take(true));
  let isListening = false;
  // Once the server is listening, an error means that an `accept` failed. Such errors are ignored.
  server.on('error', (error) => {
    if (!isListening) done(failureOf(error));
  });
  const { host, port } = at;
  // Without a host, Node listens on IPv4 and IPv6, or on IPv4 alone if the machine lacks IPv6.
  const where = host === '*' ? {} : { host, ipv6Only: host.includes(':') };
  server.listen({ ...where, port, backlog, exclusive: true }, () => {
    isListening = true;
    if (!keepsProcess) server.unref();
    const address = server.address();
    done({
      port: typeof address === 'object' && address !== null ? address.port : port,
      close() {
        server.close();
        connections.closeAll();
      },
    });
  });
}
