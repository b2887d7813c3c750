import assert from 'node:assert/strict';
import { test } from 'node:test';
import { absolutePath } from './paths.ts';

test('paths are resolved against a directory, also on systems with drives', () => {
  const cases = [
    ['/srv/redis', 'redis.conf', '/srv/redis/redis.conf'],
    ['/srv/redis', '../redis.conf', '/srv/redis.conf'],
    ['/srv/redis', '/etc/redis.conf', '/etc/redis.conf'],
    ['/srv/redis', 'c:/redis.conf', '/srv/redis/c:/redis.conf'],
    ['/', 'redis.conf', '/redis.conf'],
    ['C:\\srv\\redis', 'redis.conf', 'C:/srv/redis/redis.conf'],
    ['C:\\srv\\redis', '../redis.conf', 'C:/srv/redis.conf'],
    ['C:\\srv\\redis', 'Z:\\conf\\sentinel.conf', 'Z:\\conf\\sentinel.conf'],
    ['C:\\srv\\redis', 'z:/conf/sentinel.conf', 'z:/conf/sentinel.conf'],
    ['C:\\srv\\redis', 'conf\\redis.conf', 'C:/srv/redis/conf/redis.conf'],
    ['C:\\srv\\redis', '..\\redis.conf', 'C:/srv/redis.conf'],
    ['C:\\srv\\redis', '\\\\files\\conf\\redis.conf', '\\\\files\\conf\\redis.conf'],
    ['C:\\', 'redis.conf', 'C:/redis.conf'],
    ['\\\\files\\conf', 'redis.conf', '//files/conf/redis.conf'],
  ];
  for (const [directory, path, whole] of cases) assert.equal(absolutePath(directory, path), whole);
});
