/**
 * Converts bytes to the values that a handler receives: its arguments and the replies to `call`.
 */
import { isUnicode } from '../../../common/base/byte-text.ts';
import { latin1, stringBytesMax } from '../../../common/base/bytes.ts';
import { readEscaped } from '../../../common/base/escaped-text.ts';
import { copyToBuffer, readUtf8 } from '../../../common/base/native-text.ts';
import { parseSafeInteger } from '../../../common/base/number.ts';
import { ReplyError } from '../../../common/module-api/definition.ts';
import type { Args } from '../../engine/args.ts';
import { fail, replyErrors } from '../../engine/reply-error.ts';
import type { ArgumentType, DeclaredCommand } from './declarations.ts';

/** Up to this length, testing for ASCII is faster than a call of the native decoder. */
const scannedBytesMax = 64;
const carriageReturn = 13;
const minus = 45;
const zero = 48;
const bulkType = 36;
const arrayType = 42;
const simpleType = 43;
const errorType = 45;

/** Returns the number of keys. Fails the command if the other arguments do not fit that number. */
export function keyCount(args: Args, command: DeclaredCommand): number {
  const { keys, optionalCount = 0, rest, restKeys } = command;
  let count = keys.length;
  let left = args.count - 1;
  if (restKeys !== undefined) {
    count = args.safeInteger(1);
    left--;
    if (Number.isNaN(count)) fail(replyErrors.notInteger);
    if (count < 0) fail("ERR Number of keys can't be negative");
    if (count > left) fail("ERR Number of keys can't be greater than number of args");
    if (count < keys.length) fail(`ERR Number of keys can't be less than ${keys.length}`);
  }
  const surplus = left - count - command.args.length;
  if (surplus < -optionalCount || (surplus > 0 && rest === undefined)) {
    fail(`ERR wrong number of arguments for '${command.name}' command`);
  }
  return count;
}

/** Fails the command if the argument does not have the type. */
export function argumentValue(args: Args, index: number, type: ArgumentType): unknown {
  if (type === 'integer') {
    const value = args.safeInteger(index);
    return Number.isNaN(value) ? fail(replyErrors.notInteger) : value;
  }
  if (type === 'number') {
    const value = args.double(index);
    return Number.isFinite(value) ? value : fail(replyErrors.notFloat);
  }
  const { bytes } = args;
  const start = args.start(index);
  const end = args.end(index);
  if (type === 'bytes') return copyToBuffer(bytes, start, end);
  if (isShortAscii(bytes, start, end)) return latin1(bytes, start, end);
  if (end - start > stringBytesMax) fail(replyErrors.scriptTextTooLong);
  const text = readUtf8(bytes, start, end);
  // With replacement characters, a key would silently become another key.
  const isValid = !text.includes('\ufffd') || isUnicode(latin1(bytes, start, end));
  return isValid ? text : fail(`ERR argument ${index} is not valid UTF-8`);
}

/** Binary values survive, so that a handler can pass any reply on to another command. */
function textOf(bytes: Uint8Array, start: number, end: number): string {
  return isShortAscii(bytes, start, end)
    ? latin1(bytes, start, end)
    : readEscaped(bytes, start, end);
}

function isShortAscii(bytes: Uint8Array, start: number, end: number): boolean {
  if (end - start > scannedBytesMax) return false;
  let bits = 0;
  for (let i = start; i < end; i++) bits |= bytes[i];
  return bits < 0x80;
}

/** The error reply to a nested command. The error statistics already include it. */
export class NestedError extends ReplyError {}

/** Where `nextValue` continues. No code of a module runs while a reply is read. */
let at = 0;

/** Converts a complete RESP2 reply as `db.call` does, and throws it if it is an error. */
export function replyValue(bytes: Uint8Array, isBinary: boolean): unknown {
  at = 0;
  const value = nextValue(bytes, isBinary);
  if (bytes[0] === errorType) throw value;
  return value;
}

function nextValue(bytes: Uint8Array, isBinary: boolean): unknown {
  const type = bytes[at];
  const start = at + 1;
  let end = start;
  let number = 0;
  for (; bytes[end] !== carriageReturn; end++) number = (number * 10 + bytes[end] - zero) | 0;
  at = end + 2;
  if (type === simpleType) return textOf(bytes, start, end);
  if (type === errorType) return new NestedError(textOf(bytes, start, end));
  // Only a short line without a sign has been parsed correctly.
  if (end - start > 9 || bytes[start] === minus) number = parseSafeInteger(bytes, start, end);
  if (type !== bulkType && type !== arrayType) {
    if (!Number.isNaN(number)) return number;
    return BigInt(latin1(bytes, start, end));
  }
  if (number < 0) return null;
  if (type === bulkType) {
    const from = at;
    at += number + 2;
    return isBinary ? copyToBuffer(bytes, from, at - 2) : textOf(bytes, from, at - 2);
  }
  const items = new Array<unknown>(number);
  for (let i = 0; i < number; i++) items[i] = nextValue(bytes, isBinary);
  return items;
}
