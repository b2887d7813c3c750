/** A program that compiles only if the types of handlers and of the typed client are right. */
export const typesProgram = `
import { open } from 'starling/embedded';
import { commandsOf, defineModule, ReplyError } from 'starling/module';
import type { Module, Redis, Reply, Result } from 'starling/module';

type Same<A, B> =
  (<T>() => T extends A ? 1 : 2) extends <T>() => T extends B ? 1 : 2 ? true : false;
declare function is<Expected>(): <Actual>(
  value: Actual,
  ...differs: Same<Actual, Expected> extends true ? [] : [never]
) => void;

// Handlers.
export const types = defineModule({ name: 'types', commands: {
  'types.all': { access: 'read', keys: 2, args: ['integer', 'bytes', 'string'], run(_, keys, args) {
    is<[string, string]>()(keys);
    is<[number, Buffer, string]>()(args);
    return [args[1].toString('hex'), args[1], [args[0] > 1, 1n << 60n]];
  } },
  none: { access: 'read', run(_, keys, args) {
    is<[]>()(keys);
    is<[]>()(args);
  } },
  rest: { access: 'write', keys: ['bytes'], args: ['string'], rest: 'number', run(_, keys, args) {
    is<[Buffer]>()(keys);
    is<[string, ...number[]]>()(args);
    return args.length > 1 ? args.length : new ReplyError('ERR');
  } },
  many: { access: 'read', keys: 1, restKeys: 'string', optional: ['integer', 'bytes'],
    run(redis, keys, [count, bytes]) {
      is<[string, ...string[]]>()(keys);
      is<number | undefined>()(count);
      is<Buffer | undefined>()(bytes);
      return redis.call('MGET', ...keys);
    } },
  arrow: { access: 'read', keys: 1, run: ({ call }, [key]) => call('GET', key) },
  untyped: { access: 'read', run: (redis) => redis.call('PING') },
  constant: { access: 'read', run: () => 1 + 1 },
} });
// @ts-expect-error
defineModule({ name: 'a', commands: { a: { access: 'read', async run() { return 1; } } } });
// @ts-expect-error
defineModule({ name: 'a', commands: { a: { access: 'read', run: () => ({ a: 1 }) } } });
// @ts-expect-error
defineModule({ name: 'a', commands: { a: { access: 'read', args: ['int'], run: () => 1 } } });
// @ts-expect-error
defineModule({ name: 'a', commands: { a: { run: () => 1 } } });

// Nested replies.
declare const redis: Redis;
declare const words: string[];
is<string | null>()(redis.call('get', 'k'));
is<Buffer | null>()(redis.callBuffer('GET', 'k'));
is<'OK'>()(redis.call('SET', 'k', words[0], 'EX', words.length));
is<string | null>()(redis.call('SET', 'k', 'v', ...words));
is<[string | null, string | null]>()(redis.call('HMGET', 'k', 'a', words[0]));
is<(string | null)[]>()(redis.call('HMGET', 'k', ...words));
is<string | string[] | null>()(redis.call('LPOP', 'k', ...words));
is<number>()(redis.call('ZADD', 'k', 1, words[0], 2, words[1]));
is<number>()(redis.call('ZADD', 'k', ...words));
is<string | null>()(redis.call('ZADD', 'k', ...words, 'INCR', 1, 'm'));
is<string | null>()(redis.call('XADD', 'k', ...words, 'NOMKSTREAM', '*', 'f', 'v'));
declare const perhaps: 'INCR'[];
is<string | number | null>()(redis.call('ZADD', 'k', ...perhaps, 1, 'm'));
is<number>()(redis.call('EXISTS', 'a', 'b'));
is<number>()(redis.call('EXISTS', ...words));
is<string[]>()(redis.call('ZPOPMIN', 'k', 2));
is<Buffer | 'OK' | null>()(redis.callBuffer('SET', 'k', 'v', words[0]));
const unknownReply = redis.call(words[0]);
is<Reply>()(unknownReply);
// @ts-expect-error
export const count: number = redis.call('GET', 'k');
// @ts-expect-error
export const hash: Record<string, string> = redis.call('HGETALL', 'k');
// @ts-expect-error
redis.call('RPUSH', 'k', redis.call('LINDEX', 'k', 0));
// @ts-expect-error
export const document: { score: number } = redis.call('JSON.GET', 'k');
// @ts-expect-error
export const encoded: { score: number } = redis.callBuffer('JSON.GET', 'k');

// What compiled with 0.6.0 and was true.
is<string>()(redis.call<string>('GET', 'k'));
is<{ length: number }>()(redis.call<{ length: number }>('HVALS', 'k'));
export const sorted = new Set(redis.call<string[]>('SORT', 'k'));
export const echoed: Uint8Array = redis.callBuffer<Uint8Array>('ECHO', 'k');
export const wide: Reply<Uint8Array> = redis.callBuffer('GET', 'k');
redis.call('SET', 'k', redis.call<string>('ECHO', redis.call('INCR', 'k')));
is<'OK' | null>()(redis.call('SET', 'k', 'v', 'NX', 'PX', words[0]));
is<Buffer | null>()(redis.callBuffer('SET', 'k', 'v', 'NX', 'GET'));
is<'OK'>()(redis.call('MSET', ...words));
is<0 | 1>()(redis.call('EXISTS', 'k'));
is<0 | 1>()(redis.call('SADD', 'k', words[0]));
is<0 | 1>()(redis.call('PEXPIRE', 'k', 1));
export const popped: [string, string] | [] = redis.call('ZPOPMIN', 'k');
declare const method: 'call' | 'callBuffer';
export const either: Reply<Uint8Array> = redis[method]('GET', 'k');
is<number>()(redis[method]<number>(words[0], ...words));
types.commands.rest.run(redis, [new Uint8Array(1)], ['s', 1]);
types.commands['types.all'].run(redis, ['a', 'b'], [1, new Uint8Array(1), 's']);
export const reused = defineModule({ name: 'b', commands: { ...types.commands } });
export const annotated: Module<{ a: { access: 'read'; keys: 1 } }> = defineModule({
  name: 'a',
  commands: { a: { access: 'read', keys: 1, run: (_, [key]) => key } },
});
defineModule({ name: 'a', commands: { a: { access: 'read', args: ['bytes'],
  run: (_: Redis, __: [], [bytes]: [Uint8Array]): Result => bytes } } });

// The typed client.
const db = await open(':memory:', { inline: true, modules: [types, annotated] });
// @ts-expect-error
export const game: { score: number } = await db.call('JSON.GET', 'k');
// @ts-expect-error
export const games: { score: number }[] = await db.transaction([['JSON.GET', 'k']]);
is<string[]>()(await db.call<string[]>('BLPOP', 'k', 0, { signal: undefined }));
const client = commandsOf(types, db);
const bytes = new Uint8Array(1);
is<[string, Buffer, [boolean, bigint]]>()(await client.all(['a', 'b'], [1, bytes, 's']));
(await client.none()) satisfies void;
is<number>()(await client.rest([bytes], ['s', 1, 2]));
is<[string | null, ...(string | null)[]]>()(await client.many(['a', ...words]));
is<string | null>()(await client.arrow(['a'] as const));
is<number>()(await client.constant());
(await client.untyped()) satisfies Result | void;
(await commandsOf(annotated, db.connection()).a(['k'])) satisfies Result;
await client.many(['a'], [undefined]);
await client.many(['a'], [1, bytes]);
await client.many(['a'], [words.at(0)?.length]);
await client.many(['a'], [1, words[0] ? bytes : undefined]);
// @ts-expect-error
await client.many(['a'], [undefined, bytes]);
// @ts-expect-error
await client.all(['a'], [1, bytes, 's']);
// @ts-expect-error
await client.all(['a', 'b'], [1, 's', 's']);
// @ts-expect-error
await client.all(['a', 'b']);
// @ts-expect-error
await client.many([]);
// @ts-expect-error
await client.many(['a'], [1, bytes, 1]);
// @ts-expect-error
await client.none(['a']);
// @ts-expect-error
await client.absent();
// @ts-expect-error
commandsOf(types, open(':memory:'));
`;
