/**
 * The replies that the typed client asks for by adding a suffix to a command's name.
 *
 * An ordinary reply loses the type of the handler's result. In RESP2, `true` looks like 1, and 1.5
 * like '1.5'. In either protocol, a string looks like bytes. In a typed reply, arrays stay arrays,
 * and every other value is a bulk string whose first byte gives its type. It is the same in both
 * protocols, and no option of a client library changes it.
 */
import { ReplyError } from './definition.ts';

export const tags = {
  bytes: 'b',
  error: 'e',
  bigint: 'i',
  /** A string, a boolean or null. JSON also preserves the escapes of a binary string. */
  json: 'j',
  number: 'n',
  undefined: 'u',
  /**
   * The server's version of the module, if it differs. The reply is a pair of it and the result.
   */
  version: 'v',
} as const;

declare const TextDecoder: new () => { decode(bytes: Uint8Array): string };

export function serverVersionOf(reply: unknown): number | undefined {
  const first: unknown = Array.isArray(reply) ? reply[0] : undefined;
  const isVersion =
    ArrayBuffer.isView(first) && (first as Uint8Array)[0] === tags.version.charCodeAt(0);
  return isVersion ? Number(textOf((first as Uint8Array).subarray(1))) : undefined;
}

/** Converts a reply whose bulk strings are bytes to the value that the handler returned. */
export function resultOf(reply: unknown): unknown {
  // `Array.from` creates the array in the caller's realm, which Jest's strict comparisons check.
  if (Array.isArray(reply)) return Array.from(reply, resultOf);
  // The reply is `QUEUED` if the application has begun a transaction on the same connection.
  const tag = ArrayBuffer.isView(reply) ? String.fromCharCode((reply as Uint8Array)[0]) : '';
  const payload = (): Uint8Array => (reply as Uint8Array).subarray(1);
  switch (tag) {
    case tags.bytes:
      return payload();
    case tags.error:
      return new ReplyError(textOf(payload()));
    case tags.bigint:
      return BigInt(textOf(payload()));
    case tags.json:
      return JSON.parse(textOf(payload()));
    case tags.number:
      return Number(textOf(payload()));
    case tags.undefined:
      return undefined;
    default:
      throw new TypeError(`commandsOf: unexpected reply: ${String(reply).slice(0, 100)}`);
  }
}

/** A browser has no Buffers, and Jest's jsdom environment has no `TextDecoder`. */
function textOf(bytes: Uint8Array): string {
  return Reflect.has(bytes, 'readUInt8') ? bytes.toString() : new TextDecoder().decode(bytes);
}
