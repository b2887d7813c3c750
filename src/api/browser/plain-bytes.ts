/**
 * The embedded API's client returns bytes as a `Buffer`, which in a page is a stand-in of ours.
 * Test runners compare constructors, so replies get the one that the manual promises.
 *
 * (1) Programs rely on the stand-in's `toString`, which decodes text, also for a part of a reply.
 *     Replies therefore have a prototype of their own, whose `constructor` is `Uint8Array`. Own
 *     properties would make a reply with many elements several times slower.
 */
import type { BrowserConnection } from './index.ts';

type BinaryCalls = Pick<BrowserConnection, 'callBuffer' | 'transactionBuffer'>;

export function withPlainBytes<Calls extends BinaryCalls>(calls: Calls): Calls {
  const { callBuffer, transactionBuffer } = calls;
  const plainCalls: BinaryCalls = {
    callBuffer: (...words) => callBuffer(...words).then(plain),
    transactionBuffer: (commands) => transactionBuffer(commands).then(plain, rethrow),
  };
  return { ...calls, ...plainCalls };
}

function plain(reply: unknown): never {
  if (Array.isArray(reply)) return reply.map(plain) as never;
  if (!(reply instanceof Uint8Array)) return reply as never;
  return withMethods(reply) as never;
}

function withMethods({ buffer, byteOffset, length }: Uint8Array): Uint8Array {
  return new PlainBytes(buffer, byteOffset, length);
}

type Method = (this: Uint8Array, ...args: unknown[]) => unknown;

function ofBuffer(name: string): Method {
  return function (...args) {
    const buffer = Buffer.from(this.buffer, this.byteOffset, this.length);
    return Reflect.apply(Reflect.get(buffer, name), buffer, args);
  };
}

/** For the methods whose result has the class of their receiver. */
function deriving(name: string): Method {
  return function (...args) {
    return withMethods(Reflect.apply(Reflect.get(Uint8Array.prototype, name), this, args));
  };
}

function described(names: string, methodOf: (name: string) => Method): PropertyDescriptorMap {
  const flags = { configurable: true, writable: true };
  return Object.fromEntries(names.split(' ').map((it) => [it, { value: methodOf(it), ...flags }]));
}

/** See (1). */
class PlainBytes extends Uint8Array<ArrayBufferLike> {}
Object.defineProperties(PlainBytes.prototype, {
  constructor: { value: Uint8Array },
  ...described('toString latin1Slice latin1Write', ofBuffer),
  ...described('slice subarray map filter', deriving),
});

function rethrow(error: Error & { replies?: unknown }): never {
  if (error.replies !== undefined) error.replies = plain(error.replies);
  throw error;
}
