import { createHash } from 'node:crypto';

/** Caches a language model's answers, and reuses them for questions with a similar meaning. */
export class SemanticCache {
  #redis;
  #options;

  /**
   * `redis` is an ioredis client with `protocol: 2`, because search replies differ in RESP3.
   * `embed` turns a text into `dimensions` numbers. An answer stays cached for `ttlMs`. It is
   * reused if the cosine distance between a new question and the original question is at most
   * `maxDistance`.
   */
  constructor(redis, { embed, dimensions, maxDistance, ttlMs }) {
    this.#redis = redis;
    this.#options = { embed, dimensions, maxDistance, ttlMs };
  }

  /** Creates the index unless it exists. Call it when the application starts. */
  async createIndex() {
    const vector = [
      'TYPE',
      'FLOAT32',
      'DIM',
      this.#options.dimensions,
      'DISTANCE_METRIC',
      'COSINE',
    ];
    const schema = [
      ...['user', 'TAG'],
      ...['embedding', 'VECTOR', 'HNSW', vector.length, ...vector],
    ];
    try {
      await this.#redis.call('FT.CREATE', 'answers', 'PREFIX', 1, 'answer:', 'SCHEMA', ...schema);
    } catch (error) {
      if (!error.message.includes('Index already exists')) throw error;
    }
  }

  /**
   * Returns the cached answer to this user's most similar earlier question. If no question is
   * similar enough, calls `ask` and caches its answer.
   */
  async answer(userId, question, ask) {
    // Hash the user ID: a raw ID could contain a tag separator and so match another user's entries.
    const user = digest(userId);
    const embedding = Buffer.from(new Float32Array(await this.#options.embed(question)).buffer);
    const cached = await this.#nearest(user, embedding);
    if (cached !== undefined) return cached;

    const answer = await ask(question);
    const key = `answer:${user}:${digest(question)}`;
    await this.#redis
      .multi()
      .hset(key, { user, embedding, answer })
      .pexpire(key, this.#options.ttlMs)
      .exec();
    return answer;
  }

  async #nearest(user, embedding) {
    const [count, , fields] = await this.#redis.call(
      'FT.SEARCH',
      'answers',
      '@user:{$user} @embedding:[VECTOR_RANGE $radius $vector]=>{$YIELD_DISTANCE_AS: distance}',
      ...['PARAMS', 6, 'user', user, 'radius', this.#options.maxDistance, 'vector', embedding],
      ...['SORTBY', 'distance', 'LIMIT', 0, 1, 'RETURN', 1, 'answer', 'DIALECT', 2],
    );
    return count === 0 ? undefined : fields[1];
  }
}

function digest(text) {
  return createHash('sha256').update(text).digest('hex');
}
