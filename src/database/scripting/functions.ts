/**
 * The function libraries of a server. They are part of the data set, so they are replicated and
 * saved in RDB files and the AOF.
 */
import { asciiLower } from '../../common/base/ascii.ts';
import { fail } from '../engine/reply-error.ts';
import type { FunctionLibrary, LibraryFunction } from './function-library.ts';

export class Functions {
  readonly libraries = new Map<string, FunctionLibrary>();
  /** The functions of all libraries, indexed by lowercase name. */
  readonly #functions = new Map<string, LibraryFunction>();
  heapBytes = 0;
  /** Total size of the libraries' source code. */
  textBytes = 0;

  get functionCount(): number {
    return this.#functions.size;
  }

  /** Returns how much `heapBytes` grows if these libraries replace those of the same names. */
  growth(libraries: Iterable<FunctionLibrary>): number {
    let bytes = 0;
    for (const { heapBytes, name } of libraries) {
      bytes += heapBytes - (this.libraries.get(name)?.heapBytes ?? 0);
    }
    return bytes;
  }

  find(name: string): LibraryFunction | undefined {
    return this.#functions.get(name) ?? this.#functions.get(asciiLower(name));
  }

  /** Adds a library, replacing any of the same name. Changes nothing on error. */
  add(library: FunctionLibrary): void {
    const old = this.libraries.get(library.name);
    const removed = old === undefined ? [] : [old];
    this.#checkNames(library, removed);
    for (const each of removed) this.remove(each);
    this.#link(library);
  }

  /**
   * Fails if a function of `library` has the same name as a function of an existing library. The
   * libraries in `removed` are ignored, because they are being replaced.
   */
  #checkNames(library: FunctionLibrary, removed: readonly FunctionLibrary[]): void {
    for (const name of library.functions.keys()) {
      const known = this.find(name);
      if (known === undefined) continue;
      if (removed.some(({ functions }) => functions.get(known.name) === known)) continue;
      fail(`ERR Function ${name} already exists`);
    }
  }

  #link(library: FunctionLibrary): void {
    this.libraries.set(library.name, library);
    this.heapBytes += library.heapBytes;
    this.textBytes += library.code.length;
    for (const [name, found] of library.functions) this.#functions.set(asciiLower(name), found);
  }

  remove({ code, functions, heapBytes, name }: FunctionLibrary): void {
    this.heapBytes -= heapBytes;
    this.textBytes -= code.length;
    this.libraries.delete(name);
    for (const key of functions.keys()) this.#functions.delete(asciiLower(key));
  }

  clear(): void {
    this.libraries.clear();
    this.heapBytes = 0;
    this.textBytes = 0;
    this.#functions.clear();
  }

  /** Adds all libraries of `other`, or none of them if there is an error. */
  join(other: Functions, replaces: boolean): void {
    const replaced: FunctionLibrary[] = [];
    for (const { name } of other.libraries.values()) {
      const old = this.libraries.get(name);
      if (old === undefined) continue;
      if (!replaces) fail(`ERR Library ${name} already exists`);
      replaced.push(old);
    }
    for (const library of other.libraries.values()) this.#checkNames(library, replaced);
    for (const library of replaced) this.remove(library);
    for (const library of other.libraries.values()) this.#link(library);
  }
}
