/**
 * Encodes commands as a client sends them. Used by tests, tools and connections to other servers.
 */
import { assert } from '../base/assert.ts';
import { joinBytes, writeLatin1 } from '../base/bytes.ts';
import { integerLength, writeInteger } from '../base/number.ts';

const carriageReturn = 13;
const newline = 10;
const star = 42;
const dollar = 36;

/**
 * An argument of a command. Each character of a string is written as one byte, so callers must
 * encode Unicode text first. A number is written in decimal.
 */
export type RequestWord = string | Uint8Array | number;

/** Encodes the command as an array of bulk strings. */
export function encodeRequest(words: readonly RequestWord[]): Uint8Array {
  return encodeRequestIn((length) => new Uint8Array(length), words);
}

/** Like `encodeRequest`, in an array of the given length that the caller provides. */
export function encodeRequestIn(
  allocate: (length: number) => Uint8Array,
  words: readonly RequestWord[],
): Uint8Array {
  assert(words.length > 0, 'request: the command is not empty');
  const parts = words.map((word) => (typeof word === 'number' ? String(word) : word));
  let length = headerLength(parts.length);
  for (const part of parts) length += headerLength(part.length) + part.length + 2;
  const bytes = allocate(length);
  let at = writeHeader(star, parts.length, bytes, 0);
  for (const part of parts) {
    at = writeHeader(dollar, part.length, bytes, at);
    if (typeof part === 'string') writeLatin1(part, bytes, at);
    else bytes.set(part, at);
    at = writeLineEnd(bytes, at + part.length);
  }
  assert(at === length, 'request: the length matches the computed length');
  return bytes;
}

/** Encodes several commands into one array of bytes. */
export function encodeRequests(requests: readonly (readonly RequestWord[])[]): Uint8Array {
  return joinBytes(requests.map(encodeRequest));
}

function headerLength(count: number): number {
  return integerLength(count) + 3;
}

function writeHeader(type: number, count: number, bytes: Uint8Array, at: number): number {
  bytes[at] = type;
  return writeLineEnd(bytes, writeInteger(count, bytes, at + 1));
}

function writeLineEnd(bytes: Uint8Array, at: number): number {
  bytes[at] = carriageReturn;
  bytes[at + 1] = newline;
  return at + 2;
}
