/**
 * Caches the results of a slow operation. A value expires after `ttlMs` and is then loaded again.
 */
export class Cache {
  #redis;
  #ttlMs;

  constructor(redis, ttlMs) {
    this.#redis = redis;
    this.#ttlMs = ttlMs;
  }

  /**
   * Returns the cached value, or calls `load` and caches its result. Redis errors are ignored, so a
   * Redis outage only slows the application down.
   */
  async get(key, load) {
    const kept = await this.#redis.get(key).catch(() => null);
    if (kept !== null) return JSON.parse(kept);
    const value = await load();
    await this.#redis.set(key, JSON.stringify(value), 'PX', this.#ttlMs).catch(() => {});
    return value;
  }
}
