import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { createServer, type IncomingMessage, type Server } from 'node:http';
import { createServer as createTlsServer } from 'node:https';
import { type AddressInfo, connect } from 'node:net';
import { type TestContext, test } from 'node:test';
import { Failure } from '../../common/platform/failure.ts';
import type { WebAnswer } from '../../common/platform/web.ts';
import { certificate } from './tls.testing.ts';
import { nodeWeb, sendVia } from './web.ts';

function ask(url: string, body = ''): Promise<WebAnswer | Failure> {
  const request = { method: 'PUT', url, headers: { 'x-a': '1' }, body: Buffer.from(body) } as const;
  return new Promise((resolve) => nodeWeb.request(request, resolve));
}

async function bodyOf(request: IncomingMessage): Promise<string> {
  let text = '';
  for await (const piece of request) text += String(piece);
  return text;
}

test('a request gets its whole response, or a Failure', async (t) => {
  const server = createServer(async (request, response) => {
    const { headers, method, url } = request;
    const text = [method, url, headers['x-a'], await bodyOf(request)].join(' ');
    if (request.url !== '/half') {
      response.writeHead(503, { ETag: 'tag' }).end(text);
      return;
    }
    response.writeHead(200, { 'content-length': 100 });
    response.write(text, () => response.destroy());
  });
  await new Promise<void>((done) => server.listen(0, '127.0.0.1', done));
  t.after(() => server.close());
  const { port } = server.address() as AddressInfo;
  const answer = await ask(`http://127.0.0.1:${port}/a?b=c`, 'body');
  assert(!(answer instanceof Failure));
  assert.equal(answer.status, 503);
  assert.equal(answer.headers.etag, 'tag');
  assert.equal(Buffer.from(answer.body).toString(), 'PUT /a?b=c 1 body');
  const half = await ask(`http://127.0.0.1:${port}/half`);
  assert(half instanceof Failure);
  assert.equal(half.code, 'ECONNRESET');
  server.close();
  server.closeAllConnections();
  const none = await ask(`http://127.0.0.1:${port}/`);
  assert(none instanceof Failure);
  assert((await ask('no address')) instanceof Failure);
});

const pem = (name: string): string => readFileSync(certificate(name), 'latin1');

async function listen(t: TestContext, server: Server): Promise<number> {
  await new Promise<void>((done) => server.listen(0, '127.0.0.1', done));
  t.after(() => server.close().closeAllConnections());
  return (server.address() as AddressInfo).port;
}

/** The body of the response, or the message of the Failure. */
function get(url: string, { ca, proxy }: { ca?: string; proxy?: string }): Promise<string> {
  const request = { method: 'GET', url, headers: {}, body: Buffer.alloc(0), ca } as const;
  return new Promise((resolve) =>
    sendVia(proxy, request, (answer) =>
      resolve(answer instanceof Failure ? answer.message : Buffer.from(answer.body).toString()),
    ),
  );
}

test('HTTPS trusts the given certificates, directly and through a proxy', async (t) => {
  const identity = { cert: pem('server.crt'), key: pem('server.key') };
  const origin = createTlsServer(identity, ({ headers, url }, response) =>
    response.end(`${url} ${headers['proxy-authorization']}`),
  );
  const port = await listen(t, origin);
  const url = `https://127.0.0.1:${port}/a`;
  const ca = pem('authority.crt');
  assert.equal(await get(url, { ca }), '/a undefined');
  assert.match(await get(url, {}), /certificate/);

  const tunnels: (string | undefined)[] = [];
  const server = createServer().on('connect', ({ headers, url: target }, client) => {
    client.on('error', () => {});
    if (headers['proxy-authorization'] !== `Basic ${btoa('user:p@ss')}`) {
      client.end('HTTP/1.1 407 Proxy Authentication Required\r\n\r\n');
      return;
    }
    tunnels.push(target);
    client.write('HTTP/1.1 200 OK\r\n\r\n');
    const upstream = connect(port, '127.0.0.1').on('error', () => client.destroy());
    client.pipe(upstream).pipe(client);
  });
  const address = `127.0.0.1:${await listen(t, server)}`;
  const proxy = `http://user:p%40ss@${address}`;
  assert.equal(await get(url, { ca, proxy }), '/a undefined');
  assert.deepEqual(tunnels, [`127.0.0.1:${port}`]);
  const named = `Request to https://127.0.0.1:${port} through proxy http://${address} failed: `;
  assert.match(await get(url, { proxy }), new RegExp(`^${named}.*certificate`));
  assert.match(await get(url, { ca, proxy: `http://${address}` }), /status 407/);
  assert.match(await get(url, { ca, proxy: `socks5://${address}` }), /Only HTTP and HTTPS/);
});

test('plain HTTP goes to a proxy with the whole URL', async (t) => {
  const origin = `127.0.0.1:${await listen(
    t,
    createServer((_, response) => response.end('direct')),
  )}`;
  const server = createServer(({ headers, url }, response) =>
    response.end(`${headers.host} ${url}`),
  );
  const proxy = `http://127.0.0.1:${await listen(t, server)}`;
  assert.equal(await get(`http://${origin}/a?b=c`, { proxy }), `${origin} http://${origin}/a?b=c`);
});
