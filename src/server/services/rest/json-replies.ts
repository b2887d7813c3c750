/** Translates RESP2 replies into `{"result": …}` and `{"error": "…"}`. */
import { sequenceLength } from '../../../common/base/byte-text.ts';
import { latin1, latin1Bytes } from '../../../common/base/bytes.ts';
import { ByteBuffer } from './byte-buffer.ts';
import { elementAt, errorOf } from './replies.ts';

const base64Digits = latin1Bytes(
  'ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/',
);
const padding = '='.charCodeAt(0);
const replacementCharacter = '\xef\xbf\xbd';
/** The spelling of each ASCII character in a JSON string, indexed by character code. */
const escapes = Array.from({ length: 0x80 }, (_, code) =>
  JSON.stringify(String.fromCharCode(code)).slice(1, -1),
);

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
  for (let at = 0; at < reply.length; ) {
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
    else if (isBase64) addBase64(out, reply.subarray(start, end));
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
  out.addText('"');
  let plainAt = 0;
  for (let at = 0; at < text.length; ) {
    const length = sequenceLength(text, at);
    const written = length === 1 ? escapes[text.charCodeAt(at)] : '';
    const next = at + Math.abs(length);
    if (length < 0 || written.length > 1) {
      out.addText(text.slice(plainAt, at));
      out.addText(length < 0 ? replacementCharacter : written);
      plainAt = next;
    }
    at = next;
  }
  out.addText(text.slice(plainAt));
  out.addText('"');
}

function addBase64(out: ByteBuffer, bytes: Uint8Array): void {
  out.addText('"');
  const target = out.reserve(4 * Math.ceil(bytes.length / 3));
  for (let at = 0; at < bytes.length; at += 3) {
    const left = bytes.length - at;
    const bits =
      (bytes[at] << 16) | (left > 1 ? bytes[at + 1] << 8 : 0) | (left > 2 ? bytes[at + 2] : 0);
    target[out.length++] = base64Digits[bits >> 18];
    target[out.length++] = base64Digits[(bits >> 12) & 63];
    target[out.length++] = left > 1 ? base64Digits[(bits >> 6) & 63] : padding;
    target[out.length++] = left > 2 ? base64Digits[bits & 63] : padding;
  }
  out.addText('"');
}
