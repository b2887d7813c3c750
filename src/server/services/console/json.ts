/**
 * JSON encoding and decoding for the console. User data is carried in Latin-1 strings, with one
 * character for each byte. Every character therefore takes at most two bytes in UTF-8.
 */
import { unicodeText } from '../../../common/base/byte-text.ts';
import { latin1 } from '../../../common/base/bytes.ts';
import { utf8Bytes } from '../../../common/base/native-text.ts';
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
  return utf8Bytes(JSON.stringify(value));
}

/** Parses a UTF-8 request body given as a Latin-1 string. Returns undefined for invalid JSON. */
export function parsedJson(content: string): unknown {
  try {
    return JSON.parse(unicodeText(content));
  } catch {
    return undefined;
  }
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
    case 'bulk': {
      const text = latin1(reply.bytes, 0, reply.bytes.length);
      return reply.fullLength === undefined ? text : { part: text, of: reply.fullLength };
    }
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
