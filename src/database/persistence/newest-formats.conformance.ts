/** Builds RDB data in the layouts of docs/formats/rdb.md, as strings of one character per byte. */
import { latin1, latin1Bytes } from '../../common/base/bytes.ts';
import { Crc64 } from '../../common/base/crc64.ts';

/** Encodes an unsigned integer in `count` bytes, little-endian. */
export function fixed(value: number, count: number): string {
  let text = '';
  for (let i = 0, rest = value; i < count; i++, rest = Math.floor(rest / 256)) {
    text += String.fromCharCode(rest % 256);
  }
  return text;
}

export function length(value: number): string {
  if (value < 64) return String.fromCharCode(value);
  return `\x81${[...fixed(value, 8)].reverse().join('')}`;
}

export function strings(...texts: string[]): string {
  return texts.map((text) => length(text.length) + text).join('');
}

/** Encodes a listpack of short strings and unsigned integers, as an RDB string. */
export function listpack(...entries: (number | string)[]): string {
  const body = entries
    .map((one) =>
      typeof one === 'number' ? `\xf4${fixed(one, 8)}` : fixed(128 + one.length, 1) + one,
    )
    .map((entry) => entry + fixed(entry.length, 1))
    .join('');
  return strings(`${fixed(body.length + 7, 4)}${fixed(entries.length, 2)}${body}\xff`);
}

export function record(type: number, key: string, value: string): string {
  return fixed(type, 1) + strings(key) + value;
}

export function inlineCommand(...words: string[]): string {
  const bulks = words.map((word) => `$${word.length}\r\n${word}\r\n`);
  return `\xf2*${words.length}\r\n${bulks.join('')}`;
}

function summed(text: string): string {
  const bytes = latin1Bytes(text + fixed(0, 8));
  const crc = new Crc64();
  crc.update(bytes, 0, text.length);
  return latin1(bytes, 0, crc.write(bytes, text.length));
}

export function rdbFile(header: string, ...parts: string[]): string {
  return summed(`${header}${parts.join('')}\xff`);
}

export function dumpPayload(version: number, type: number, value: string): string {
  return summed(fixed(type, 1) + value + fixed(version, 2));
}
