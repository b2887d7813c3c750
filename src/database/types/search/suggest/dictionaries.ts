/**
 * The dictionaries of FT.DICTADD and FT.SPELLCHECK. They belong to no database, and are saved as
 * the RDB auxiliary data of the module type `scdtype00`. That data starts with the number of
 * dictionaries. For each dictionary, it then has the name, the number of terms, and the terms. Each
 * term is followed by a score, which is always 1. Strings end in NUL.
 */
import { latin1, latin1Bytes } from '../../../../common/base/bytes.ts';
import { Checksum } from '../../../../common/base/checksum.ts';
import {
  type AuxiliaryState,
  definedBytesOf,
  type ModuleItem,
} from '../../../../storage/keyspace/auxiliary.ts';

/**
 * The total size of the dictionaries is limited, because they are on the JavaScript heap and are
 * saved in one step.
 */
export const dictionaryBytesMax = 64 * 1024 * 1024;
export const termOverheadBytes = 56;
export const dictionaryOverheadBytes = 256;
const termsPerCommand = 64;

export class Dictionaries implements AuxiliaryState {
  heapBytes = 0;
  #termCount = 0;
  readonly #byName = new Map<string, Set<string>>();
  #checksum = 0;

  get definedBytes(): number {
    return definedBytesOf(this.heapBytes, this.#termCount);
  }

  get names(): string[] {
    return [...this.#byName.keys()];
  }

  terms(name: string): ReadonlySet<string> | undefined {
    return this.#byName.get(name);
  }

  /** Returns true if the term is new. */
  add(name: string, term: string): boolean {
    if (term === '') return false;
    let terms = this.#byName.get(name);
    if (terms === undefined) {
      terms = new Set();
      this.#byName.set(name, terms);
      this.heapBytes += dictionaryOverheadBytes + name.length;
    }
    if (terms.has(term)) return false;
    terms.add(term);
    this.#termCount++;
    this.#checksum ^= new Checksum().text(name).text(term).value;
    this.heapBytes += termOverheadBytes + term.length;
    return true;
  }

  /** Returns true if the term existed. A dictionary is removed with its last term. */
  delete(name: string, term: string): boolean {
    const terms = this.#byName.get(name);
    if (!terms?.delete(term)) return false;
    this.#checksum ^= new Checksum().text(name).text(term).value;
    this.#termCount--;
    this.heapBytes -= termOverheadBytes + term.length;
    if (terms.size === 0) {
      this.#byName.delete(name);
      this.heapBytes -= dictionaryOverheadBytes + name.length;
    }
    return true;
  }

  save(): ModuleItem[] {
    if (this.#byName.size === 0) return [];
    const items: ModuleItem[] = [BigInt(this.#byName.size)];
    for (const [name, terms] of this.#byName) {
      items.push(latin1Bytes(`${name}\0`), BigInt(terms.size));
      for (const term of terms) items.push(latin1Bytes(`${term}\0`), 1);
    }
    return items;
  }

  load(items: readonly ModuleItem[]): string | undefined {
    this.clear();
    if (items.length === 0 || this.#read(items)) return undefined;
    this.clear();
    return 'the spelling dictionaries are malformed';
  }

  commands(): string[][] {
    return [...this.#byName].flatMap(([name, set]) => {
      const terms = [...set];
      return Array.from({ length: Math.ceil(terms.length / termsPerCommand) }, (_, i) => [
        'FT.DICTADD',
        name,
        ...terms.slice(i * termsPerCommand, (i + 1) * termsPerCommand),
      ]);
    });
  }

  clear(): void {
    this.#byName.clear();
    this.heapBytes = 0;
    this.#termCount = 0;
    this.#checksum = 0;
  }

  checksum(): number {
    return this.#checksum;
  }

  #read(items: readonly ModuleItem[]): boolean {
    let at = 0;
    const count = items[at++];
    if (typeof count !== 'bigint') return false;
    for (let i = 0; i < count; i++) {
      const name = textOf(items[at++]);
      const termCount = items[at++];
      if (name === undefined || typeof termCount !== 'bigint') return false;
      for (let j = 0; j < termCount; j++) {
        const term = textOf(items[at++]);
        if (term === undefined || typeof items[at++] !== 'number') return false;
        this.add(name, term);
      }
    }
    return at === items.length;
  }
}

function textOf(item: ModuleItem | undefined): string | undefined {
  if (!(item instanceof Uint8Array) || item.length > dictionaryBytesMax) return undefined;
  return latin1(item, 0, Math.max(0, item.length - 1));
}
