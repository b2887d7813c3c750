/**
 * Reads the template hashes of Redis 8.10 as ordinary hashes. A template is a list of field names.
 * A file defines each template once, and its hashes refer to the template by an ID. A DUMP payload
 * carries the names with the values (docs/formats/rdb.md).
 *
 * Each call of `define` or `step` reads one unit: a count, one string or one listpack.
 *
 * The names of all templates are kept in one buffer, followed by those of the current payload.
 */
import { Element } from '../../../storage/structures/element.ts';
import { firstAt, nextAt, readOne } from '../../../storage/structures/listpack.ts';
import { acceptListpack } from '../../../storage/structures/listpack-check.ts';
import { encodingOf, encodings, types } from '../../../storage/values/value.ts';
import { type Expansion, expansionRefusal } from './expansion.ts';
import { type RdbInput, RdbString } from './rdb-input.ts';
import { type TemplateType, valueTypes } from './types.ts';
import { more, type ValueBuilder, whole } from './value-builder.ts';

const templatesMax = 2 ** 20;
const namesMax = 2 ** 24;
const nameBytesMax = 2 ** 30;
const nameFormats = { listpack: 0, strings: 1 } as const;

interface Bytes {
  readonly bytes: Uint8Array;
  readonly start: number;
  readonly end: number;
}

/** The names numbered [first, end). */
interface Template {
  readonly first: number;
  readonly end: number;
}

export class TemplateReader {
  readonly #builder: ValueBuilder;
  readonly #input: RdbInput;
  readonly #text = new RdbString();
  readonly #entry = new Element();
  readonly #templates = new Map<number, Template>();
  /** Name i is names[bounds[i], bounds[i + 1]). */
  #names = new Uint8Array(0);
  readonly #bounds = [0];
  /** The number of names that belong to the file's templates. */
  #defined = 0;
  /** The ID of the template that is being defined. */
  #id = 0;
  /** Names that remain to be read; -1 before their count is read. */
  #left = -1;
  /** The names [next, end) of the current hash still need a value. */
  #next = 0;
  #end = 0;

  constructor(builder: ValueBuilder, input: RdbInput) {
    this.#builder = builder;
    this.#input = input;
  }

