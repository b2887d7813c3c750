/** Allows each user at most `limit` requests in a window of `windowMs` milliseconds. */
export class RateLimiter {
  #redis;
  #limit;
  #windowMs;

  constructor(redis, { limit, windowMs }) {
    this.#redis = redis;
    this.#limit = limit;
    this.#windowMs = windowMs;
  }

  /**
   * Counts a request and returns whether it is allowed. If it is not, `retryAfterMs` is the time
   * until the user can try again.
   */
  async take(user) {
    const key = `limit:${user}`;
    // The first request starts the window. One transaction both starts it and counts the request.
    const [, [, count], [, leftMs]] = await this.#redis
      .multi()
      .set(key, 0, 'PX', this.#windowMs, 'NX')
      .incr(key)
      .pttl(key)
      .exec();
    return count <= this.#limit ? { allowed: true } : { allowed: false, retryAfterMs: leftMs };
  }
}
