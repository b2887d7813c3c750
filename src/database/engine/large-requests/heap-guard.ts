/**
 * Refuses a command whose arguments, kept as objects, would not fit in the heap. The limit on
 * client state is otherwise enforced between commands, which is too late if one command fills the
 * heap.
 */
import type { HeapUse } from '../../../storage/keyspace/heap-use.ts';
import type { Context } from '../context.ts';
import { fail } from '../reply-error.ts';

/** What `HeapUse` charges for one name, without its text. */
const entryBytes = 512;
/** Ordinary commands have fewer names, and keep working while others fill the heap. */
const uncheckedCountMax = 1024;
/** An upper estimate for one parsed argument of a definition, or one key of MIGRATE. */
const parsedBytes = 576;
const resultStepBytes = 1024 * 1024;
const mergingShare = 1 / 16;
const lineCosts = { line: 1024, word: 128, character: 16 };
const uncheckedTextBytesMax = 1024 * 1024;
/** A string's header, and its slot in an array. */
const stringBytes = 24;
/** A handler often makes a second string, such as the name in lower case. */
const textCopies = 2;

export const noDefinitionRoom =
  'no room for more definitions: users, scripts, functions, indexes, dictionaries and settings ' +
  'are limited to 1/4 of the JavaScript heap (raise --max-old-space-size)';

/** Call it before keeping `count` names, such as channels or watched keys. */
export function requireHeap(heap: HeapUse, count: number): void {
  const countMax = Math.floor(heap.bytesMax / entryBytes);
  if (count > countMax) {
    fail(
      `ERR too many arguments: the JavaScript heap has room for ${countMax} (raise --max-old-space-size)`,
    );
  }
  if (count > uncheckedCountMax) requireHeapBytes(heap, count * entryBytes);
}

/**
 * Like `requireHeap`, for names that are not client state and may use any free part of the heap.
 */
export function requireFreeHeap(heap: HeapUse, count: number): void {
  requireHeapBytes(heap, count * parsedBytes);
}

export function requireHeapBytes(heap: HeapUse, bytes: number): void {
  if (heap.admits(bytes)) return;
  fail(
    'ERR too many arguments: the JavaScript heap has no room for them (raise --max-old-space-size)',
  );
}

/** Call it before creating an object of about `bytesEach` for each of `count` arguments. */
export function requireHeapForObjects(
  { engine, session }: Context,
  count: number,
  bytesEach: number,
): void {
  if (count > uncheckedCountMax && !session.repeats)
    requireHeapBytes(engine.heapUse, count * bytesEach);
}

/** Call it before reading the arguments as strings. Many of the longest names fill a heap. */
export function requireHeapForText({ args, engine, session }: Context, bytesEach = 0): void {
  const textBytes = args.end(args.count - 1) - args.start(0) + args.count * stringBytes;
  const bytes = textCopies * textBytes + args.count * bytesEach;
  if (bytes > uncheckedTextBytesMax && !session.repeats) requireHeapBytes(engine.heapUse, bytes);
}

/** Call it before a client's command adds `bytes` to the definitions (`heap-use.ts`). */
export function requireDefinitionRoom(
  { engine, session }: Pick<Context, 'engine' | 'session'>,
  bytes: number,
  reserve?: 'users' | 'scripts',
): void {
  if (session.repeats || engine.heapUse.admitsDefinition(bytes, reserve)) return;
  fail(`ERR ${noDefinitionRoom}`);
}

/**
 * Estimates the heap for a line of the configuration file. A rewrite quotes the line, and then
 * parses both the old file and the new one.
 */
export function lineBytes(text: string): number {
  let bytes = lineCosts.line + lineCosts.character * text.length;
  for (let at = 0; at < text.length; at++) if (text[at] === ' ') bytes += lineCosts.word;
  return bytes;
}

/**
 * Returns a function that announces each piece of one result, and fails if the heap is full. It
 * leaves room for the arrays in which the pieces are then merged and sorted.
 */
export function resultMeter(heap: HeapUse): (bytes: number) => void {
  let heldBytes = 0;
  let allowedBytes = resultStepBytes;
  return (bytes) => {
    heldBytes += bytes;
    if (heldBytes <= allowedBytes) return;
    allowedBytes = heldBytes + resultStepBytes;
    if (heap.admits(bytes + resultStepBytes + heldBytes * mergingShare)) return;
    fail('ERR the JavaScript heap has no room for the result (raise --max-old-space-size)');
  };
}
