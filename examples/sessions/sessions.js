/** Stores the sessions of a web application in a Redis cluster. */
import { randomUUID } from 'node:crypto';

const ttlSeconds = 3600;

export class Sessions {
  #cluster;

  constructor(cluster) {
    this.#cluster = cluster;
  }

  async begin(user) {
    const id = randomUUID();
    await this.#cluster.hset(key(id), { user, visits: 0 });
    await this.#cluster.expire(key(id), ttlSeconds);
    return id;
  }

  /**
   * Counts a visit and returns the session. Returns undefined if the session is unknown or has
   * expired.
   */
  async visit(id) {
    const session = await this.#cluster.hgetall(key(id));
    if (session.user === undefined) return undefined;
    const visits = await this.#cluster.hincrby(key(id), 'visits', 1);
    await this.#cluster.expire(key(id), ttlSeconds);
    return { user: session.user, visits };
  }
}

function key(id) {
  return `session:${id}`;
}
