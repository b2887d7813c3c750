/** The idempotent ID that XADD with IDMPAUTO derives from the fields of an entry. */
import { xxh3, xxh128 } from '../../base/xxh3.ts';
import type { Args } from '../../engine/args.ts';
import type { Name } from '../../values/stream/stream-producers.ts';

const halfBytes = 8;
const scratch = new Uint8Array(2 * halfBytes);
const view = new DataView(scratch.buffer);

/**
 * Returns a 16-byte ID for the field-value pairs that start at argument `first`. The order of the
 * pairs does not affect the ID. The ID must equal the one that Redis computes, so that a retry is
 * recognized after a migration or a failover between Redis and Starling.
 */
export function contentId(args: Args, first: number): Name {
  let [sumLow, sumHigh, xorLow, xorHigh] = [0n, 0n, 0n, 0n];
  for (let i = first; i + 1 < args.count; i += 2) {
    const fieldBytes = args.length(i);
    const pair = new Uint8Array(fieldBytes + halfBytes + args.length(i + 1));
    pair.set(args.slice(i));
    for (let at = 0; at < 4; at++) pair[fieldBytes + at] = fieldBytes >>> (8 * at);
    pair.set(args.slice(i + 1), fieldBytes + halfBytes);
    const [low, high] = xxh128(pair);
    sumLow += low;
    sumHigh += high;
    xorLow ^= low;
    xorHigh ^= high;
  }
  return joined(sumLow ^ rotatedLeft(xorHigh), sumHigh ^ rotatedLeft(xorLow), true);
}

/**
 * Returns the ID as earlier releases of Starling derived it. Files and streams written by those
 * releases contain such IDs.
 */
export function legacyContentId(args: Args, first: number): Name {
  const hashOf = (one: bigint, other: bigint): bigint =>
    xxh3(joined(one, other, false).bytes, 0, 2 * halfBytes);
  let low = 0n;
  let high = 0n;
  for (let i = first; i + 1 < args.count; i += 2) {
    const field = xxh3(args.bytes, args.start(i), args.end(i));
    const value = xxh3(args.bytes, args.start(i + 1), args.end(i + 1));
    low += hashOf(field, value);
    high += hashOf(value, field);
  }
  return joined(low, high, false);
}

function rotatedLeft(value: bigint): bigint {
  return (value << 1n) | (value >> 63n);
}

/** Concatenates the low 64 bits of both numbers. */
function joined(first: bigint, second: bigint, isLittleEndian: boolean): Name {
  view.setBigUint64(0, first, isLittleEndian);
  view.setBigUint64(halfBytes, second, isLittleEndian);
  return { bytes: scratch.slice(), start: 0, end: scratch.length };
}