  /** Starts a template definition or a hash. */
  begin(): void {
    this.#left = -1;
    if (this.#count > this.#defined) this.#bounds.length = this.#defined + 1;
  }

  /** Reads one unit of a definition. Returns `more`, `whole`, `missing` or `broken`. */
  define(): number {
    const input = this.#input;
    if (this.#left < 0) {
      this.#id = input.length();
      if (this.#id < 0) return this.#id;
      if (this.#templates.has(this.#id)) return input.fail('Duplicate hash template ID');
      if (this.#templates.size === templatesMax) return input.fail('Too many hash templates');
      return this.#nameCount();
    }
    const outcome = this.#name();
    if (outcome < 0 || this.#left > 0) return outcome;
    this.#templates.set(this.#id, { first: this.#defined, end: this.#count });
    this.#defined = this.#count;
    return whole;
  }

  /** Reads one unit of a hash. Returns `more`, `whole`, `missing` or `broken`. */
  step(type: TemplateType, expansion: Expansion): number {
    if (this.#builder.ref !== 0) return this.#value();
    if (type === valueTypes.templateListpackRef) return this.#listpack(undefined, expansion);
    if (type === valueTypes.templateArrayRef) {
      const id = this.#input.length();
      return id < 0 ? id : this.#create(this.#templates.get(id), expansion);
    }
    if (this.#left < 0) return this.#ownNames();
    if (this.#left > 0) return this.#name();
    const own = { first: this.#defined, end: this.#count };
    if (type === valueTypes.templateListpack) return this.#listpack(own, expansion);
    return this.#create(own, expansion);
  }

  // Names.

  get #count(): number {
    return this.#bounds.length - 1;
  }

  #ownNames(): number {
    const input = this.#input;
    const format = input.length();
    if (format < 0) return format;
    if (format === nameFormats.strings) return this.#nameCount();
    if (format !== nameFormats.listpack)
      return input.fail(`Unknown hash template format ${format}`);
    return this.#withListpack((listpack, count) => {
      const { arena } = this.#builder.host;
      this.#left = count;
      let outcome = more;
      for (let at = firstAt(arena, listpack); at !== 0 && outcome === more;) {
        at = readOne(arena, listpack, at, this.#entry);
        outcome = this.#keep(this.#entry);
      }
      return outcome;
    });
  }

  #nameCount(): number {
    const count = this.#input.length();
    if (count < 0) return count;
    if (count === 0) return this.#input.fail('A hash template has no fields');
    this.#left = count;
    return more;
  }

  #name(): number {
    const outcome = this.#input.string(this.#text);
    return outcome < 0 ? outcome : this.#keep(this.#text);
  }

  #keep({ bytes, end, start }: Bytes): number {
    const at = this.#bounds[this.#count];
    const to = at + end - start;
    if (this.#count === namesMax || to > nameBytesMax) {
      return this.#input.fail('The hash templates are too large');
    }
    if (to > this.#names.length) {
      const grown = new Uint8Array(2 * to);
      grown.set(this.#names);
      this.#names = grown;
    }
    this.#names.set(bytes.subarray(start, end), at);
    this.#bounds.push(to);
    this.#left--;
    return more;
  }

  // Values.

  #create(template: Template | undefined, expansion: Expansion): number {
    if (template === undefined) return this.#input.fail('Unknown hash template ID');
    const { end, first } = template;
    const isAllowed = expansion.allows(this.#bounds[end] - this.#bounds[first]);
    if (!isAllowed) return this.#input.refuse(expansionRefusal);
    this.#next = first;
    this.#end = end;
    const root = this.#builder.host.values.hashes.create();
    this.#builder.createCollection(types.hash, encodings.listpack, root);
    return more;
  }

  #value(): number {
    const outcome = this.#input.string(this.#text);
    return outcome < 0 ? outcome : this.#add(this.#text);
  }

  /** Reads a listpack with a template ID and the values. The ID is ignored if `own` is given. */
  #listpack(own: Template | undefined, expansion: Expansion): number {
    return this.#withListpack((listpack, count) => {
      const { arena } = this.#builder.host;
      const entry = this.#entry;
      const idAt = firstAt(arena, listpack);
      readOne(arena, listpack, idAt, entry);
      let outcome = this.#create(own ?? this.#templates.get(entry.value), expansion);
      if (outcome === more && count - 1 !== this.#end - this.#next) {
        return this.#input.fail('The number of values does not match the hash template');
      }
      for (let at = nextAt(arena, listpack, idAt); outcome === more;) {
        at = readOne(arena, listpack, at, entry);
        outcome = this.#add(entry);
      }
      return outcome;
    });
  }

  /** Sets the next field to `value`. */
  #add({ bytes, end, start }: Bytes): number {
    const { host, ref } = this.#builder;
    const { hashes } = host.values;
    const from = this.#bounds[this.#next];
    const to = this.#bounds[++this.#next];
    if (!hashes.set(ref, this.#names, from, to, bytes, start, end)) {
      return this.#input.fail('Duplicate hash fields detected');
    }
    if (this.#next < this.#end) return more;
    if (encodingOf(host.arena, ref) === encodings.listpack) hashes.forms.settle(ref);
    return whole;
  }

  /** Reads a listpack that is not empty, and passes a temporary copy of it to `use`. */
  #withListpack(use: (listpack: number, count: number) => number): number {
    const text = this.#text;
    const read = this.#input.string(text);
    if (read < 0) return read;
    const count = acceptListpack(text);
    if (count <= 0) return this.#input.fail('Hash template listpack integrity check failed.');
    const { arena, values } = this.#builder.host;
    const listpack = values.listpacks.adopt(text.bytes, text.start, text.end);
    const outcome = use(listpack, count);
    arena.free(listpack);
    return outcome;
  }
}
