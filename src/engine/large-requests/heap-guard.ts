/**
 * Refuses a command whose arguments, kept as objects, would alone exceed the limit on client state.
 * That limit is otherwise enforced between commands, which is too late if one command fills the
 * heap.
 */
import type { HeapUse } from '../../keyspace/heap-use.ts';
import { fail } from '../reply-error.ts';

/** What `HeapUse` charges for one name, without its text. */
const entryBytes = 512;

/** Call it before keeping `count` names, such as channels or watched keys. */
export function requireHeap({ bytesMax }: HeapUse, count: number): void {
  const countMax = Math.floor(bytesMax / entryBytes);
  if (count <= countMax) return;
  fail(
    `ERR too many arguments: the JavaScript heap has room for ${countMax} (raise --max-old-space-size)`,
  );
}

/**
 * Like `requireHeap`, for names that are not client state and may use any free part of the heap.
 */
export function requireFreeHeap(heap: HeapUse, count: number): void {
  const bytes = count * entryBytes;
  if (bytes <= heap.bytesMax || heap.hasRoom(bytes)) return;
  fail(
    'ERR too many arguments: the JavaScript heap has no room for them (raise --max-old-space-size)',
  );
}
