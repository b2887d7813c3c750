/**
 * Payloads of FUNCTION DUMP and FUNCTION RESTORE: library source code in RDB encoding.
 *
 *   for each library:  opcode 245 | source code (a string)
 *   at the end:        RDB version (2 bytes) | CRC64 of all preceding bytes (8 bytes)
 */
import { joinBytes, latin1, latin1Bytes } from '../../../common/base/bytes.ts';
import { Crc64 } from '../../../common/base/crc64.ts';
import { fail } from '../../engine/reply-error.ts';
import { isPayload } from './payload.ts';
import { RdbInput, RdbString } from './rdb-input.ts';
import { RdbOutput } from './rdb-output.ts';
import { opcodes, rdbVersions } from './types.ts';

const footBytes = 10;
const checksumBytes = 8;

let pieces: Uint8Array[] = [];
const sink = {
  write: (bytes: Uint8Array, start: number, end: number): void => {
    pieces.push(bytes.slice(start, end));
  },
};
/** Reused, because its buffers are far larger than most payloads. */
let output: RdbOutput | undefined;

export function encodeLibraries(codes: readonly string[]): Uint8Array {
  output ??= new RdbOutput(sink, { compresses: true, sums: false });
  // Discard what is left of a call that ran out of memory.
  output.flush();
  pieces = [];
  for (const code of codes) {
    const bytes = latin1Bytes(code);
    output.byte(opcodes.function);
    output.string(bytes, 0, bytes.length);
  }
  output.byte(rdbVersions.redis72);
  output.byte(0);
  output.flush();
  const payload = joinBytes([...pieces.splice(0), new Uint8Array(checksumBytes)]);
  const crc = new Crc64();
  crc.update(payload, 0, payload.length - checksumBytes);
  crc.write(payload, payload.length - checksumBytes);
  return payload;
}

/** Returns the source code of the libraries. Throws a reply error if the payload is invalid. */
export function decodeLibraries(bytes: Uint8Array, start: number, end: number): string[] {
  if (!isPayload(bytes, start, end, true)) fail('ERR DUMP payload version or checksum are wrong');
  const input = new RdbInput();
  input.begin(bytes, start, end - footBytes);
  const codes: string[] = [];
  const text = new RdbString();
  for (let type = input.byte(); type >= 0; type = input.byte()) {
    if (type === opcodes.functionPreRelease) fail('ERR Pre-GA function format not supported');
    if (type !== opcodes.function) fail('ERR given type is not a function');
    if (input.string(text) < 0) fail('ERR Failed loading library code');
    codes.push(latin1(text.bytes, text.start, text.end));
  }
  return codes;
}
