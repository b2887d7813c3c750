import assert from 'node:assert/strict';
import { once } from 'node:events';
import { connect, type Socket } from 'node:net';
import { type TestContext, test } from 'node:test';
import { connect as connectTls } from 'node:tls';
import { Failure } from '../../../common/platform/failure.ts';
import type { HttpReply, HttpSite } from '../../../common/platform/http.ts';
import type { Listening } from '../../../common/platform/network.ts';
import { Tls } from '../network/tls.ts';
import { identity, tlsSettings } from '../tls.testing.ts';
import { processDirectory } from '../working-directory.ts';
import { type HttpLimits, httpLimits } from './limits.ts';
import { nodeHttp } from './server.ts';

const host = '127.0.0.1';

const echo: HttpSite['handle'] = ({ body, headers, method, path, query }, reply) => {
  const parts = [method, headers.get('host'), path, query, Buffer.from(body).toString()];
  reply.send({ status: 200, body: `<${parts.join('|')}>` });
};

interface Setup {
  readonly handle?: HttpSite['handle'];
  readonly limits?: Partial<HttpLimits>;
  readonly tls?: () => Tls;
}

/** Starts a server and returns its port. The path `/upload` accepts a body of up to 10 bytes. */
async function serve(t: TestContext, { handle = echo, limits, tls }: Setup = {}): Promise<number> {
  const http = nodeHttp({
    tls: () => tls?.(),
    keepsProcess: true,
    limits: { ...httpLimits, ...limits },
  });
  const site: HttpSite = { bodyBytesMax: ({ path }) => (path === '/upload' ? 10 : 0), handle };
  const listening = await new Promise<Listening | Failure>((done) => {
    http.listen({ host, port: 0, isTls: tls !== undefined }, site, done);
  });
  assert.ok(!(listening instanceof Failure));
  t.after(() => listening.close());
  return listening.port;
}

class RawClient {
  readonly socket: Socket;
  readonly closed: Promise<unknown>;
  #text = '';

  constructor(port: number) {
    this.socket = connect(port, host).on('error', () => {});
    this.socket.on('data', (bytes) => {
      this.#text += bytes.toString('latin1');
    });
    this.closed = new Promise((done) => this.socket.on('close', done));
  }

  /** Sends `request`, and returns what was received once it contains `expected`. */
  async ask(request: string, expected: string): Promise<string> {
    this.socket.write(request);
    while (!this.#text.includes(expected)) {
      assert.ok(!this.socket.destroyed, `closed after: ${this.#text}`);
      await Promise.race([once(this.socket, 'data'), this.closed]);
    }
    const text = this.#text;
    this.#text = '';
    return text;
  }
}

const chunked = 'POST /upload HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\n';

test('the forms of request that proxies and browsers send are accepted', async (t) => {
  const client = new RawClient(await serve(t));
  const cases = [
    [`${chunked}2\r\nab\r\n1\r\nc\r\n0\r\n\r\n`, '<POST||/upload||abc>'],
    ['GET http://db:1/a/../%62?x=1 HTTP/1.1\r\nHost: b\r\n\r\n', '<GET|db:1|/a/../%62|x=1|>'],
    [`GET /c HTTP/1.1\r\nCookie: a=${'x'.repeat(40_000)}\r\n\r\n`, '<GET||/c||>'],
    ['OPTIONS / HTTP/1.0\r\n\r\n', '<OPTIONS||/||>'],
  ];
  for (const [request, body] of cases) {
    assert.match(await client.ask(request, body), /^HTTP\/1.1 200 /);
  }
});

test('the response to HEAD has the length of the body but no body', async (t) => {
  const client = new RawClient(await serve(t));
  const text = await client.ask('HEAD /a HTTP/1.1\r\n\r\nGET /b HTTP/1.1\r\n\r\n', '/b||>');
  assert.match(text, /^HTTP[^<]*Content-Length: 11\r\n[^<]*\r\n\r\nHTTP/);
});

test('requests beyond a limit are refused and never reach the site', async (t) => {
  const limits = { bufferedBytesMax: 5 };
  const port = await serve(t, { limits, handle: () => assert.fail('the site was called') });
  const cases = [
    ['PING\r\n\r\n', 400],
    ['GET /a HTTP/1.1\r\nContent-Length: 3\r\n\r\nabc', 400],
    ['POST /upload HTTP/1.1\r\nContent-Length: 11\r\n\r\n', 413],
    ['POST /upload HTTP/1.1\r\nContent-Length: 11\r\nExpect: 100-continue\r\n\r\n', 413],
    [`${chunked}b\r\n01234567890\r\n0\r\n\r\n`, 413],
    [`${chunked}6\r\n012345\r\n`, 503],
    [`GET / HTTP/1.1\r\nA: ${'x'.repeat(httpLimits.headBytesMax)}\r\n\r\n`, 431],
  ] as const;
  for (const [request, status] of cases) {
    const text = await new RawClient(port).ask(request, '\r\n\r\n');
    assert.equal(text.slice(0, 12), `HTTP/1.1 ${status}`, request.slice(0, 70));
  }
});

