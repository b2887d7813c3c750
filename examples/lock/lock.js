/**
 * A lock of the kind that many applications use: a key with a TTL on the primary. It is safe only
 * as long as the primary does not fail. Replication is asynchronous, so the new primary may not
 * have the key after a failover. A second client can then acquire the lock while the first still
 * holds it. `lock.test.js` finds a sequence of events in which this happens.
 */
import { randomUUID } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';

const retryMs = 100;

export async function withLock(redis, name, limitMs, work) {
  const token = randomUUID();
  while ((await redis.set(name, token, 'PX', limitMs, 'NX')) !== 'OK') await sleep(retryMs);
  try {
    return await work();
  } finally {
    if ((await redis.get(name)) === token) await redis.del(name);
  }
}
