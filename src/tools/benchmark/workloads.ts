/** The default tests, in the same order as in redis-benchmark. */

export interface Workload {
  readonly title: string;
  /** The names that select this test with `-t`. */
  readonly names: readonly string[];
  /** Builds the request. `key` adds the hash tag in a cluster; `data` has the requested size. */
  readonly words: (parts: Parts) => readonly string[] | string;
}

export interface Parts {
  readonly key: (name: string) => string;
  readonly data: string;
  readonly score: string;
}

const number = '__rand_int__';
const listNames = ['lrange', 'lrange_100', 'lrange_300', 'lrange_500', 'lrange_600'];
const pairsOfMset = 10;

export const workloads: readonly Workload[] = [
  { title: 'PING_INLINE', names: ['ping', 'ping_inline'], words: () => 'PING\r\n' },
  { title: 'PING_MBULK', names: ['ping', 'ping_mbulk'], words: () => ['PING'] },
  one('SET', ({ key, data }) => [`${key('key')}:${number}`, data]),
  one('GET', ({ key }) => [`${key('key')}:${number}`]),
  one('INCR', ({ key }) => [`${key('counter')}:${number}`]),
  one('LPUSH', ({ key, data }) => [key('mylist'), data]),
  one('RPUSH', ({ key, data }) => [key('mylist'), data]),
  one('LPOP', ({ key }) => [key('mylist')]),
  one('RPOP', ({ key }) => [key('mylist')]),
  one('SADD', ({ key }) => [key('myset'), `element:${number}`]),
  one('HSET', ({ key, data }) => [key('myhash'), `element:${number}`, data]),
  one('SPOP', ({ key }) => [key('myset')]),
  one('ZADD', ({ key, score }) => [key('myzset'), score, `element:${number}`]),
  one('ZPOPMIN', ({ key }) => [key('myzset')]),
  {
    title: 'LPUSH (needed to benchmark LRANGE)',
    names: listNames,
    words: ({ key, data }) => ['LPUSH', key('mylist'), data],
  },
  ...[100, 300, 500, 600].map(
    (count): Workload => ({
      title: `LRANGE_${count} (first ${count} elements)`,
      names: ['lrange', `lrange_${count}`],
      words: ({ key }) => ['LRANGE', key('mylist'), '0', String(count - 1)],
    }),
  ),
  {
    title: `MSET (${pairsOfMset} keys)`,
    names: ['mset'],
    words: ({ key, data }) => [
      'MSET',
      ...Array.from({ length: pairsOfMset }, () => [`${key('key')}:${number}`, data]).flat(),
    ],
  },
  one('XADD', ({ key, data }) => [key('mystream'), '*', 'myfield', data]),
];

function one(command: string, rest: (parts: Parts) => readonly string[]): Workload {
  return {
    title: command,
    names: [command.toLowerCase()],
    words: (parts) => [command, ...rest(parts)],
  };
}
