/**
 * Reads and writes packet fields at fixed offsets. The fields are declared in a table, which is
 * used for both reading and writing. All numbers are big-endian.
 *
 * (1) 64-bit numbers must be safe integers. A packet with a larger value is rejected.
 */
import { latin1, writeLatin1 } from '../../../common/base/bytes.ts';
import { slotCount } from '../../../common/base/crc16.ts';

export const slotBytes = slotCount / 8;
const wordRange = 2 ** 32;

type Kind = 'u8' | 'u16' | 'u32' | 'u64' | 'text' | 'slots';

export interface Field<K extends Kind = Kind> {
  readonly kind: K;
  readonly at: number;
  readonly bytes: number;
}

export type Fields = Readonly<Record<string, Field>>;

type ValueOf<K extends Kind> = K extends 'text' ? string : K extends 'slots' ? Uint8Array : number;

/** The record type that a field table describes. */
export type RecordOf<Table extends Fields> = {
  -readonly [Name in keyof Table]: ValueOf<Table[Name]['kind']>;
};

export const u8 = (at: number): Field<'u8'> => ({ kind: 'u8', at, bytes: 1 });
export const u16 = (at: number): Field<'u16'> => ({ kind: 'u16', at, bytes: 2 });
export const u32 = (at: number): Field<'u32'> => ({ kind: 'u32', at, bytes: 4 });
export const u64 = (at: number): Field<'u64'> => ({ kind: 'u64', at, bytes: 8 });
/** A string field with one character per byte, padded with zeros. */
export const text = (at: number, bytes: number): Field<'text'> => ({ kind: 'text', at, bytes });
/** A slot bitmap field with one bit per slot, lowest slot first. */
export const slots = (at: number): Field<'slots'> => ({ kind: 'slots', at, bytes: slotBytes });

/** `slots` fields are views of the packet. The caller must copy them to keep them. */
export function readFields<Table extends Fields>(
  table: Table,
  packet: Uint8Array,
  base: number,
): RecordOf<Table> {
  const record: Record<string, number | string | Uint8Array> = {};
  for (const name in table) record[name] = readField(table[name], packet, base);
  return record as RecordOf<Table>;
}

export function writeFields<Table extends Fields>(
  table: Table,
  record: RecordOf<Table>,
  packet: Uint8Array,
  base: number,
): void {
  for (const name in table) writeField(table[name], record[name], packet, base);
}

/** Returns true if every number in the record is a safe integer. */
export function isSafe(record: Readonly<Record<string, number | string | Uint8Array>>): boolean {
  for (const name in record) {
    const value = record[name];
    if (typeof value === 'number' && !Number.isSafeInteger(value)) return false;
  }
  return true;
}

function readField({ at, bytes, kind }: Field, packet: Uint8Array, base: number) {
  const start = base + at;
  if (kind === 'slots') return packet.subarray(start, start + bytes);
  if (kind === 'text') {
    let end = start;
    while (end < start + bytes && packet[end] !== 0) end++;
    return latin1(packet, start, end);
  }
  return readNumber(packet, start, bytes);
}

function writeField(
  { at, bytes, kind }: Field,
  value: number | string | Uint8Array,
  packet: Uint8Array,
  base: number,
): void {
  const start = base + at;
  if (typeof value === 'number') writeNumber(packet, start, bytes, value);
  else if (typeof value === 'string') writeLatin1(value.slice(0, bytes), packet, start);
  else if (kind === 'slots') packet.set(value, start);
}

export function readNumber(packet: Uint8Array, at: number, bytes: number): number {
  if (bytes === 8) return readNumber(packet, at, 4) * wordRange + readNumber(packet, at + 4, 4);
  let value = 0;
  for (let i = at; i < at + bytes; i++) value = (value << 8) | packet[i];
  return value >>> 0;
}

export function writeNumber(packet: Uint8Array, at: number, bytes: number, value: number): void {
  if (bytes === 8) {
    writeNumber(packet, at, 4, Math.floor(value / wordRange));
    writeNumber(packet, at + 4, 4, value);
    return;
  }
  // `| 0` truncates the value to 32 bits.
  for (let i = at + bytes - 1, left = value | 0; i >= at; i--, left >>= 8) packet[i] = left;
}
