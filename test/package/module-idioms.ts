/**
 * Code that was written for earlier releases. It must compile against the published types.
 * `module-types.ts` has the exact types of 0.7.0.
 */
export const idiomsProgram = `
import { defineModule } from 'starling/module';
import type { Argument, Call, Redis, Reply } from 'starling/module';

declare const redis: Redis;

// 0.6.0: wrappers that implement Redis, with the type argument that the changelog gives.
export const logged: Redis = {
  call(command, ...args) {
    console.log(command.toUpperCase(), args.length);
    return redis.call<never>(command, ...args);
  },
  callBuffer: (command, ...args) => redis.callBuffer<never>(command, ...args),
};
export const prefixed = (prefix: string): Redis => ({
  ...redis,
  call: (command, key, ...args) => redis.call<never>(command, prefix + String(key), ...args),
});
export const generic: Redis = {
  call: <Value = Reply,>(command: string, ...args: Argument[]) =>
    redis.call<Value>(command, ...args),
  callBuffer<Value = Reply<Uint8Array>>(command: string, ...args: Argument[]): Value {
    return redis.callBuffer<Value>(command, ...args);
  },
};
export class Counting implements Redis {
  count = 0;
  call<Value = Reply>(command: string, ...args: Argument[]): Value {
    this.count++;
    return redis.call<Value>(command, ...args);
  }
  callBuffer<Value = Reply<Uint8Array>>(command: string, ...args: Argument[]): Value {
    return redis.callBuffer<Value>(command, ...args);
  }
}
export const fake: Redis = { call: () => null as never, callBuffer: (name) => name as never };
export const bound: Redis = { call: redis.call.bind(redis), callBuffer: redis.callBuffer };
export const forwarded = (...words: Parameters<Redis['call']>) => redis.call(...words);

// 0.6.0: guards. Those on an exact reply need the type that the changelog gives.
export default defineModule({ name: 'a', commands: { a: { access: 'write', keys: 1,
  run(redis, [key]) {
    const count = redis.call('INCR', key);
    if (typeof count === 'bigint') return Number(count);
    const large = redis.call<number | bigint>('INCR', key);
    if (typeof large === 'bigint') return large.toString();
    for (const reply of [redis.call('PING'), redis.call<Reply>('GET', key)]) {
      if (reply instanceof Error) return reply.message;
    }
    const list = redis.call('LRANGE', key, 0, -1);
    return list instanceof Error ? list.message : list;
  } } } });

// 0.7.0: code that a wider reply would break.
export const next: number = redis.call('INCR', 'k') + 1;
export const length = redis.call('GET', 'k')?.length;
export const stated: string | null = redis.call<'GET', [string]>('GET', 'k');
export const call: Call<string> = redis.call;
declare const either: 'GET' | 'INCR';
export const reply: string | number | null = redis.call(either, 'k');
`;
