/** Redis 8.8 for tests, from `STARLING_REDIS_LATEST`. */
export const redisLatest = process.env.STARLING_REDIS_LATEST ?? '';
/** The reason for skipping the tests that need Redis 8.8, or false if they can run. */
export const skipWithoutLatest = redisLatest === '' && 'STARLING_REDIS_LATEST is not set';
