/** Runs as several files without isolation. They share a client, as with a cached module. */
import Redis, { serverOf } from 'starling/ioredis';
import { expect, test } from 'vitest';

globalThis.shared ??= { client: new Redis(), server: serverOf(), files: 0 };

test('a file starts without data', async () => {
  const { client, server } = globalThis.shared;
  const loads = ++globalThis.shared.files === 3;
  if (loads) await server.load({ fixture: 'v' });
  expect(await client.keys('*')).toEqual(loads ? ['fixture'] : []);
  expect([await client.incr('n'), await new Redis().incr('n')]).toEqual([1, 2]);
  console.log(`file ${globalThis.shared.files}`);
});
