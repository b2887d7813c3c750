/**
 * Keeps the shapes of objects stable. V8 discards optimized code when the code meets a new shape,
 * or when the last object of a shape is collected (docs/decisions/network.md).
 */

const kept: object[] = [];

/** Keeps the shape of a class whose instances are all short-lived. */
export function keepShape(instance: object): void {
  kept.push(instance);
}

/** Returns an empty array for objects. V8 would create `[]` for integers, and change it later. */
export function objectArray<T>(): T[] {
  const array: unknown[] = [null];
  array.pop();
  return array as T[];
}

/** Like `objectArray`, with `length` elements that are undefined. */
export function emptySlots<T>(length: number): (T | undefined)[] {
  const slots = objectArray<T | undefined>();
  while (slots.length < length) slots.push(undefined);
  return slots;
}
