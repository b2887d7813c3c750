/** The applications that are measured with a database inside them. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { type AddressInfo, connect } from 'node:net';
import { RedisStore } from 'connect-redis';
import express from 'express';
import session from 'express-session';
import { Redis } from 'ioredis';
import { RateLimiterRedis } from 'rate-limiter-flexible';
import { createClient } from 'redis';
import { randomSequence } from '../../harness/commands.ts';
import type { Clients } from '../../harness/cpu-time.ts';
import { zipf } from '../../harness/mixes.ts';
import { type Address, type Library, libraries, repeat, socketOf } from '../libraries.ts';

const { bullmq, keyv, limiter, pubsub, sessions } = libraries;

/** The published mean is that of these eight. */
export const workloads: Readonly<Record<string, Library>> = {
  ioredis: { title: 'A cache with ioredis', operations: 20_000, open: ioredisCache },
  'node-redis': { title: 'A cache with node-redis', operations: 20_000, open: nodeRedisCache },
  limiter,
  bullmq,
  page: { title: 'An Express page', operations: 1000, open: page },
  sessions,
  keyv,
  pubsub,
};

const keys = 5000;
const visitors = 100;
const fragment = '<p>Some text of a page.</p>'.repeat(8);

interface Cache {
  get(key: string): Promise<unknown>;
  set(key: string): Promise<unknown>;
}

/** One call at a time, of which every tenth is a write. */
function callsOf({ get, set }: Cache): Clients['run'] {
  const next = zipf(keys, randomSequence());
  return (calls) => repeat(calls, 1, (i) => (i % 10 === 0 ? set : get)(`item:${next()}`));
}

async function ioredisCache(at: Address): Promise<Clients> {
  const redis = new Redis(socketOf(at));
  return {
    run: callsOf({ get: (key) => redis.get(key), set: (key) => redis.setex(key, 600, fragment) }),
    close: () => redis.disconnect(),
  };
}

async function nodeRedisCache(at: Address): Promise<Clients> {
  const client = await createClient({ socket: socketOf(at) }).connect();
  return {
    run: callsOf({ get: (key) => client.get(key), set: (key) => client.setEx(key, 600, fragment) }),
    close: () => client.destroy(),
  };
}

/** A page with a session, a rate limit and three cached fragments. */
async function page(at: Address): Promise<Clients> {
  const redis = new Redis(socketOf(at));
  const client = await createClient({ socket: socketOf(at) }).connect();
  const limits = new RateLimiterRedis({ storeClient: redis, points: 1e9, duration: 60 });
  const next = zipf(keys, randomSequence());
  const cached = async (key: string): Promise<string> =>
    (await redis.get(key)) ?? (await redis.setex(key, 600, fragment).then(() => fragment));
  const store = new RedisStore({ client });
  const server = express()
    .use(session({ store, secret: 'secret', resave: false, saveUninitialized: true }))
    .get('/', async (request, response) => {
      await limits.consume(request.sessionID);
      const parts = [await cached('head'), await cached(`item:${next()}`), await cached('foot')];
      response.send(`<html>${parts.join('')}</html>`);
    })
    .listen(0, '127.0.0.1');
  await once(server, 'listening');
  // The connection is idle during the other database's round.
  server.keepAliveTimeout = 0;
  const browser = browserOf((server.address() as AddressInfo).port);
  return {
    run: browser.run,
    close() {
      for (const close of [browser.close, () => server.close(), () => client.destroy()]) close();
      redis.disconnect();
    },
  };
}

/** Its time counts as the application's, so it does as little as possible. */
function browserOf(port: number): Clients {
  const socket = connect({ host: '127.0.0.1', port, noDelay: true }).setEncoding('latin1');
  const cookies: string[] = [];
  const view = async (i: number): Promise<void> => {
    socket.write(`GET / HTTP/1.1\r\nHost: shop\r\nCookie: ${cookies[i % visitors] ?? ''}\r\n\r\n`);
    let response = '';
    while (!/<\/html>\n?$/.test(response.slice(-8))) response += (await once(socket, 'data'))[0];
    assert(response.startsWith('HTTP/1.1 200'), response);
    cookies[i % visitors] ??= /^set-cookie: ([^;]+)/im.exec(response)?.[1] ?? '';
  };
  return { run: (views) => repeat(views, 1, view), close: () => void socket.destroy() };
}
