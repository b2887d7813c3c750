/**
 * Reads the opcodes whose data can be of any length and is therefore read in several units: hash
 * templates, the module metadata of a key, and Valkey's inline commands (docs/formats/rdb.md).
 *
 *   begin(opcode) ──▶ step(), unit by unit, until it returns `whole`
 *
 * Module metadata is skipped only if its module allows that, as in a Redis without the module.
 */

import { needMore, RequestParser } from '../../../common/resp/request-parser.ts';
import type { InnerRequest } from '../../engine/frame.ts';
import { ModuleInput } from './module-codec.ts';
import { missing, type RdbInput, stringBytesMax } from './rdb-input.ts';
import type { TemplateReader } from './template-reader.ts';
import { opcodes } from './types.ts';
import { more, whole } from './value-builder.ts';

export interface SectionListener {
  /** Executes an inline command. Returns the reason if it cannot. */
  command(request: InnerRequest): string | undefined;
  /** Reports that the metadata of this class was skipped. */
  skipped(name: string): void;
}

const star = 0x2a;
const classBytes = 4;
const classAlphabet = 'ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_-';
/** The bit offsets of the characters of a class name, within the class identifier. */
const classNameShifts = [26, 20, 14, 8];
const mayIgnoreFlag = 1;

export class SectionReader {
  readonly #input: RdbInput;
  readonly #templates: TemplateReader;
  readonly #listener: SectionListener;
  readonly #items: ModuleInput;
  #parser: RequestParser | undefined;
  #opcode = 0;
  /** Metadata classes that remain to be read; -1 before their count is read. */
  #classesLeft = -1;
  #isInClass = false;

  constructor(input: RdbInput, templates: TemplateReader, listener: SectionListener) {
    this.#input = input;
    this.#templates = templates;
    this.#listener = listener;
    this.#items = new ModuleInput(input);
  }

  begin(opcode: number): void {
    this.#opcode = opcode;
    this.#classesLeft = -1;
    this.#isInClass = false;
    this.#templates.begin();
  }

  /** Reads one unit. Returns `more`, `whole`, `missing` or `broken`. */
  step(): number {
    if (this.#opcode === opcodes.hashTemplate) return this.#templates.define();
    return this.#opcode === opcodes.inlineCommand ? this.#command() : this.#metadata();
  }

  #command(): number {
    const input = this.#input;
    if (!input.has(1)) return missing;
    const { at, bytes, end } = input;
    this.#parser ??= new RequestParser({ maxBulkBytes: stringBytesMax });
    const count = bytes[at] === star ? this.#parser.next(bytes, at, end) : 0;
    if (count === needMore) return input.skip(end - at + 1);
    if (count <= 0) return input.fail('Invalid inline command');
    input.at = this.#parser.position;
    const problem = this.#listener.command({ bytes, bounds: this.#parser.bounds, count });
    return problem === undefined ? whole : input.refuse(problem);
  }

  #metadata(): number {
    const input = this.#input;
    if (this.#isInClass) {
      const outcome = this.#items.item();
      if (outcome < 0) return outcome;
      this.#isInClass = this.#items.lastItem !== undefined;
    } else if (this.#classesLeft < 0) {
      const count = input.length();
      if (count < 0) return count;
      this.#classesLeft = count;
    } else {
      if (!input.has(classBytes)) return missing;
      const id = input.int32(0);
      input.at += classBytes;
      const name = classNameShifts.map((shift) => classAlphabet[(id >>> shift) & 63]).join('');
      if ((id & mayIgnoreFlag) === 0) {
        return input.refuse(`a key has module metadata of class '${name}', which is not supported`);
      }
      this.#listener.skipped(name);
      this.#classesLeft--;
      this.#isInClass = true;
    }
    return this.#isInClass || this.#classesLeft > 0 ? more : whole;
  }
}
