/** Writes JSON values as replies, either as JSON text or as native RESP types. */

import type { ReplyWriter } from '../../../../common/resp/reply-writer.ts';
import { fail } from '../../../engine/reply-error.ts';
import { exactInteger } from '../comparison.ts';
import type { JsonNode } from '../node.ts';
import { writeNode } from '../serializer.ts';
import { TextBuffer } from '../text-buffer.ts';

/** The values of the FORMAT option. `text` is called STRING in JSON.GET and STRINGS in ARRPOP. */
export type ReplyFormat = 'EXPAND' | 'EXPAND1' | 'text';

export const formatErrors = {
  protocol: 'ERR FORMAT argument is not supported on RESP2',
  unknown: 'ERR wrong reply format',
} as const;

export function replyFormat(word: string, textWord: string): ReplyFormat {
  if (word === textWord) return 'text';
  return word === 'EXPAND' || word === 'EXPAND1' ? word : fail(formatErrors.unknown);
}

export function replyBytes(reply: ReplyWriter, bytes: Uint8Array): void {
  reply.bulk(bytes, 0, bytes.length);
}

export function replyFormatted(reply: ReplyWriter, node: JsonNode, format: ReplyFormat): void {
  const { kind } = node;
  const isText = kind === 'string' || kind === 'array' || kind === 'object';
  if (format === 'text' || (format === 'EXPAND1' && isText)) {
    const out = new TextBuffer();
    writeNode(node, out);
    reply.bulk(out.bytes, 0, out.length);
  } else if (kind === 'boolean') {
    reply.boolean(node.boolean());
  } else if (kind === 'array' || kind === 'object') {
    if (kind === 'array') reply.array(node.count());
    else reply.map(node.count());
    replyChildren(reply, node, (child) => replyFormatted(reply, child, format));
  } else {
    replyScalar(reply, node);
  }
}

/**
 * Replies in the format of JSON.RESP, in which an array or object becomes a RESP array whose first
 * element is `[` or `{`.
 */
export function replyResp(reply: ReplyWriter, node: JsonNode): void {
  const { kind } = node;
  if (kind === 'boolean') {
    reply.simple(String(node.boolean()));
  } else if (kind === 'array' || kind === 'object') {
    reply.array(1 + (kind === 'array' ? 1 : 2) * node.count());
    reply.simple(kind === 'array' ? '[' : '{');
    replyChildren(reply, node, (child) => replyResp(reply, child));
  } else {
    replyScalar(reply, node);
  }
}

function replyChildren(reply: ReplyWriter, node: JsonNode, write: (child: JsonNode) => void): void {
  for (let child = node.first(); child !== undefined; child = child.next()) {
    if (child.isMember) replyBytes(reply, child.name());
    write(child);
  }
}

/** Replies with a string, a number or null. */
function replyScalar(reply: ReplyWriter, node: JsonNode): void {
  const { kind } = node;
  if (kind === 'null') reply.nullBulk();
  else if (kind === 'string') replyBytes(reply, node.string());
  else if (kind === 'number') reply.double(node.number());
  else if (Number.isSafeInteger(node.number())) reply.integer(node.number());
  else if (exactInteger(node) < 2n ** 63n) reply.bigint(exactInteger(node));
  else reply.double(node.number());
}
