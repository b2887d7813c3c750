/**
 * The embedded API's client returns bytes as a `Buffer`, which in a page is a stand-in of ours.
 * Test runners compare constructors, so replies get the one that the manual promises.
 */
import type { CallArguments, Command } from './index.ts';

interface BinaryCalls<Result = unknown> {
  callBuffer(command: string, ...args: CallArguments): Promise<Result>;
  transactionBuffer(commands: readonly Command[]): Promise<Result>;
}

export function withPlainBytes<Calls extends BinaryCalls>(
  calls: Calls,
): Omit<Calls, keyof BinaryCalls> & BinaryCalls<never> {
  const { callBuffer, transactionBuffer } = calls;
  return {
    ...calls,
    callBuffer: (command, ...args) => callBuffer(command, ...args).then(plain),
    transactionBuffer: (commands) => transactionBuffer(commands).then(plain, rethrow),
  };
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
