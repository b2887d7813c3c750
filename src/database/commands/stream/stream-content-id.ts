/** The idempotent ID that XADD with IDMPAUTO derives from the fields of an entry. */
import { copyBytes } from '../../../common/base/bytes.ts';
import { xxh3, xxh128 } from '../../../common/base/xxh3.ts';
import type { Name } from '../../../storage/values/stream/stream-producers.ts';
import type { Args } from '../../engine/args.ts';

const halfBytes = 8;
const scratch = new Uint8Array(2 * halfBytes);
const view = new DataView(scratch.buffer);
const shortPair = new Uint8Array(1024);
const totals = new BigUint64Array(4);

/**
 * Returns a 16-byte ID for the field-value pairs that start at argument `first`. The order of the
 * pairs does not affect the ID. The ID must equal the one that Redis computes, so that a retry is
 * recognized after a migration or a failover between Redis and Starling.
 */
export function contentId(args: Args, first: number): Name {
  totals.fill(0n);
  for (let i = first; i + 1 < args.count; i += 2) {
    const fieldBytes = args.length(i);
    const length = fieldBytes + halfBytes + args.length(i + 1);
    const pair = length <= shortPair.length ? shortPair : new Uint8Array(length);
    copyBytes(args.bytes, args.start(i), args.end(i), pair, 0);
    for (let at = 0, rest = fieldBytes; at < halfBytes; rest >>>= 8) pair[fieldBytes + at++] = rest;
    copyBytes(args.bytes, args.start(i + 1), args.end(i + 1), pair, fieldBytes + halfBytes);
    const hash = xxh128(pair, length);
    totals[0] += hash[0];
    totals[1] += hash[1];
    totals[2] ^= hash[0];
    totals[3] ^= hash[1];
  }
  const [sumLow, sumHigh, xorLow, xorHigh] = totals;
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
