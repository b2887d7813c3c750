/** Reads JSON documents for an index, and caches the compiled paths. */
import { latin1, stringBytesMax } from '../../../../common/base/bytes.ts';
import type { Keyspace } from '../../../../storage/keyspace/keyspace.ts';
import { typeOf } from '../../../../storage/values/value.ts';
import { fail, ReplyError } from '../../../engine/reply-error.ts';
import { isStaticPath, type JsonPath } from '../../json/path.ts';
import { compileJsonPath, type JsonValue, jsonTextOf, selectJson } from '../../json/reading.ts';
import { jsonTag } from '../../json/tag.ts';
import { refuse } from '../errors.ts';
import { elementsMax } from '../settings.ts';
import { type JsonMatch, jsonObject } from './field-index.ts';

/** The cache needs a limit because queries can name any path. It is emptied when it is full. */
const cachedPathsMax = 2048;
const cachedPathBytesMax = 256;
/** The most deeply nested value that a field accepts is an array of vectors, which has 2 levels. */
const depthMax = 2;

/** A path is compiled for each document, when the heap may have little room. */
const pathBytesMax = 16 * 1024;

export function checkPathLength(length: number): void {
  if (length > pathBytesMax) refuse('LIMIT_OVER', 'A JSON path is limited to 16 KiB');
}

export function pathKind(text: string): 'invalid' | 'single' | 'multiple' {
  const path = compiled(text);
  if (path === undefined) return 'invalid';
  return isStaticPath(path) ? 'single' : 'multiple';
}

export class JsonSource {
  elementsMax = elementsMax;
  readonly #keyspace: Keyspace;
  readonly #paths = new Map<string, JsonPath | undefined>();
  #elements = 0;

  constructor(keyspace: Keyspace) {
    this.#keyspace = keyspace;
  }

  holds(ref: number): boolean {
    return typeOf(this.#keyspace.arena, ref) === jsonTag;
  }

  matches(ref: number, path: string): JsonMatch[] {
    this.#elements = 0;
    return this.#select(ref, path).map((value) => this.#matchOf(value, 0));
  }

  texts(ref: number, path: string): string[] {
    return this.#select(ref, path).map((value) => textOf(jsonTextOf(value)));
  }

  #select(ref: number, text: string): JsonValue[] {
    let path = this.#paths.get(text);
    if (path === undefined) {
      path = compiled(text);
      if (this.#paths.size >= cachedPathsMax) this.#paths.clear();
      if (text.length <= cachedPathBytesMax) this.#paths.set(text, path);
    }
    return path === undefined ? [] : selectJson(this.#keyspace.values, ref, path, this.#check);
  }

  readonly #check = (count: number): void => {
    if (count > this.elementsMax) fail(`The field has more than ${this.elementsMax} elements`);
  };

  #matchOf(value: JsonValue, depth: number): JsonMatch {
    switch (value.kind) {
      case 'null':
        return null;
      case 'boolean':
        return value.boolean();
      case 'string':
        return textOf(value.string());
      case 'object':
        return jsonObject;
      case 'array':
        if (depth === depthMax) return jsonObject;
        this.#elements += value.count();
        this.#check(this.#elements);
        return value.children().map((child) => this.#matchOf(child, depth + 1));
      default:
        return value.number();
    }
  }
}

/** Unlike the JSON commands, Redis's indexes read `$name` as `$.name`. */
function compiled(text: string): JsonPath | undefined {
  try {
    return compileJsonPath(text.replace(/^\$(?=[^.[])/, '$$.'));
  } catch (error) {
    if (error instanceof ReplyError) return undefined;
    throw error;
  }
}

function textOf(bytes: Uint8Array): string {
  if (bytes.length > stringBytesMax) fail('ERR a value of the document is too long');
  return latin1(bytes, 0, bytes.length);
}
