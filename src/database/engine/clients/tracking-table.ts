/**
 * For each key that tracking clients have read, the IDs of those clients. Some may have
 * disconnected. The table is outside the JavaScript heap.
 *
 * Most keys have one reader, which is stored in the key's entry. Each further reader is an entry of
 * a second map, so that it can be found in constant time, and is linked into a list for its key.
 */
import { isAllocationFailure } from '../../../common/base/system-memory.ts';
import type { Hasher } from '../../../storage/structures/hasher.ts';
import { NameMap } from '../../../storage/structures/name-map.ts';

// The fields of both maps.
const idLowField = 0;
const idHighField = 1;
const nextReaderField = 2;
const fields = 3;

const idNumber = new Float64Array(1);
const idBytes = new Uint8Array(idNumber.buffer);
const idWords = new Int32Array(idNumber.buffer);

export type NotifyReader = (id: number, key: Uint8Array, start: number, end: number) => void;

export class TrackingTable {
  readonly #keys: NameMap;
  /** The scope is the key's entry, and the name is the client ID. */
  readonly #readers: NameMap;

  constructor(hasher: Hasher) {
    this.#keys = new NameMap(hasher, fields);
    this.#readers = new NameMap(hasher, fields);
  }

  get keys(): number {
    return this.#keys.size;
  }

  /** The number of key-client pairs. */
  get items(): number {
    return this.#keys.size + this.#readers.size;
  }

  get usedBytes(): number {
    return this.#keys.usedBytes + this.#readers.usedBytes;
  }

  /** Records that a client has read a key. Returns false if there is no memory for that. */
  add(id: number, bytes: Uint8Array, start: number, end: number): boolean {
    const keys = this.#keys;
    const key = keys.find(0, bytes, start, end);
    try {
      if (key === 0) setId(keys, keys.add(0, bytes, start, end), id);
      else if (idOf(keys, key) !== id) this.#addReader(key, id);
      return true;
    } catch (error) {
      if (isAllocationFailure(error)) return false;
      throw error;
    }
  }

  #addReader(key: number, id: number): void {
    const readers = this.#readers;
    idNumber[0] = id;
    if (readers.find(key, idBytes, 0, idBytes.length) !== 0) return;
    const reader = readers.add(key, idBytes, 0, idBytes.length);
    setId(readers, reader, id);
    readers.set(reader, nextReaderField, this.#keys.get(key, nextReaderField));
    this.#keys.set(key, nextReaderField, reader);
  }

  /** Removes a key, and calls `notify` for each of its readers. */
  drop(bytes: Uint8Array, start: number, end: number, notify: NotifyReader): void {
    this.#drop(this.#keys.find(0, bytes, start, end), notify);
  }

  dropOldest(notify: NotifyReader): void {
    this.#drop(this.#keys.oldest, notify);
  }

  #drop(key: number, notify: NotifyReader): void {
    if (key === 0) return;
    const keys = this.#keys;
    const readers = this.#readers;
    const start = keys.startOf(key);
    const end = keys.endOf(key);
    notify(idOf(keys, key), keys.names, start, end);
    for (let reader = keys.get(key, nextReaderField); reader !== 0;) {
      const next = readers.get(reader, nextReaderField);
      notify(idOf(readers, reader), keys.names, start, end);
      readers.remove(reader);
      reader = next;
    }
    keys.remove(key);
  }
}

function setId(map: NameMap, entry: number, id: number): void {
  idNumber[0] = id;
  map.set(entry, idLowField, idWords[0]);
  map.set(entry, idHighField, idWords[1]);
}

function idOf(map: NameMap, entry: number): number {
  idWords[0] = map.get(entry, idLowField);
  idWords[1] = map.get(entry, idHighField);
  return idNumber[0];
}
