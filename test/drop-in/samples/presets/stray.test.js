/** Each client has its own address, because there is one warning for each address. */
const { once } = require('node:events');
const { Socket } = require('node:net');
const { Redis } = require('ioredis');
const Valkey = require('iovalkey');
const { startServer } = require('starling');

async function ping(client) {
  expect(await client.ping()).toBe('PONG');
  await client.quit();
}

test('clients with hard-coded addresses', async () => {
  await expect(startServer({ port: 6379, thread: true })).rejects.toThrow(/in use/);
  await ping(new Redis());
  await ping(new Redis());
  await ping(new Valkey('redis://127.0.0.2'));
  await ping(await require('redis').createClient({ url: 'redis://127.0.0.3' }).connect());
  await ping(await require('redis4').createClient({ url: 'redis://127.0.0.4' }).connect());
  const socket = new Socket().connect(6379, '127.0.0.5');
  await once(socket, 'connect');
  socket.destroy();
  await ping(new Redis('redis://192.0.2.1:6380'));
});

test('connections that are intended', async () => {
  await ping(new Redis(process.env.REDIS_URL));
  await ping(new Redis('redis://192.0.2.1:40000'));
  const server = await startServer();
  await ping(new Redis(server.url));
  await server.load('redis://127.0.0.6:6379');
  await server.close();
});
