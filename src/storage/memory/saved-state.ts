/**
 * The state that a structure keeps outside the arena, as plain data. A structure with such state
 * has two methods, which serve both restart images and the test kit's forks:
 *
 *   save()          returns the state, which may share arrays with the structure
 *   restore(state)  copies it
 *
 * The encoding is read only by the build that wrote it:
 *
 *   length of the JSON (8 bytes) | JSON | the typed arrays, each at a multiple of 8
 */
import { readUtf8, utf8Bytes } from '../../common/base/native-text.ts';

const arrayTypes = { Uint8Array, Uint16Array, Int32Array, Uint32Array, Float64Array };
type ArrayName = keyof typeof arrayTypes;
const arrayNames = Object.keys(arrayTypes) as ArrayName[];
type NumberArray = Uint8Array | Uint16Array | Int32Array | Uint32Array | Float64Array;

export type SavedState =
  | null
  | boolean
  | number
  | string
  | NumberArray
  | readonly SavedState[]
  | { readonly [name: string]: SavedState };

export type StateOf<Structure extends { save(): SavedState }> = ReturnType<Structure['save']>;

/** Stands in the JSON for a typed array, or for a number that JSON cannot express. */
type Placeholder = { readonly $: readonly [ArrayName, at: number, length: number] | string };

const lengthBytes = 8;

/** The result is in shared memory, so that another thread can read it without a copy. */
export function encodeState(state: SavedState): Uint8Array<SharedArrayBuffer> {
  const arrays: [NumberArray, at: number][] = [];
  let end = 0;
  const json = JSON.stringify(state, (_, value: SavedState): SavedState | Placeholder => {
    if (typeof value === 'number' && !Number.isFinite(value)) return { $: String(value) };
    if (!ArrayBuffer.isView(value)) return value;
    const at = end;
    arrays.push([value, at]);
    end = aligned(at + value.byteLength);
    return { $: [arrayNames.find((name) => value instanceof arrayTypes[name])!, at, value.length] };
  });
  const text = utf8Bytes(json);
  const start = aligned(lengthBytes + text.length);
  const bytes = new Uint8Array(new SharedArrayBuffer(start + end));
  new DataView(bytes.buffer).setFloat64(0, text.length, true);
  bytes.set(text, lengthBytes);
  for (const [{ buffer, byteLength, byteOffset }, at] of arrays) {
    bytes.set(new Uint8Array(buffer, byteOffset, byteLength), start + at);
  }
  return bytes;
}

/** The typed arrays of the result are views of `buffer`, which must be intact. */
export function decodeState<State extends SavedState>(buffer: ArrayBufferLike): State {
  const length = new DataView(buffer).getFloat64(0, true);
  const start = aligned(lengthBytes + length);
  const json = readUtf8(new Uint8Array(buffer, lengthBytes, length), 0, length);
  return JSON.parse(json, (_, value: Partial<Placeholder> | null) => {
    const held = value?.$;
    if (held === undefined) return value;
    if (typeof held === 'string') return Number(held);
    return new arrayTypes[held[0]](buffer as ArrayBuffer, start + held[1], held[2]);
  });
}

function aligned(at: number): number {
  return Math.ceil(at / 8) * 8;
}
