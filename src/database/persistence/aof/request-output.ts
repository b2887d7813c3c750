/**
 * Encodes RESP requests into a buffer and passes it to a sink block by block.
 *
 *   head(2) ∙ text('DEL') ∙ element(key)        *2\r\n$3\r\nDEL\r\n$1\r\nk\r\n
 */
import { copyBytes, latin1Bytes, writeLatin1 } from '../../../common/base/bytes.ts';
import { doubleBytesMax, writeInteger, writeShortDouble } from '../../../common/base/number.ts';
import type { Element } from '../../../storage/structures/element.ts';
import type { ByteSink } from '../rdb/byte-sink.ts';

const bufferBytes = 65_536;
/** Framing of one argument: the type byte, ten digits and two CRLFs. */
const frameBytesMax = 16;
const star = 42;
const dollar = 36;
const carriageReturn = 13;
const newline = 10;

export class RequestOutput {
  readonly #sink: ByteSink;
  readonly #buffer = new Uint8Array(bufferBytes);
  readonly #digits = new Uint8Array(doubleBytesMax);
  #at = 0;

  constructor(sink: ByteSink) {
    this.#sink = sink;
  }

  /** Starts a request of `count` arguments. */
  head(count: number): void {
    this.#reserve(frameBytesMax);
    this.#header(star, count);
  }

  /** Writes a string as an argument, one byte per character. */
  text(text: string): void {
    if (text.length > bufferBytes - frameBytesMax) {
      this.bytes(latin1Bytes(text), 0, text.length);
      return;
    }
    this.#reserve(text.length + frameBytesMax);
    this.#header(dollar, text.length);
    this.#at = writeLatin1(text, this.#buffer, this.#at);
    this.#lineEnd();
  }

  element(element: Element): void {
    this.bytes(element.bytes, element.start, element.end);
  }

  score(value: number): void {
    this.bytes(this.#digits, 0, writeShortDouble(value, this.#digits, 0));
  }

  bytes(source: Uint8Array, start: number, end: number): void {
    const length = end - start;
    this.#reserve(Math.min(length, bufferBytes - frameBytesMax) + frameBytesMax);
    this.#header(dollar, length);
    if (length <= bufferBytes - frameBytesMax) {
      copyBytes(source, start, end, this.#buffer, this.#at);
      this.#at += length;
    } else {
      this.flush();
      this.#sink.write(source, start, end);
    }
    this.#lineEnd();
  }

  /** Writes arguments that are already encoded. */
  encoded(source: Uint8Array, start: number, end: number): void {
    this.#reserve(end - start + frameBytesMax);
    if (end - start > bufferBytes - frameBytesMax) this.#sink.write(source, start, end);
    else {
      copyBytes(source, start, end, this.#buffer, this.#at);
      this.#at += end - start;
    }
  }

  /** Writes a raw line, such as an annotation. */
  line(text: string): void {
    this.#reserve(text.length + 2);
    this.#at = writeLatin1(text, this.#buffer, this.#at);
    this.#lineEnd();
  }

  flush(): void {
    if (this.#at > 0) this.#sink.write(this.#buffer, 0, this.#at);
    this.#at = 0;
  }

  #reserve(bytes: number): void {
    if (this.#at + bytes > bufferBytes) this.flush();
  }

  #header(mark: number, value: number): void {
    this.#buffer[this.#at] = mark;
    this.#at = writeInteger(value, this.#buffer, this.#at + 1);
    this.#lineEnd();
  }

  #lineEnd(): void {
    this.#buffer[this.#at] = carriageReturn;
    this.#buffer[this.#at + 1] = newline;
    this.#at += 2;
  }
}
