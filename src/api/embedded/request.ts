/** Encodes the arguments of `db.call` as a request. Text becomes UTF-8. */
import { integerLength, writeInteger } from '../../common/base/number.ts';

const arrayType = 42;
const bulkType = 36;
/** Shorter ASCII text is faster to write character by character. */
const nativeBytesMin = 48;

/** The parts are written in place, because V8 would first have to flatten a joined string. */
export function encode(words: readonly unknown[]): Uint8Array {
  let size = integerLength(words.length) + 3;
  for (const word of words) {
    const length = lengthOf(word);
    size += integerLength(length) + length + 5;
  }
  const bytes = Buffer.allocUnsafe(size);
  let at = writeHeader(arrayType, words.length, bytes, 0);
  for (const word of words) {
    const length = lengthOf(word);
    at = writeHeader(bulkType, length, bytes, at);
    if (typeof word === 'string') writeText(word, length, bytes, at);
    else if (!ArrayBuffer.isView(word)) writeText(String(word), length, bytes, at);
    else bytes.set(new Uint8Array(word.buffer, word.byteOffset, length), at);
    at = endLine(bytes, at + length);
  }
  return bytes;
}

function lengthOf(word: unknown): number {
  if (typeof word === 'string') return isShortAscii(word) ? word.length : Buffer.byteLength(word);
  if (typeof word === 'number' || typeof word === 'bigint') return String(word).length;
  if (ArrayBuffer.isView(word)) return word.byteLength;
  const type = word === null ? 'null' : typeof word;
  throw new TypeError(`The arguments of call must be strings, numbers or bytes, got ${type}`);
}

function isShortAscii(text: string): boolean {
  if (text.length >= nativeBytesMin) return false;
  for (let i = 0; i < text.length; i++) if (text.charCodeAt(i) > 0x7f) return false;
  return true;
}

function writeText(text: string, length: number, bytes: Buffer, at: number): void {
  if (length !== text.length || length >= nativeBytesMin) bytes.write(text, at);
  else for (let i = 0; i < length; i++) bytes[at + i] = text.charCodeAt(i);
}

function writeHeader(type: number, length: number, bytes: Uint8Array, at: number): number {
  bytes[at] = type;
  return endLine(bytes, writeInteger(length, bytes, at + 1));
}

function endLine(bytes: Uint8Array, at: number): number {
  bytes[at] = 13;
  bytes[at + 1] = 10;
  return at + 2;
}
