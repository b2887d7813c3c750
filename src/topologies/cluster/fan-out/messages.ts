/**
 * Decodes and validates the requests and results that nodes exchange for a query over all shards.
 * The decoders return undefined for invalid input.
 */
import { slotCount } from '../../../common/base/crc16.ts';
import { decodePlain, type Meter } from './plain-data.ts';
import type { OpenSlot, ShardRequest, ShardResult } from './shard.ts';

type Unchecked<T> = { readonly [Name in keyof T]?: unknown };

export function decodeRequest(bytes: Uint8Array): ShardRequest | undefined {
  const request: Unchecked<ShardRequest> = decodeObject(bytes);
  const { database, imports = [], user = '' } = request;
  const isValid =
    isBelow(database, 2 ** 31) && typeof user === 'string' && isListOf(imports, isOpenSlot);
  return isValid ? (request as ShardRequest) : undefined;
}

export function decodeResult<Part>(
  bytes: Uint8Array,
  meter?: Meter,
): ShardResult<Part> | undefined {
  const result: Unchecked<ShardResult<Part>> = decodeObject(bytes, meter);
  const isRange = (range: unknown) => isListOf(range, isSlot) && range.length === 2;
  const isValid = isListOf(result.slots, isRange) && isListOf(result.migrating, isOpenSlot);
  return isValid ? (result as ShardResult<Part>) : undefined;
}

function decodeObject(bytes: Uint8Array, meter?: Meter): object {
  try {
    return new Object(decodePlain(bytes, meter));
  } catch (error) {
    if (error instanceof RangeError) return {};
    throw error;
  }
}

function isOpenSlot(value: unknown): boolean {
  const { keys, slot, sourceId, targetId }: Unchecked<OpenSlot> = new Object(value);
  const isText = (text: unknown) => typeof text === 'string';
  return isSlot(slot) && isText(sourceId) && isText(targetId) && isListOf(keys, isText);
}

function isListOf(value: unknown, isItem: (item: unknown) => boolean): value is unknown[] {
  return Array.isArray(value) && value.every(isItem);
}

function isSlot(value: unknown): boolean {
  return isBelow(value, slotCount);
}

function isBelow(value: unknown, limit: number): boolean {
  return typeof value === 'number' && Number.isInteger(value) && value >= 0 && value < limit;
}
