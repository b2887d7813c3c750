/**
 * Replies in the server's JSON encoding (docs/reference/console-api.md), and functions that read
 * them.
 *
 * (1) User data stays a byte string, with one character per byte, until `text.ts` displays it.
 * (2) These functions never throw. They treat an unexpected reply as empty, because it may come
 *     from a server of another version.
 */
import { unicodeText } from '../base/byte-text.ts';
import { quotedText } from './text.ts';

export type Reply =
  | string
  | number
  | boolean
  | null
  | readonly Reply[]
  | { readonly status: string }
  | { readonly error: string }
  | { readonly integer: string }
  | { readonly double: string }
  | { readonly map: readonly (readonly [Reply, Reply])[] }
  | { readonly set: readonly Reply[] }
  | { readonly part: Reply; readonly of: number };

/** The text of an error reply. */
export function errorOf(reply: Reply | undefined): string | undefined {
  return isObject(reply) && 'error' in reply ? unicodeText(reply.error) : undefined;
}

/** For a MOVED or ASK error, the node to retry on and the commands to send there first. */
export function redirectionOf(reply: Reply): { node: string; before: string[][] } | undefined {
  const found = /^(MOVED|ASK) \d+ (\S+)$/.exec(errorOf(reply) ?? '');
  if (found === null) return undefined;
  return { node: found[2], before: found[1] === 'ASK' ? [['ASKING']] : [] };
}

/** Returns a string, status or number reply as a byte string. */
export function bytesOf(reply: Reply | undefined): string {
  if (typeof reply === 'string') return reply;
  if (typeof reply === 'number') return String(reply);
  if (!isObject(reply)) return '';
  if ('status' in reply) return reply.status;
  if ('integer' in reply) return reply.integer;
  if ('double' in reply) return reply.double;
  return 'part' in reply ? bytesOf(reply.part) : '';
}

/** Returns true if the server truncated the reply at its size limit. */
export function isTruncated(reply: Reply): boolean {
  return isObject(reply) && 'part' in reply;
}

/** The length of a string, or the size of a reply, before the server truncated it. */
export function lengthOf(reply: Reply): number {
  return isObject(reply) && 'part' in reply ? reply.of : bytesOf(reply).length;
}

export function numberOf(reply: Reply | undefined): number {
  return Number(bytesOf(reply) || Number.NaN);
}

export function listOf(reply: Reply | undefined): readonly Reply[] {
  if (Array.isArray(reply)) return reply;
  if (!isObject(reply)) return [];
  if ('set' in reply) return reply.set;
  if ('map' in reply) return reply.map.flat();
  return 'part' in reply ? listOf(reply.part) : [];
}

/** Returns the pairs of a map, or of a list of alternating names and values. */
export function pairsOf(reply: Reply | undefined): readonly (readonly [Reply, Reply])[] {
  if (isObject(reply) && 'map' in reply) return reply.map;
  if (isObject(reply) && 'part' in reply) return pairsOf(reply.part);
  const items = listOf(reply);
  // Some RESP3 replies are already lists of pairs.
  if (items.length > 0 && items.every((item) => Array.isArray(item) && item.length === 2)) {
    return items as readonly (readonly [Reply, Reply])[];
  }
  const pairs: (readonly [Reply, Reply])[] = [];
  for (let at = 0; at + 1 < items.length; at += 2) pairs.push([items[at], items[at + 1]]);
  return pairs;
}

export function fieldsOf(reply: Reply | undefined): ReadonlyMap<string, Reply> {
  return new Map(pairsOf(reply).map(([name, value]) => [bytesOf(name), value]));
}

const linesMax = 2000;

/** Formats a reply in the style of redis-cli, with at most `linesMax` lines. */
export function replyLines(reply: Reply): string[] {
  const lines: string[] = [];
  addLines(reply, '', '', lines);
  return lines.length > linesMax ? [...lines.slice(0, linesMax), '…'] : lines;
}

/** `first` is the prefix of the first line, and `rest` is the prefix of every later line. */
function addLines(reply: Reply, first: string, rest: string, out: string[]): void {
  if (out.length > linesMax) return;
  if (Array.isArray(reply) || (isObject(reply) && 'set' in reply)) {
    const items = listOf(reply);
    if (items.length === 0) out.push(`${first}(empty)`);
    const width = String(items.length).length;
    items.forEach((item, i) => {
      const mark = `${String(i + 1).padStart(width)}) `;
      addLines(item, (i === 0 ? first : rest) + mark, rest + ' '.repeat(mark.length), out);
    });
  } else if (isObject(reply) && 'map' in reply) {
    if (reply.map.length === 0) out.push(`${first}(empty)`);
    reply.map.forEach(([name, value], i) => {
      const mark = `${i === 0 ? first : rest}${scalar(name)} ⇒ `;
      if (isScalar(value)) out.push(mark + scalar(value));
      else {
        out.push(mark);
        addLines(value, `${rest}   `, `${rest}   `, out);
      }
    });
  } else if (isObject(reply) && 'part' in reply) {
    addLines(reply.part, first, rest, out);
    out.push(`${rest}… truncated; the full reply is ${reply.of} bytes`);
  } else out.push(first + scalar(reply));
}

function isScalar(reply: Reply): boolean {
  if (Array.isArray(reply)) return false;
  return !(isObject(reply) && ('map' in reply || 'set' in reply || 'part' in reply));
}

function scalar(reply: Reply): string {
  if (reply === null) return '(nil)';
  if (typeof reply === 'string') return quotedText(reply);
  if (typeof reply === 'boolean') return `(${reply})`;
  if (typeof reply === 'number') return `(integer) ${reply}`;
  const error = errorOf(reply);
  if (error !== undefined) return `(error) ${error}`;
  if (isObject(reply) && 'integer' in reply) return `(integer) ${reply.integer}`;
  if (isObject(reply) && 'double' in reply) return `(double) ${reply.double}`;
  return Array.isArray(reply) ? `(${reply.length} items)` : bytesOf(reply);
}

type Marked = Exclude<Reply, string | number | boolean | null | readonly Reply[]>;

function isObject(reply: Reply | undefined): reply is Marked {
  return typeof reply === 'object' && reply !== null && !Array.isArray(reply);
}
