/**
 * The interface through which other types, such as search indexes, read JSON documents.
 *
 *   const path = compileJsonPath('$.tags[*]');
 *   for (const value of selectJson(keyspace.values, ref, path)) {
 *     if (value.kind === 'string') use(value.string());
 *   }
 *
 * A `JsonValue` points into the arena. The value and the bytes that its methods return are valid
 * only until the document changes or the current command or tick ends.
 */
import type { Values } from '../../../storage/values/values.ts';
import type { JsonKind, JsonNode } from './node.ts';
import { compilePath, type JsonPath } from './path.ts';
import { selectAll } from './selection.ts';
import { writeNode } from './serializer.ts';
import { jsonTag } from './tag.ts';
import { TextBuffer } from './text-buffer.ts';

export interface JsonValue {
  /** Numbers have two kinds: `integer` for integers, and `number` for floating-point numbers. */
  readonly kind: JsonKind;
  /** The UTF-8 content of a string, without quotes and escapes. */
  string(): Uint8Array;
  number(): number;
  boolean(): boolean;
  /** The number of elements of an array or members of an object. */
  count(): number;
  /** The elements of an array or the members of an object. */
  children(): JsonValue[];
  /** The UTF-8 name of a value that is a member of an object. */
  name(): Uint8Array;
}

/**
 * Compiles a JSONPath or a legacy path, given with one byte per character. Throws a `ReplyError` if
 * the path is invalid. Use `isStaticPath` (path.ts) to check that a path matches at most one value.
 */
export function compileJsonPath(text: string): JsonPath {
  return compilePath(text);
}

/**
 * Returns the values that `path` matches in a document. `ref` is the record of a key of type
 * `jsonTag`. Throws a `ReplyError` if the path exceeds a limit (limits.ts).
 */
export function selectJson(
  values: Values,
  ref: number,
  path: JsonPath,
  checkCount?: (count: number) => void,
): JsonValue[] {
  const matches = selectAll(values.store(jsonTag).root(ref), path);
  checkCount?.(matches.length);
  return matches.map((match) => match);
}

/** Returns the minified JSON text of a value, in new memory. */
export function jsonTextOf(value: JsonValue): Uint8Array {
  const out = new TextBuffer();
  writeNode(value as JsonNode, out);
  return out.contents();
}
