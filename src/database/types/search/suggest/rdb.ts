/**
 * The RDB encoding of suggestion dictionaries, whose module type is `trietype0`
 * (docs/formats/rdb.md). A count is followed by each entry's text, score and payload. From version
 * 2, each entry also has a document count, which suggestions do not use. Strings end in NUL.
 */
import { latin1, latin1Bytes } from '../../../../common/base/bytes.ts';
import type { View } from '../../../../storage/memory/view.ts';
import { encodings, rootOf } from '../../../../storage/values/value.ts';
import type { ModuleInput, ModuleOutput } from '../../../persistence/rdb/module-codec.ts';
import { RdbString } from '../../../persistence/rdb/rdb-input.ts';
import { more, type ValueBuilder, whole } from '../../../persistence/rdb/value-builder.ts';
import type { TypeReader, TypeWriter } from '../../../persistence/type-codecs.ts';
import { payloadBytesMax, suggestionBytesMax, suggestionOf } from './entry.ts';
import { suggestionTag } from './tag.ts';
import { count, recordAt } from './tree.ts';

export class SuggestionReader implements TypeReader {
  readonly #builder: ValueBuilder;
  readonly #input: ModuleInput;
  readonly #string = new RdbString();
  #version = 0;
  /** Remaining entries; -1 before the count is read. */
  #left = -1;

  constructor(builder: ValueBuilder, input: ModuleInput) {
    this.#builder = builder;
    this.#input = input;
  }

  begin(version: number): void {
    this.#version = version;
    this.#left = -1;
  }

  step(): number {
    const outcome = this.#left < 0 ? this.#head() : this.#entry();
    if (outcome < 0) return outcome;
    return this.#left === 0 ? whole : more;
  }

  #head(): number {
    const entries = this.#input.unsigned();
    if (entries < 0) return entries;
    const root = this.#builder.host.values.store(suggestionTag).create();
    this.#builder.createCollection(suggestionTag, encodings.registered, root);
    this.#left = entries;
    return more;
  }

  #entry(): number {
    const input = this.#input;
    const text = this.#text(suggestionBytesMax);
    if (typeof text === 'number') return text;
    const outcome = input.double();
    if (outcome < 0) return outcome;
    const score = input.value;
    const payload = this.#version > 0 ? this.#text(payloadBytesMax) : '';
    if (typeof payload === 'number') return payload;
    const documents = this.#version > 1 ? input.unsigned() : 0;
    if (documents < 0) return documents;
    if (Number.isNaN(score)) return input.input.fail('Invalid suggestion: the score is NaN');
    const { arena, values } = this.#builder.host;
    values.store(suggestionTag).set(rootOf(arena, this.#builder.ref), { text, score, payload });
    this.#left--;
    return more;
  }

  /**
   * Reads a string and returns it without its terminator. Returns a negative status code if the
   * input is incomplete or invalid.
   */
  #text(bytesMax: number): string | number {
    const outcome = this.#input.string(this.#string);
    if (outcome < 0) return outcome;
    const { bytes, end, length, start } = this.#string;
    if (length - 1 <= bytesMax) return latin1(bytes, start, Math.max(start, end - 1));
    return this.#input.input.fail(`Invalid suggestion: a string is longer than ${bytesMax} bytes`);
  }
}

export class SuggestionWriter implements TypeWriter {
  readonly #view: View;
  readonly #output: ModuleOutput;
  #root = 0;
  #rank = 0;

  constructor(view: View, output: ModuleOutput) {
    this.#view = view;
    this.#output = output;
  }

  begin(root: number): void {
    this.#output.unsigned(count(this.#view, root));
    this.#root = root;
    this.#rank = 0;
  }

  step(elements: number): boolean {
    const view = this.#view;
    const entries = count(view, this.#root);
    for (let left = elements; left > 0 && this.#rank < entries; left--) {
      const { payload, score, text } = suggestionOf(view, recordAt(view, this.#root, this.#rank++));
      this.#output.item(latin1Bytes(`${text}\0`));
      this.#output.double(score);
      this.#output.item(latin1Bytes(`${payload}\0`));
    }
    return this.#rank === entries;
  }
}