test('completed bodies do not count against the buffer limit', async (t) => {
  const client = new RawClient(await serve(t, { limits: { bufferedBytesMax: 5 } }));
  const head = 'POST /upload HTTP/1.1\r\nContent-Length: 4\r\nExpect: 100-continue\r\n\r\n';
  for (let i = 0; i < 3; i++) {
    await client.ask(head, '100 Continue');
    assert.match(await client.ask('abcd', '|abcd>'), /HTTP\/1.1 200 /);
  }
});

test('at the connection limit a new client replaces an idle one, not a stream', async (t) => {
  const handle: HttpSite['handle'] = (request, reply) => {
    if (request.path === '/events') reply.stream({ status: 200 }).write('first');
    else echo(request, reply);
  };
  const port = await serve(t, { handle, limits: { connectionsMax: 3 } });
  const subscriber = new RawClient(port);
  await subscriber.ask('GET /events HTTP/1.1\r\n\r\n', 'first');
  const clients: RawClient[] = [];
  for (let i = 0; i < 10; i++) {
    clients.push(new RawClient(port));
    await clients[i].ask('GET /healthz HTTP/1.1\r\n\r\n', '/healthz||>');
  }
  await Promise.all(clients.slice(0, 8).map(({ closed }) => closed));
  assert.ok(!subscriber.socket.destroyed);
});

test('pipelined requests are handled one at a time, and their number is limited', async (t) => {
  let [running, runningMax] = [0, 0];
  const handle: HttpSite['handle'] = (request, reply) => {
    runningMax = Math.max(runningMax, ++running);
    setImmediate(() => {
      running--;
      echo(request, reply);
    });
  };
  const port = await serve(t, { handle, limits: { waitingRequestsMax: 4 } });
  const requests = (count: number): string =>
    Array.from({ length: count }, (_, i) => `GET /${i} HTTP/1.1\r\n\r\n`).join('');
  const client = new RawClient(port);
  assert.deepEqual((await client.ask(requests(3), '/2||>')).match(/\|\/\d/g), [
    '|/0',
    '|/1',
    '|/2',
  ]);
  assert.equal(runningMax, 1);
  client.socket.write(requests(100));
  await client.closed;
  await new RawClient(port).ask(requests(3), '/2||>');
});

/**
 * Starts a server and sends it a request. Returns the reply object, to which nothing has been
 * written yet, and the client.
 */
async function pending(t: TestContext): Promise<[HttpReply, RawClient]> {
  const { promise: reply, resolve: take } = Promise.withResolvers<HttpReply>();
  const client = new RawClient(await serve(t, { handle: (_, one) => take(one) }));
  client.socket.write('GET /events HTTP/1.1\r\n\r\n');
  return [await reply, client];
}

test('a stream delivers each piece at once, and reports a client that leaves', async (t) => {
  const [reply, client] = await pending(t);
  const stream = reply.stream({ status: 200, type: 'text/event-stream' });
  assert.match(await client.ask('', '\r\n\r\n'), /Content-Type: text\/event-stream/);
  stream.write('data: 1\n\n');
  await client.ask('', 'data: 1\n\n');
  client.socket.destroy();
  await new Promise<void>((done) => reply.onAbort(done));
  stream.write('ignored');
  stream.end();
});

test('a client that does not read its stream is disconnected', async (t) => {
  const [reply, client] = await pending(t);
  const aborted = new Promise<void>((done) => reply.onAbort(done));
  const stream = reply.stream({ status: 200 });
  const piece = new Uint8Array(1024 * 1024);
  for (let i = 0; i < 64; i++) stream.write(piece);
  await Promise.all([aborted, client.closed]);
  assert.ok(client.socket.bytesRead < 64 * piece.length);
});

test('TLS needs no client certificate, and new connections get a replaced one', async (t) => {
  let tls = new Tls(tlsSettings, processDirectory);
  const port = await serve(t, { tls: () => tls });
  const fingerprint = async (): Promise<string> => {
    const socket = connectTls({ host, port, rejectUnauthorized: false });
    socket.write('GET / HTTP/1.1\r\n\r\n');
    assert.match(String(await once(socket, 'data')), /^HTTP\/1.1 200 /);
    const { fingerprint256 } = socket.getPeerCertificate();
    socket.destroy();
    return fingerprint256;
  };
  const first = await fingerprint();
  tls = new Tls({ ...tlsSettings, own: identity('client') }, processDirectory);
  assert.notEqual(await fingerprint(), first);
});
