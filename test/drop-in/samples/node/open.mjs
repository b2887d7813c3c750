/** Runs under `starling/intercept`. The listener stands in for a real server. */
import { once } from 'node:events';
import { createServer } from 'node:net';
import Redis from 'ioredis';
import { createClient } from 'redis';
import { open } from 'starling/embedded';

let reached = 0;
const real = createServer((socket) => {
  reached++;
  socket.destroy();
}).listen(0, '127.0.0.1');
await once(real, 'listening');
const address = `127.0.0.1:${real.address().port}`;

for (const args of [
  ['a'],
  ['b', { inline: true }],
  [`redis://${address}`],
  [`rediss://u:p@${address}/1`],
]) {
  const db = await open(...args);
  await db.call('SET', 'k', 'same');
  const clients = [new Redis(db.ioredis), await createClient(db.nodeRedis).connect()];
  console.log(...(await Promise.all(clients.map((client) => client.get('k')))));
  for (const client of clients) await client.quit();
  await db.close();
}
real.close();
console.log(reached);
