/** What a test leaves behind if it has a port of its own. */
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import Redis, { serverOf } from 'starling/ioredis';
import { expect, test } from 'vitest';

setFlagsFromString('--expose-gc');
const collect = runInNewContext('gc');

async function useAndClose(port) {
  const redis = new Redis(port);
  await redis.set('k', 'v');
  await redis.quit();
  const server = serverOf(redis);
  await server.close();
  return new WeakRef(server);
}

test('closed servers are freed, although their ports are not used again', async () => {
  const servers = [];
  for (let port = 1; port <= 10; port++) servers.push(await useAndClose(port));
  await new Promise(setImmediate);
  collect();
  expect(servers.filter((server) => server.deref()).length).toBeLessThan(3);
});
