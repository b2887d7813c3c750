/** Each client has its own address, because there is one warning for each address. */
const { spawn } = require('node:child_process');
const { once } = require('node:events');
const { Socket } = require('node:net');
const { Redis: Upstash } = require('@upstash/redis');
const { Redis } = require('ioredis');
const Valkey = require('iovalkey');
const { startServer } = require('starling');

const refusal = /may not use the server/;

async function ping(client) {
  expect(await client.ping()).toBe('PONG');
  await client.quit();
}

async function expectRefused(client) {
  const failed = once(client, 'error');
  client.flushall().catch(() => {});
  expect((await failed)[0].message).toMatch(refusal);
  client.on('error', () => {}).disconnect();
}

test('clients with hard-coded addresses', async () => {
  await expect(startServer({ port: 6379, thread: true })).rejects.toThrow(/in use/);
  await expectRefused(new Redis());
  await expectRefused(new Redis());
  await expectRefused(new Valkey('redis://127.0.0.2'));
  for (const [name, url] of [
    ['redis', 'redis://127.0.0.3'],
    ['redis4', 'redis://127.0.0.4'],
  ]) {
    const client = require(name).createClient({ url, socket: { reconnectStrategy: false } });
    await expect(client.on('error', () => {}).connect()).rejects.toThrow(refusal);
  }
  const socket = new Socket().connect(6379, '127.0.0.5');
  socket.write('FLUSHALL\r\n');
  await expect(once(socket, 'connect')).rejects.toThrow(refusal);
  await expectRefused(new Redis('redis://192.0.2.1:6380'));
  await expectRefused(new Redis(40_000));
});

test('connections that are intended', async () => {
  await ping(new Redis(process.env.REDIS_URL));
  const server = await startServer();
  await server.load('redis://127.0.0.6:6379');
  const own = new Redis(server.url);
  expect(await own.get('precious')).toBe('data');
  await ping(own);
  await server.close();
  process.env.STARLING_REAL_SERVERS = 'redis://localhost:6380, 127.0.0.1:40000';
  for (const port of [6380, 40_000]) {
    const named = new Redis(port);
    expect(await named.get('precious')).toBe('data');
    await ping(named);
  }
  const code = "require('starling').startServer({ port: 7000 }).then(() => console.log())";
  const child = spawn(process.execPath, ['-e', code]);
  await once(child.stdout, 'data');
  await ping(new Redis(7000)).finally(() => child.kill());
});

test('a server that starts beside the runner must be named, also for REST', async () => {
  const { rest, url } = await (await fetch('http://127.0.0.1:8000')).json();
  const { UPSTASH_REDIS_REST_TOKEN: token, UPSTASH_REDIS_REST_URL: ownUrl } = process.env;
  const upstash = (options) => new Upstash({ ...options, retry: false });
  expect(await upstash({ url: ownUrl, token }).ping()).toBe('PONG');
  await expectRefused(new Redis(url));
  await expect(upstash(rest).flushdb()).rejects.toThrow(refusal);
  process.env.STARLING_REAL_SERVERS = [url, rest.url].join();
  await ping(new Redis(url));
  expect(await upstash(rest).ping()).toBe('PONG');
});
