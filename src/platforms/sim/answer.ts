/** Converts replies to plain values, which are easy to compare and to print. */
import { latin1 } from '../../common/base/bytes.ts';
import type { Reply } from '../../common/resp/reply.ts';

/** A reply as a plain value. Errors keep their leading `-`. */
export type Answer = string | number | null | readonly Answer[];

/** Returns the text of a string or an error, and an empty string for any other reply. */
export function textOf(reply: Reply | undefined): string {
  if (reply?.is === 'bulk') return latin1(reply.bytes, 0, reply.bytes.length);
  return reply?.is === 'simple' || reply?.is === 'error' ? reply.text : '';
}

export function answerOf(reply: Reply): Answer {
  switch (reply.is) {
    case 'simple':
      return reply.text;
    case 'error':
      return `-${reply.text}`;
    case 'integer':
      return Number(reply.value);
    case 'bulk':
      return latin1(reply.bytes, 0, reply.bytes.length);
    case 'array':
    case 'push':
      return reply.items.map(answerOf);
    default:
      return null;
  }
}
