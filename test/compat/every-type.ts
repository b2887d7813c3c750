/**
 * Commands that create a value of every type in each encoding, and commands that modify them. Key
 * names have a prefix, so that two sets of values can coexist.
 */
import type { Words } from './differential/wire.ts';

/** Far enough ahead that nothing expires during a test. */
const farMs = 4_000_000_000_000;
/** More elements than any compact encoding holds. */
const many = 700;

function numbered<T>(count: number, make: (i: number) => readonly T[]): T[] {
  return Array.from({ length: count }, (_, i) => make(i)).flat();
}

/** Types that some peers lack are created only if `knows` accepts their commands. */
export function everyType(prefix: string, knows: (command: string) => boolean): Words[] {
  const key = (name: string): string => `${prefix}:${name}`;
  return [
    ...strings(key),
    ...lists(key),
    ...sets(key),
    ...sortedSets(key),
    ...hashes(key),
    ...streams(key),
    ...(knows('vadd') ? vectors(key) : []),
    ...(knows('arset') ? arrays(key) : []),
    [
      'FUNCTION',
      'LOAD',
      `#!lua name=${prefix}\nredis.register_function('${prefix}', function() return 1 end)`,
    ],
  ];
}

type Key = (name: string) => string;

function strings(key: Key): Words[] {
  return [
    ['SET', key('string:empty'), ''],
    ['SET', key('string:integer'), '-9223372036854775808'],
    ['SET', key('string:short'), '\0ÿ\r\n'],
    ['SET', key('string:long'), 'abc'.repeat(20_000)],
    ['SET', key('string:expires'), 'x', 'PXAT', String(farMs)],
    ['SETBIT', key('string:bits'), '80000', '1'],
    ['PFADD', key('hyperloglog:sparse'), 'a', 'b', 'c'],
    ['PFADD', key('hyperloglog:dense'), ...numbered(20_000, (i) => [`e${i}`])],
  ];
}

function lists(key: Key): Words[] {
  return [
    ['RPUSH', key('list:small'), '', '1', '\0', 'x'.repeat(100)],
    ['RPUSH', key('list:large'), ...numbered(many, (i) => [`${i}`, 'y'.repeat(50)])],
    ['RPUSH', key('list:wide'), 'a', 'z'.repeat(100_000), 'b'],
  ];
}

function sets(key: Key): Words[] {
  return [
    ['SADD', key('set:integers'), '1', '-70000', '5000000000'],
    ['SADD', key('set:small'), 'a', '', '7'],
    ['SADD', key('set:large'), ...numbered(many, (i) => [`m${i}`])],
    ['SADD', key('set:integers:large'), ...numbered(many, (i) => [`${i * 3}`])],
  ];
}

function sortedSets(key: Key): Words[] {
  return [
    ['ZADD', key('zset:small'), '-inf', 'a', '0.1', 'b', '1e100', 'c', 'inf', ''],
    ['ZADD', key('zset:large'), ...numbered(many, (i) => [`${i / 3}`, `m${i}`])],
    ['GEOADD', key('zset:places'), '13.361389', '38.115556', 'Palermo'],
  ];
}

function hashes(key: Key): Words[] {
  const fields = numbered(many, (i) => [`f${i}`, `v${i}`]);
  const expire = (name: string): Words => {
    return ['HPEXPIREAT', key(name), String(farMs), 'FIELDS', '2', 'f1', 'f3'];
  };
  return [
    ['HSET', key('hash:small'), 'f', 'v', '', '', 'n', '1'],
    ['HSET', key('hash:large'), ...fields],
    ['HSET', key('hash:wide'), 'f', 'w'.repeat(3000)],
    ['HSET', key('hash:small:expires'), ...fields.slice(0, 10)],
    expire('hash:small:expires'),
    ['HSET', key('hash:large:expires'), ...fields],
    expire('hash:large:expires'),
    ['HSET', key('hash:both:expire'), ...fields.slice(0, 10)],
    expire('hash:both:expire'),
    ['PEXPIREAT', key('hash:both:expire'), String(farMs + 5)],
  ];
}

function streams(key: Key): Words[] {
  const [small, large] = [key('stream:small'), key('stream:large')];
  return [
    ['XADD', small, '1-1', 'f', 'v'],
    ['XADD', small, '1-2', 'f', 'v', 'other', ''],
    ['XGROUP', 'CREATE', small, 'unread', '0'],
    ['XGROUP', 'CREATECONSUMER', small, 'unread', 'idle'],
    ...numbered(many, (i): Words[] => [['XADD', large, `${i + 1}-0`, 'f', `v${i}`]]),
    ['XDEL', large, '5-0', '700-0'],
    ['XGROUP', 'CREATE', large, 'readers', '0'],
    ['XREADGROUP', 'GROUP', 'readers', 'ann', 'COUNT', '300', 'STREAMS', large, '>'],
    ['XREADGROUP', 'GROUP', 'readers', 'bob', 'COUNT', '100', 'STREAMS', large, '>'],
    ['XACK', large, 'readers', '1-0', '301-0'],
    ['XADD', key('stream:empty'), '7-7', 'f', 'v'],
    ['XTRIM', key('stream:empty'), 'MAXLEN', '0'],
  ];
}

