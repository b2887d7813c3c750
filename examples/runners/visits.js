/** An application that counts page visits in the Redis server at `REDIS_URL`. */
import { Redis } from 'ioredis';

export const redis = new Redis(process.env.REDIS_URL);

export function visit(page) {
  return redis.incr(`visits:${page}`);
}
