/**
 * Runs the RDB codecs of the probabilistic types, which are written as generators.
 *
 * A decoder yields functions that read from the input. `SketchReader` calls such a function
 * repeatedly until the bytes that the function needs have arrived, and then resumes the decoder
 * with the result. An encoder yields wherever the save can pause.
 *
 * A value's data consists of byte arrays, called parts, which are stored in pages of up to 64 KiB.
 *
 * (1) A page is allocated only when its bytes have arrived. Pages are never allocated merely
 *     because the input declares a length.
 */
import type { View } from '../../../storage/memory/view.ts';
import { encodings, rootOf, setRoot, type TypeTag } from '../../../storage/values/value.ts';
import {
  itemTags,
  type ModuleInput,
  type ModuleOutput,
} from '../../persistence/rdb/module-codec.ts';
import { missing, RdbString } from '../../persistence/rdb/rdb-input.ts';
import { more, type ValueBuilder, whole } from '../../persistence/rdb/value-builder.ts';
import type { TypeReader, TypeWriter } from '../../persistence/type-codecs.ts';
import { isPaged, pageBytes, pagesOf, partLength } from './layout.ts';
import type { PartStore } from './store.ts';

/**
 * Returns a non-negative result, `missing` if more input is needed, or `broken` if the input is
 * invalid.
 */
type Read = () => number;
export type Decoding<Result = void> = Generator<Read, Result, number>;
export type Encoding = Generator<void, void, void>;

export class SketchReader<Store extends PartStore> implements TypeReader {
  readonly input: ModuleInput;
  version = 0;
  readonly #builder: ValueBuilder;
  readonly #tag: TypeTag<Store>;
  readonly #decode: (reader: SketchReader<Store>) => Decoding;
  #decoding!: Decoding;
  #next!: IteratorResult<Read, void>;

  constructor(
    builder: ValueBuilder,
    input: ModuleInput,
    type: { readonly tag: TypeTag<Store>; decode(reader: SketchReader<Store>): Decoding },
  ) {
    this.#builder = builder;
    this.input = input;
    this.#tag = type.tag;
    this.#decode = type.decode;
  }

  begin(version: number): void {
    this.version = version;
    this.#decoding = this.#decode(this);
    this.#next = this.#decoding.next();
  }

  step(): number {
    const outcome = this.#next.value!();
    if (outcome < 0) return outcome;
    this.#next = this.#decoding.next(outcome);
    return this.#next.done === true ? whole : more;
  }

  get store(): Store {
    return this.#builder.host.values.store(this.#tag);
  }

  get root(): number {
    return rootOf(this.store.arena, this.#builder.ref);
  }

  set root(root: number) {
    setRoot(this.store.arena, this.#builder.ref, root);
  }

  /**
   * Creates the key's record. From then on, the record owns all memory that is allocated for the
   * value.
   */
  create(root: number): void {
    this.#builder.createCollection(this.#tag, encodings.registered, root);
  }

  /** Fails the load with `reason` unless `isValid` is true. */
  *check(isValid: boolean, reason: string): Decoding {
    if (!isValid) yield () => this.input.input.fail(reason);
  }

  *integers(count: number): Decoding<number[]> {
    const values: number[] = [];
    while (values.length < count) values.push(yield () => this.input.unsigned());
    return values;
  }

  *double(): Decoding<number> {
    yield () => this.input.double();
    return this.input.value;
  }

  /** The bytes are valid until the next read. */
  *string(text: RdbString): Decoding<Uint8Array> {
    yield () => this.input.string(text);
    return text.bytes.subarray(text.start, text.end);
  }

  /** Reads a string, which must have the given length, into a new part. */
  *part(length: number, fields: readonly number[] = []): Decoding {
    const { store } = this;
    const { input } = this.input;
    const text = new RdbString();
    let isPlain = false;
    const found = yield () => {
      const start = input.at;
      const tag = input.length();
      const announced = tag < 0 ? tag : input.length();
      isPlain = tag === itemTags.string && !input.isEncoded;
      if (announced < 0 || isPlain) return announced;
      input.at = start;
      const outcome = this.input.string(text);
      return outcome < 0 ? outcome : text.length;
    };
    yield* this.check(found === length, 'The size of a filter or sketch contradicts its header');
    this.root = store.addEmptyPart(this.root, length, fields);
    const addPage = (bytes: Uint8Array, start: number, size: number): void => {
      const pageRef = store.addPage(this.root, store.lastPart(this.root));
      store.arena.copyIn(pageRef, 0, bytes, start, start + size);
    };
    for (let at = 0; at < length; at += pageBytes) {
      const size = Math.min(pageBytes, length - at);
      if (!isPlain) addPage(text.bytes, text.start + at, size);
      else {
        yield () => {
          if (!input.has(size)) return missing;
          addPage(input.bytes, input.at, size);
          return input.skip(size);
        };
      }
    }
  }
}

export function sketchWriter(encode: (root: number) => Encoding): TypeWriter {
  let encoding: Encoding;
  return {
    begin(root) {
      encoding = encode(root);
    },
    step: () => encoding.next().done === true,
  };
}

/**
 * Writes a part as one string. A part with several pages is not compressed, because compression
 * needs all of its bytes at once.
 */
export function* writePart(view: View, root: number, part: number, to: ModuleOutput): Encoding {
  if (!isPaged(view, root, part)) {
    for (const page of pagesOf(view, root, part)) to.string(page, 0, page.length);
    return;
  }
  beginString(to, partLength(view, root, part));
  for (const page of pagesOf(view, root, part)) {
    to.output.raw(page, 0, page.length);
    yield;
  }
}

/** Writes the header of a string. The caller must then write the string's `length` bytes. */
export function beginString({ output }: ModuleOutput, length: number): void {
  output.byte(itemTags.string);
  output.length(length);
}
