/** Equality and ordering of JSON values, for JSONPath filters and JSON.ARRINDEX. */
import { bytesEqual, compareBytes, latin1 } from '../../../common/base/bytes.ts';
import type { JsonKind, JsonNode } from './node.ts';

export function isNumeric(kind: JsonKind): boolean {
  return kind === 'integer' || kind === 'number';
}

/**
 * Tests deep equality. The order of members does not matter, and an integer never equals a float.
 * Members are looked up by name in `stored`, and only objects in the arena (the memory that holds
 * the data set) can have a hash index to speed up that lookup. So if only one of the two values is
 * in the arena, pass that value as `stored`.
 */
export function areEqual(stored: JsonNode, other: JsonNode): boolean {
  const { kind } = stored;
  if (kind !== other.kind) return false;
  if (kind === 'number') return stored.number() === other.number();
  if (kind !== 'array' && kind !== 'object') {
    return bytesEqual(stored.bytes, stored.start, stored.end, other.bytes, other.start, other.end);
  }
  // Equal values can differ in size only because floats can be spelled differently. The size check
  // rejects a much larger `other` early, so that it is not scanned for every small `stored`.
  if (other.textBytes > 8 * stored.textBytes || stored.count() !== other.count()) return false;
  let element = kind === 'array' ? stored.first() : undefined;
  for (let child = other.first(); child !== undefined; child = child.next()) {
    const counterpart = element ?? stored.member(child.quotedName());
    if (counterpart === undefined || !areEqual(counterpart, child)) return false;
    element = element?.next();
  }
  return true;
}

/** Returns a negative number, 0 or a positive number, or NaN if the values are not comparable. */
export function compareScalars(a: JsonNode, b: JsonNode): number {
  const { kind } = a;
  if (isNumeric(kind) && isNumeric(b.kind)) {
    const difference = a.number() - b.number();
    const isRounded = difference === 0 && !Number.isSafeInteger(a.number());
    if (!isRounded || kind !== 'integer' || b.kind !== 'integer') return difference;
    return Number(exactInteger(a) - exactInteger(b));
  }
  if (kind !== b.kind) return Number.NaN;
  if (kind === 'boolean') return Number(a.boolean()) - Number(b.boolean());
  if (kind !== 'string') return kind === 'null' ? 0 : Number.NaN;
  const [left, right] = [a.string(), b.string()];
  return compareBytes(left, 0, left.length, right, 0, right.length);
}

export function exactInteger({ bytes, end, start }: JsonNode): bigint {
  return BigInt(latin1(bytes, start, end));
}
