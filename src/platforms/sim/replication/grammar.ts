/**
 * Validates a replication stream (invariants I7 and I8 in docs/internals/simulation.md). Every
 * command must be complete, and MULTI and EXEC must be paired and not nested. The effect of a
 * command must not depend on randomness, a clock or a client.
 */
import { asciiUpper } from '../../../common/base/ascii.ts';
import { latin1 } from '../../../common/base/bytes.ts';
import { needMore, protocolError, RequestParser } from '../../../common/resp/request-parser.ts';
import type { Violation } from '../harness/observer.ts';

/**
 * Commands whose effect depends on more than the data set. A primary must propagate them in a
 * rewritten form.
 */
const openCommands = new Set([
  ...['SPOP', 'EXPIRE', 'PEXPIRE', 'SETEX', 'PSETEX', 'GETEX', 'BLPOP', 'BRPOP', 'BLMOVE'],
  ...['INCRBYFLOAT', 'HINCRBYFLOAT', 'EVAL', 'EVALSHA', 'HEXPIRE', 'HPEXPIRE', 'HGETEX'],
]);

export function violationIn(bytes: Uint8Array): Violation | undefined {
  const parser = new RequestParser({ maxBulkBytes: Number.POSITIVE_INFINITY });
  let isOpen = false;
  for (let at = 0; at < bytes.length; at = parser.position) {
    const count = parser.next(bytes, at, bytes.length);
    if (count === protocolError || count === needMore) {
      return { invariant: 'I7', text: `incomplete request at ${at}` };
    }
    const { bounds } = parser;
    const words = Array.from({ length: Math.min(count, 5) }, (_, i) =>
      asciiUpper(latin1(bytes, bounds[2 * i], Math.min(bounds[2 * i + 1], bounds[2 * i] + 40))),
    );
    const [name, key = ''] = words;
    const isWrong =
      name === 'MULTI' ? isOpen : !isOpen && (name === 'EXEC' || key.startsWith('PAIR:'));
    if (isWrong) return { invariant: 'I7', text: `${words.join(' ')} at ${at}` };
    if (name === 'MULTI') isOpen = true;
    else if (name === 'EXEC') isOpen = false;
    const hasRelativeTime = name === 'SET' && words.some((word) => word === 'EX' || word === 'PX');
    if (openCommands.has(name) || hasRelativeTime) {
      return { invariant: 'I8', text: `${words.join(' ')} at ${at}` };
    }
  }
  return isOpen ? { invariant: 'I7', text: 'the last transaction is not terminated' } : undefined;
}
