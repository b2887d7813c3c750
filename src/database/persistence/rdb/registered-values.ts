/**
 * Reads and writes values of the registered types, which are the types in src/database/types
 * (arrays, JSON, Bloom filters and others). For a value that is stored in the format of a Redis
 * module, this file also handles the module ID before the value and the end tag after it.
 */
import type { View } from '../../../storage/memory/view.ts';
import { rootOf, type TypeTag } from '../../../storage/values/value.ts';
import {
  codecOfModule,
  codecOfRdbType,
  codecOfTag,
  type TypeCodec,
  type TypeReader,
  type TypeWriter,
  unknownModule,
} from '../type-codecs.ts';
import { ModuleInput, ModuleOutput, readModuleId } from './module-codec.ts';
import type { RdbInput } from './rdb-input.ts';
import type { RdbOutput } from './rdb-output.ts';
import { numberOf, type RdbType, valueTypes } from './types.ts';
import { more, type ValueBuilder } from './value-builder.ts';

export class RegisteredReader {
  readonly #builder: ValueBuilder;
  readonly #input: ModuleInput;
  readonly #readers = new Map<TypeCodec, TypeReader>();
  #reader: TypeReader | undefined;
  /**
   * This is `more` while the value is being read. Afterwards it holds the value's result (`whole`
   * or `empty`), which `step` returns once the end tag has been read.
   */
  #result = more;

  constructor(builder: ValueBuilder, input: RdbInput) {
    this.#builder = builder;
    this.#input = new ModuleInput(input);
  }

  begin(): void {
    this.#reader = undefined;
    this.#result = more;
  }

  /**
   * Reads the next part of the value. Returns `more` (further parts follow), `whole` (finished),
   * `empty` (no elements), `missing` (more input is needed) or `broken` (invalid input).
   */
  step(type: number): number {
    if (this.#reader === undefined) return this.#open(type);
    if (this.#result !== more) {
      const outcome = this.#input.end();
      return outcome < 0 ? outcome : this.#result;
    }
    const outcome = this.#reader.step();
    if (outcome <= more || type !== valueTypes.module) return outcome;
    this.#result = outcome;
    return more;
  }

  #open(type: number): number {
    const { input } = this.#input;
    const id = type === valueTypes.module ? readModuleId(input) : undefined;
    if (typeof id === 'number') return id;
    const codec = id === undefined ? codecOfRdbType(type) : codecOfModule(id);
    if (codec === undefined) {
      return input.fail(
        id === undefined
          ? `Unknown RDB encoding type ${numberOf(type)}`
          : `The value belongs to a module: ${unknownModule(id)}`,
      );
    }
    this.#reader = this.#readers.get(codec) ?? codec.createReader(this.#builder, this.#input);
    this.#readers.set(codec, this.#reader);
    this.#reader.begin(id?.version ?? 0);
    return more;
  }
}

export class RegisteredWriter {
  readonly #view: View;
  readonly #output: ModuleOutput;
  readonly #writers = new Map<TypeTag, TypeWriter>();
  #writer: TypeWriter | undefined;
  #needsEndTag = false;

  constructor(view: View, output: RdbOutput) {
    this.#view = view;
    this.#output = new ModuleOutput(output);
  }

  rdbTypeOf(tag: TypeTag): RdbType {
    const { rdb } = codecOfTag(tag);
    return 'module' in rdb ? valueTypes.module : (rdb.type as RdbType);
  }

  begin(tag: TypeTag, ref: number): void {
    const codec = codecOfTag(tag);
    this.#writer = this.#writers.get(tag) ?? codec.createWriter(this.#view, this.#output);
    this.#writers.set(tag, this.#writer);
    this.#needsEndTag = 'module' in codec.rdb;
    const root = rootOf(this.#view, ref);
    if ('module' in codec.rdb) {
      const { name, version } = codec.rdb.module;
      this.#output.id({ name, version: this.#writer.versionOf?.(root) ?? version });
    }
    this.#writer.begin(root);
  }

  /** Writes approximately `elements` more elements. Returns true once the value is complete. */
  step(elements: number): boolean {
    if (this.#writer?.step(elements) === false) return false;
    if (this.#needsEndTag) this.#output.end();
    return true;
  }
}
