/** A lock that only one process holds at a time, even after a failover to the replica. */
import { randomUUID } from 'node:crypto';

const release = `
  if redis.call('GET', KEYS[1]) == ARGV[1] then return redis.call('DEL', KEYS[1]) end
  return 0`;

export class Lock {
  #redis;
  #name;
  #token = randomUUID();

  constructor(redis, name) {
    this.#redis = redis;
    this.#name = name;
  }

  /**
   * Tries to acquire the lock for `ttlMs`, and returns true on success. The lock counts as acquired
   * only after a replica has acknowledged the write. Otherwise another client could acquire the
   * same lock after that replica is promoted.
   */
  async acquire(ttlMs) {
    const made = await this.#redis.set(this.#name, this.#token, 'PX', ttlMs, 'NX');
    if (made === null) return false;
    if ((await this.#redis.wait(1, 100)) >= 1) return true;
    await this.release();
    return false;
  }

  async release() {
    await this.#redis.eval(release, 1, this.#name, this.#token);
  }
}
