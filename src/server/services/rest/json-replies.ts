/** Translates RESP2 replies into `{"result": …}` and `{"error": "…"}`. */
import { byteText, unicodeText } from '../../../common/base/byte-text.ts';
import { latin1 } from '../../../common/base/bytes.ts';
import { readBase64 } from '../../../common/base/native-text.ts';
import { ByteBuffer } from './byte-buffer.ts';
import { elementAt, errorOf } from './replies.ts';

export function errorJson(message: string): Uint8Array {
  const out = new ByteBuffer();
  addError(out, message);
  return out.content;
}

export function replyJson(reply: Uint8Array, isBase64: boolean): Uint8Array {
  const out = new ByteBuffer();
  addReply(out, reply, isBase64);
  return out.content;
}

export function repliesJson(replies: readonly Uint8Array[], isBase64: boolean): Uint8Array {
  const out = new ByteBuffer();
  out.addText('[');
  for (const [i, reply] of replies.entries()) {
    if (i > 0) out.addText(',');
    addReply(out, reply, isBase64);
  }
  out.addText(']');
  return out.content;
}

function addError(out: ByteBuffer, message: string): void {
  out.addText('{"error":');
  addString(out, message);
  out.addText('}');
}

function addReply(out: ByteBuffer, reply: Uint8Array, isBase64: boolean): void {
  const error = errorOf(reply);
  if (error !== undefined) {
    addError(out, error);
    return;
  }
  // A top-level OK is never base64-encoded. An OK inside an array is encoded like any other string,
  // because Upstash's client decodes every string in an array.
  const isOk = reply.length === 5 && latin1(reply, 0, 3) === '+OK';
  out.addText('{"result":');
  addValue(out, reply, isBase64 && !isOk);
  out.addText('}');
}

/**
 * Appends a reply as JSON. It avoids recursion, because a script can return a reply that is nested
 * to any depth.
 */
function addValue(out: ByteBuffer, reply: Uint8Array, isBase64: boolean): void {
  /** The number of items still to be written in each open array. */
  const open: number[] = [];
  for (let at = 0; at < reply.length;) {
    const { count, end, next, start, type } = elementAt(reply, at);
    at = next;
    if (count > 0) {
      out.addText('[');
      open.push(count);
      continue;
    }
    if (type === '*') out.addText('[]');
    else if (type === '_') out.addText('null');
    else if (type === ':') out.addText(latin1(reply, start, end));
    else if (isBase64) out.addText(`"${readBase64(reply, start, end)}"`);
    else addString(out, latin1(reply, start, end));
    while (open.length > 0 && --open[open.length - 1] === 0) {
      open.pop();
      out.addText(']');
    }
    if (open.length > 0) out.addText(',');
  }
}

/** Appends `text` as a JSON string. Bytes that are not valid UTF-8 become U+FFFD. */
function addString(out: ByteBuffer, text: string): void {
  out.addText(byteText(JSON.stringify(unicodeText(text))));
}
