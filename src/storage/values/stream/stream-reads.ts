/**
 * Computes a consumer group's `entries-read` and lag. Both are exact if no entry was deleted from
 * the unread part of the stream. Otherwise they are estimated or unknown.
 */
import type { View } from '../../memory/view.ts';
import { Id } from '../../structures/id.ts';
import { lengthIndex, streamWords } from './stream-cursor.ts';
import { groupWords } from './stream-groups.ts';
import { idAt, int64At } from './stream-words.ts';

/** Marks a count that cannot be determined. */
export const unknownReads = -1n;

const first = new Id();
const last = new Id();
const deleted = new Id();

/** Returns true if an entry at or after `id` might have been deleted. */
export function hasDeletedFrom(view: View, root: number, id: Id): boolean {
  idAt(view, root, streamWords.deletedId, deleted);
  if (view.f64(root, lengthIndex) === 0 || deleted.isZero) return false;
  if (idAt(view, root, streamWords.firstId, first).compare(deleted) > 0) return false;
  return id.compare(deleted) <= 0;
}

/** Returns how many entries were ever added up to and including `id`, or `unknownReads`. */
export function readsUpTo(view: View, root: number, id: Id): bigint {
  const added = int64At(view, root, streamWords.entriesAdded);
  const length = BigInt(view.f64(root, lengthIndex));
  if (added === 0n) return 0n;
  const toLast = id.compare(idAt(view, root, streamWords.lastId, last));
  if (toLast === 0 || (length === 0n && toLast < 0)) return added;
  if (toLast > 0) return unknownReads;
  idAt(view, root, streamWords.firstId, first);
  idAt(view, root, streamWords.deletedId, deleted);
  if (!deleted.isZero && deleted.compare(first) >= 0) return unknownReads;
  const toFirst = id.compare(first);
  if (toFirst > 0) return unknownReads;
  return toFirst < 0 ? added - length : added - length + 1n;
}

/**
 * Returns the number of entries that the group has not read, or undefined if the number is unknown.
 * XSETID and ENTRIESREAD can set the counts of added and read entries to any value, so their
 * difference can overflow. The result wraps around, because clients expect a signed 64-bit integer.
 */
export function lagOf(view: View, root: number, group: number): bigint | undefined {
  const added = int64At(view, root, streamWords.entriesAdded);
  const length = BigInt(view.f64(root, lengthIndex));
  if (added === 0n || length === 0n) return 0n;
  const lastId = idAt(view, group, groupWords.lastId, new Id());
  idAt(view, root, streamWords.firstId, first);
  idAt(view, root, streamWords.deletedId, deleted);
  // Entries that were trimmed before the group read them do not count.
  if (lastId.compare(first) < 0 && deleted.compare(first) < 0) return length;
  let read = int64At(view, group, groupWords.entriesRead);
  if (read === unknownReads || hasDeletedFrom(view, root, lastId)) {
    read = readsUpTo(view, root, lastId);
    if (read === unknownReads) return undefined;
  }
  return BigInt.asIntN(64, added - read);
}
