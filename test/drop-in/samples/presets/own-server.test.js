const { Redis } = require('ioredis');
const { startServer } = require('starling');

test('a client that is created before its server', async () => {
  const redis = new Redis({ maxRetriesPerRequest: null }).on('error', () => {});
  const server = await startServer({ port: 6379 });
  expect(await redis.ping()).toBe('PONG');
  await redis.quit();
  await server.close();
});
