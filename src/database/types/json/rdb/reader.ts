/**
 * Reads JSON documents in all versions of RedisJSON's encoding (docs/formats/rdb.md). Every
 * document is first converted to JSON text, which the JSON parser then validates.
 */
import { bigintOf } from '../../../../common/base/number.ts';
import { encodings } from '../../../../storage/values/value.ts';
import { fail, ReplyError } from '../../../engine/reply-error.ts';
import type { ModuleInput } from '../../../persistence/rdb/module-codec.ts';
import { RdbString } from '../../../persistence/rdb/rdb-input.ts';
import { more, type ValueBuilder, whole } from '../../../persistence/rdb/value-builder.ts';
import type { TypeReader } from '../../../persistence/type-codecs.ts';
import { floatText } from '../floats.ts';
import { loadedDepthMax } from '../limits.ts';
import { jsonTag } from '../tag.ts';
import { chars, encodeString, type JsonText } from '../text.ts';
import { TextBuffer } from '../text-buffer.ts';
import { decodeCbor } from './cbor-reader.ts';

/** The node types of version 0. */
const nodeTypes = {
  null: 1,
  string: 2,
  number: 4,
  integer: 8,
  boolean: 16,
  object: 32,
  array: 64,
  member: 128,
} as const;

export class JsonReader implements TypeReader {
  readonly #builder: ValueBuilder;
  readonly #input: ModuleInput;
  readonly #string = new RdbString();
  readonly #ignored = new RdbString();
  #version = 0;
  /** Used only for version 0: the JSON text written so far, and the unclosed arrays and objects. */
  readonly #text = new TextBuffer();
  readonly #open: { closer: number; left: number }[] = [];

  constructor(builder: ValueBuilder, input: ModuleInput) {
    this.#builder = builder;
    this.#input = input;
  }

  begin(version: number): void {
    this.#version = version;
    this.#text.reset();
    this.#open.length = 0;
  }

  step(): number {
    try {
      return this.#version === 0 ? this.#node() : this.#document();
    } catch (error) {
      if (!(error instanceof ReplyError)) throw error;
      return this.#input.input.fail(`Invalid JSON document: ${error.text.replace(/^ERR /, '')}`);
    }
  }

  #document(): number {
    if (this.#version === 1) fail('unknown encoding version 1');
    const input = this.#input;
    let outcome = input.string(this.#string);
    if (outcome >= 0 && this.#version === 2) {
      // Skip a flag and, if it is set, the name and path of an obsolete kind of search index.
      outcome = input.unsigned();
      const strings = outcome > 0 ? 2 : 0;
      for (let i = 0; i < strings && outcome >= 0; i++) outcome = input.string(this.#ignored);
    }
    if (outcome < 0) return outcome;
    const { bytes, end, start } = this.#string;
    const text = { bytes, start, end, marks: 0 };
    return this.#create(this.#version === 4 ? decodeCbor(bytes.subarray(start, end)) : text);
  }

  #create(text: JsonText): number {
    const store = this.#builder.host.values.store(jsonTag);
    const root = store.builder.block(store.parser.parseLoaded(text));
    this.#builder.createCollection(jsonTag, encodings.registered, root);
    return whole;
  }

  /** Reads one node of version 0. Nodes come in depth-first order. */
  #node(): number {
    const input = this.#input;
    const type = input.unsigned();
    let outcome = type;
    if (type === nodeTypes.number) outcome = input.double();
    else if (type === nodeTypes.integer || type === nodeTypes.object || type === nodeTypes.array) {
      outcome = input.unsigned();
    } else if (
      type === nodeTypes.string ||
      type === nodeTypes.boolean ||
      type === nodeTypes.member
    ) {
      outcome = input.string(this.#string);
    }
    if (outcome < 0) return outcome;
    const text = this.#text;
    const open = this.#open;
    if (!this.#write(type, outcome)) return more;
    while (open.length > 0 && --open.at(-1)!.left === 0) text.byte(open.pop()!.closer);
    if (open.length === 0) return this.#create(text.take());
    text.byte(chars.comma);
    return more;
  }

  /**
   * Appends the node that was just read to the JSON text. Returns true if the node is a complete
   * value, and false if it is a member name or the start of a non-empty array or object.
   */
  #write(type: number, count: number): boolean {
    const text = this.#text;
    const { input, value } = this.#input;
    const { bytes, end, start } = this.#string;
    switch (type) {
      case nodeTypes.null:
        text.ascii('null');
        return true;
      case nodeTypes.boolean:
        text.ascii(String(end > start && bytes[start] === 0x31));
        return true;
      case nodeTypes.integer:
        text.ascii(String(bigintOf(input.low, input.high)));
        return true;
      case nodeTypes.number:
        text.ascii(floatText(value));
        return true;
      case nodeTypes.string:
      case nodeTypes.member:
        encodeString(bytes.subarray(start, end), text);
        if (type === nodeTypes.member) text.byte(chars.colon);
        return type === nodeTypes.string;
      case nodeTypes.array:
      case nodeTypes.object: {
        const closer = type === nodeTypes.array ? chars.closeArray : chars.closeObject;
        text.byte(type === nodeTypes.array ? chars.openArray : chars.openObject);
        if (count === 0) text.byte(closer);
        else if (this.#open.push({ closer, left: count }) > loadedDepthMax)
          fail('recursion limit exceeded');
        return count === 0;
      }
      default:
        return fail(`unknown node type ${type}`);
    }
  }
}
