/**
 * The embedded API's client returns bytes as a `Buffer`, which in a page is a stand-in of ours.
 * Test runners compare constructors, so replies get the one that the manual promises.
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
  return new Uint8Array(reply.buffer, reply.byteOffset, reply.length) as never;
}

function rethrow(error: Error & { replies?: unknown }): never {
  if (error.replies !== undefined) error.replies = plain(error.replies);
  throw error;
}