function vectors(key: Key): Words[] {
  const add = (name: string, i: number, ...more: readonly string[]): Words => {
    const vector = [i, 1, -i].map((component) => (component / 8).toString());
    return ['VADD', key(name), 'VALUES', '3', ...vector, `e${i}`, ...more];
  };
  return [
    ...numbered(20, (i) => [add('vectors:small', i + 1, 'SETATTR', `{"n":${i}}`)]),
    ...numbered(5, (i) => [add('vectors:exact', i + 1, 'NOQUANT')]),
    ...numbered(5, (i) => [add('vectors:binary', i + 1, 'BIN')]),
  ];
}

function arrays(key: Key): Words[] {
  return [
    ['ARSET', key('array:small'), '0', 'a', 'b', ''],
    ['ARSET', key('array:sparse'), '1000000000000', 'far'],
    ['ARSET', key('array:large'), '5', ...numbered(many, (i) => [`v${i}`])],
  ];
}

/** Modifies the values that `everyType` created with this prefix. Some change their encoding. */
export function changes(prefix: string, knows: (command: string) => boolean): Words[] {
  const key = (name: string): string => `${prefix}:${name}`;
  const large = key('stream:large');
  const fields = ['FIELDS', '1', 'f1'];
  return [
    ['APPEND', key('string:short'), 'x'.repeat(100)],
    ['INCRBYFLOAT', key('string:empty:new'), '0.1'],
    ['PERSIST', key('string:expires')],
    ['PFMERGE', key('hyperloglog:sparse'), key('hyperloglog:dense')],
    ['LPOP', key('list:small'), '2'],
    ['LTRIM', key('list:large'), '0', '2'],
    ['LMOVE', key('list:wide'), key('list:small'), 'LEFT', 'RIGHT'],
    ['SADD', key('set:integers'), 'word'],
    ['SPOP', key('set:large'), '50'],
    ['SREM', key('set:integers:large'), '0', '3'],
    ['ZINCRBY', key('zset:small'), '0.2', 'b'],
    ['ZPOPMAX', key('zset:large'), '600'],
    ['ZRANGESTORE', key('zset:copy'), key('zset:large'), '0', '5'],
    ['HINCRBYFLOAT', key('hash:small'), 'n', '0.5'],
    ['HSET', key('hash:small'), 'large', 'x'.repeat(500)],
    ['HPERSIST', key('hash:small:expires'), ...fields],
    ['HPEXPIREAT', key('hash:small'), String(farMs + 9), 'FIELDS', '1', 'f'],
    ['HPEXPIREAT', key('hash:large'), String(farMs + 9), ...fields],
    ['HGETEX', key('hash:large:expires'), 'PXAT', String(farMs + 9), 'FIELDS', '1', 'f7'],
    ['HSETEX', key('hash:new:expires'), 'PXAT', String(farMs), 'FIELDS', '1', 'f', 'v'],
    ['HGETDEL', key('hash:both:expire'), 'FIELDS', '2', 'f1', 'f2'],
    ['HPEXPIREAT', key('hash:large:expires'), '1', 'FIELDS', '1', 'f3'],
    ['XADD', large, 'MAXLEN', '~', '500', '9000-0', 'f', 'v'],
    ['XCLAIM', large, 'readers', 'eve', '0', '310-0', 'RETRYCOUNT', '5'],
    ['XAUTOCLAIM', large, 'readers', 'eve', '0', '0', 'COUNT', '3'],
    ['XREADGROUP', 'GROUP', 'readers', 'eve', 'COUNT', '5', 'STREAMS', large, '>'],
    ['XGROUP', 'DELCONSUMER', large, 'readers', 'bob'],
    ['XGROUP', 'SETID', key('stream:small'), 'unread', '1-1'],
    ['COPY', large, key('stream:copy')],
    ['RENAME', key('zset:places'), key('zset:moved')],
    ['MOVE', key('string:long'), '3'],
    ...(knows('vadd')
      ? [
          ['VREM', key('vectors:small'), 'e3'],
          ['VSETATTR', key('vectors:small'), 'e4', ''],
        ]
      : []),
    ...(knows('arset')
      ? [
          ['ARDEL', key('array:small'), '1'],
          ['ARINSERT', key('array:large'), 'last'],
        ]
      : []),
    ['FUNCTION', 'DELETE', prefix],
  ];
}

/**
 * Commands that Starling has but some Redis and Valkey versions lack. They are propagated as older
 * commands.
 */
export function newer(prefix: string): Words[] {
  const key = (name: string): string => `${prefix}:${name}`;
  return [
    ['MSETEX', '2', key('newer:a'), 'one', key('newer:b'), 'two', 'PXAT', String(farMs)],
    ['SET', key('newer:a'), 'three', 'IFEQ', 'one'],
    ['DELEX', key('newer:b'), 'IFEQ', 'two'],
    ['INCREX', key('newer:counter'), 'BYINT', '5', 'UBOUND', '7'],
    ['BITOP', 'DIFF', key('newer:bits'), key('string:short'), key('newer:a')],
    ['XACKDEL', key('stream:copy'), 'readers', 'IDS', '1', '310-0'],
  ];
}
