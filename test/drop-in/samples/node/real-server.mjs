/** Uses a real server and the drop-in side by side. */
import Redis from 'ioredis';
import { createClient } from 'redis';
import { startServer } from 'starling';
import * as ioredis from 'starling/ioredis';
import * as redis from 'starling/redis';

const server = await startServer();
const { url } = server;
const clients = [new Redis(url), await createClient({ url }).connect()];
await clients[0].set('k', 'real');
const { client: multi } = redis.createMultiDbClient({ databases: [{ options: { url } }] });
await multi.connect();
const values = [await multi.get('k')];
await multi.close();

ioredis.interceptClients();
redis.interceptClients();
const reconnected = clients.map(
  (client) => new Promise((resolve) => client.on('error', () => {}).once('ready', resolve)),
);
await server.dropConnections();
await Promise.all(reconnected);
for (const client of [...clients, new Redis(url)]) {
  values.push(await client.get('k'));
  await client.quit();
}
await server.close();
console.log(...values);
