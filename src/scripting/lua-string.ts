/** Converts the bytes of an argument or a reply to a Lua string. */
import { latin1 } from '../base/bytes.ts';

/** Up to this length, passing all character codes in one call is faster than `latin1`. */
const shortBytesMax = 16;

/** For each short length, an array for the character codes. */
const codeLists = Array.from({ length: shortBytesMax + 1 }, (_, length) =>
  Array.from({ length }, () => 0),
);

export function luaString(bytes: Uint8Array, start: number, end: number): string {
  const length = end - start;
  if (length > shortBytesMax || length < 3) return latin1(bytes, start, end);
  const codes = codeLists[length];
  for (let i = 0; i < length; i++) codes[i] = bytes[start + i];
  return String.fromCharCode.apply(undefined, codes);
}
