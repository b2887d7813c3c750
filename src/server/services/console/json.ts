/**
 * JSON encoding and decoding for the console. User data is carried in Latin-1 strings, with one
 * character for each byte. Every character therefore takes at most two bytes in UTF-8.
 */
import { unicodeText } from '../../../common/base/byte-text.ts';
import { latin1 } from '../../../common/base/bytes.ts';
import type { Reply } from '../../../common/resp/reply.ts';

export type Json =
  | string
  | number
  | boolean
  | null
  | readonly Json[]
  | { readonly [name: string]: Json | undefined };

/** Returns a property of an object, such as a reply's `map`. */
export function fieldOf(value: Json, name: string): Json | undefined {
  const isObject = typeof value === 'object' && value !== null && !Array.isArray(value);
  return isObject ? (value as { readonly [name: string]: Json })[name] : undefined;
}

/**
 * Returns the items of an array reply. If the reply was truncated, returns the items that were
 * kept.
 */
export function itemsOf(reply: Json): readonly Json[] {
  const items = Array.isArray(reply) ? reply : fieldOf(reply, 'part');
  return Array.isArray(items) ? items : [];
}

/** Returns the fields of a map reply. */
export function fieldsOf(reply: Json): ReadonlyMap<string, Json> {
  const pairs = itemsOf(fieldOf(reply, 'map') ?? []);
  return new Map(pairs.map((pair) => [String(itemsOf(pair)[0]), itemsOf(pair)[1]]));
}

export function jsonBytes(value: Json): Uint8Array {
  const text = JSON.stringify(value);
  const bytes = new Uint8Array(2 * text.length);
  let end = 0;
  for (let i = 0; i < text.length; i++) {
    const code = text.charCodeAt(i) & 0xff;
    if (code < 0x80) bytes[end++] = code;
    else {
      bytes[end++] = 0xc0 | (code >> 6);
      bytes[end++] = 0x80 | (code & 0x3f);
    }
  }
  return bytes.subarray(0, end);
}

/** Parses a UTF-8 request body given as a Latin-1 string. Returns undefined for invalid JSON. */
export function parsedJson(content: string): unknown {
  try {
    return JSON.parse(latinText(content) ?? unicodeText(content));
  } catch {
    return undefined;
  }
}

/**
 * A fast UTF-8 decoder, so that a 2 MiB request body does not stall the server. Returns undefined
 * unless all characters are at most U+00FF.
 */
function latinText(content: string): string | undefined {
  const bytes = new Uint8Array(content.length);
  let end = 0;
  for (let i = 0; i < content.length; i++) {
    const code = content.charCodeAt(i);
    if (code < 0x80) bytes[end++] = code;
    else {
      const next = content.charCodeAt(++i);
      if ((code !== 0xc2 && code !== 0xc3) || (next & 0xc0) !== 0x80) return undefined;
      bytes[end++] = ((code & 3) << 6) | (next & 0x3f);
    }
  }
  return latin1(bytes, 0, end);
}

/** Converts a RESP reply to the JSON that the page receives. */
export function replyJson(reply: Reply): Json {
  switch (reply.is) {
    case 'simple':
      return { status: reply.text };
    case 'error':
      return { error: reply.text };
    case 'integer':
      return typeof reply.value === 'number' ? reply.value : { integer: String(reply.value) };
    case 'bulk':
    case 'verbatim':
      return latin1(reply.bytes, 0, reply.bytes.length);
    case 'null':
      return null;
    case 'array':
    case 'push':
      return reply.items.map(replyJson);
    case 'set':
      return { set: reply.items.map(replyJson) };
    case 'map':
      return { map: reply.entries.map(([key, value]) => [replyJson(key), replyJson(value)]) };
    case 'double':
      return { double: reply.text };
    case 'boolean':
      return reply.value;
    case 'bignumber':
      return { integer: reply.text };
    case 'attribute':
      return replyJson(reply.reply);
  }
}
