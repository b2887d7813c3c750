/**
 * Implements `starling/intercept`. It loads no client library, because the project may have one
 * only as a dependency of another package.
 */
import { ioredisInterceptor } from './ioredis.ts';
import { nodeRedisInterceptor } from './node-redis.ts';
import { realmOf, type TestScope } from './realm.ts';

export function interceptAll(scope: TestScope): void {
  const { interception, servers } = realmOf(scope);
  interception.begin(ioredisInterceptor(servers));
  interception.begin(nodeRedisInterceptor(scope));
}
