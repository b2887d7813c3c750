/** Writes what a handler has returned, as an ordinary reply or as one for the typed client. */
import { byteText } from '../../../common/base/byte-text.ts';
import { escapedBytes } from '../../../common/base/escaped-text.ts';
import { ReplyError } from '../../../common/module-api/definition.ts';
import { tags } from '../../../common/module-api/typed-reply.ts';
import type { ReplyWriter } from '../../../common/resp/reply-writer.ts';
import { bytesOf } from './request.ts';

/** Arrays can contain themselves, or the same large value many times. */
const depthMax = 64;
const elementsMax = 2 ** 24;
const bytesMax = 1024 * 1024 * 1024;
const errorLengthMax = 64 * 1024;
const shortAscii = /^[ -~]{0,64}$/;

export const notSynchronous = 'a handler must not be asynchronous or return a promise';

export class ResultWriter {
  readonly #reply: ReplyWriter;
  readonly #endMax: number;
  readonly #rejected: (reason: unknown) => void;
  readonly #isTyped: boolean;
  #elements = 0;
  #problem: string | undefined;

  /** `rejected` gets the rejections of promises in the result. */
  constructor(reply: ReplyWriter, rejected: (reason: unknown) => void, isTyped: boolean) {
    this.#reply = reply;
    this.#isTyped = isTyped;
    this.#endMax = reply.length + bytesMax;
    this.#rejected = rejected;
  }

  /**
   * Throws if the value cannot be a reply. The caller must then discard what was written. `version`
   * is given if a typed client has another version of the module.
   */
  write(value: unknown, version: number | undefined): void {
    if (version !== undefined) {
      this.#reply.array(2);
      this.#tagged(tags.version, String(version));
    }
    this.#value(value, 0);
    if (this.#problem !== undefined) throw new TypeError(this.#problem);
  }

  #value(value: unknown, depth: number): void {
    const reply = this.#reply;
    if (this.#isTyped && this.#typedValue(value)) return;
    if (typeof value === 'number') {
      if (Number.isSafeInteger(value)) reply.integer(value);
      else if (Number.isNaN(value)) this.#refuse('NaN');
      else reply.double(value);
    } else if (typeof value === 'string') {
      if (shortAscii.test(value)) reply.bulkText(value);
      else this.#bytes(escapedBytes(value));
    } else if (Array.isArray(value)) this.#array(value, depth);
    else if (value === null || value === undefined) reply.nullBulk();
    else if (typeof value === 'boolean') reply.boolean(value);
    else if (typeof value === 'bigint') {
      if (BigInt.asIntN(64, value) === value) reply.bigint(value);
      else this.#refuse('an integer of more than 64 bits');
    } else if (ArrayBuffer.isView(value)) this.#bytes(bytesOf(value));
    else this.#other(value, depth);
  }

  /** Returns false for arrays, errors, and the values that cannot be a reply. */
  #typedValue(value: unknown): boolean {
    if (value === undefined) this.#tagged(tags.undefined, '');
    else if (typeof value === 'string' || typeof value === 'boolean' || value === null) {
      this.#tagged(tags.json, JSON.stringify(value));
    } else if (typeof value === 'number' && !Number.isNaN(value)) {
      this.#tagged(tags.number, String(value));
    } else if (typeof value === 'bigint' && BigInt.asIntN(64, value) === value) {
      this.#tagged(tags.bigint, String(value));
    } else if (ArrayBuffer.isView(value)) {
      this.#expectRoom(value.byteLength);
      const bytes = new Uint8Array(1 + value.byteLength);
      bytes[0] = tags.bytes.charCodeAt(0);
      bytes.set(bytesOf(value), 1);
      this.#bytes(bytes);
    } else return false;
    return true;
  }

  #tagged(tag: string, text: string): void {
    if (shortAscii.test(text)) this.#reply.bulkText(tag + text);
    else this.#bytes(escapedBytes(tag + text));
  }

  #array(items: readonly unknown[], depth: number): void {
    const count = items.length >>> 0;
    this.#elements += count;
    if (depth === depthMax) {
      throw new RangeError(`the result is cyclic or nested more than ${depthMax} levels deep`);
    }
    if (this.#elements > elementsMax) {
      throw new RangeError(`the result has more than ${elementsMax} elements`);
    }
    this.#reply.array(count);
    for (let i = 0; i < count; i++) this.#value(items[i], depth + 1);
  }

  #bytes(bytes: Uint8Array): void {
    this.#expectRoom(bytes.length);
    this.#reply.bulk(bytes, 0, bytes.length);
  }

  #expectRoom(length: number): void {
    if (this.#reply.length + length > this.#endMax)
      throw new RangeError('the result exceeds 1 GiB');
  }

  #other(value: NonNullable<unknown>, depth: number): void {
    const kind = Object.prototype.toString.call(value).slice('[object '.length, -1);
    if (handlePromise(value, this.#rejected)) this.#problem ??= notSynchronous;
    else if (value instanceof ReplyError || kind === 'Error') {
      if (depth === 0) throw value;
      const text = errorText(value as Error);
      this.#expectRoom(text.length);
      if (this.#isTyped) this.#reply.bulkText(tags.error + text);
      else this.#reply.error(text);
    } else this.#refuse(`a value of type ${kind}`);
  }

  /** Writing continues, so that every promise in the result is found. */
  #refuse(what: string): void {
    this.#problem ??= `${what} cannot be a reply`;
  }
}

/** Returns false if the value is not a promise. An unhandled rejection would end the process. */
export function handlePromise(value: unknown, rejected: (reason: unknown) => void): boolean {
  const then = (value as { readonly then?: unknown } | null | undefined)?.then;
  if (typeof then === 'function') then.call(value, () => {}, rejected);
  return typeof then === 'function';
}

/** Returns an error's message as an error reply. Only a `ReplyError` has a code of its own. */
export function errorText(error: Error): string {
  const text = byteText(String(error.message).slice(0, errorLengthMax));
  return error.name === 'ReplyError' && text !== '' ? text : `ERR ${text}`;
}
