/**
 * Finds what is wrong with a message that the protocol could not have produced. Its sender has a
 * bug, or was elected by members whose directories had lost entries.
 */
import type { AppendEntries, Entry, Log, LogBase } from './protocol.ts';

/** No group holds this many elections, and terms must stay far below the largest safe integer. */
export const termLeapMax = 2 ** 32;

/** Returns true if the terms of the message's entries are in order, and none is in its future. */
export function hasOrderedTerms({ entries, prevLogTerm, term }: AppendEntries): boolean {
  let previous = prevLogTerm;
  for (const entry of entries) {
    if (!Number.isSafeInteger(entry.term) || entry.term < previous) return false;
    previous = entry.term;
  }
  return previous <= term;
}

/** Returns true if the entry can follow the log's last one. Only data moves the offset. */
export function continuesOffset({ lastOffset }: Log, { kind, offset }: Entry): boolean {
  if (kind === 'empty' || kind === 'membership') return offset === lastOffset;
  return Number.isSafeInteger(offset) && offset >= lastOffset;
}

/** Returns the first index up to `fixedIndex` at which the sender's log differs, or 0. */
export function conflictWithEntries(log: Log, fixedIndex: number, message: AppendEntries): number {
  const { entries, prevLogIndex, prevLogTerm } = message;
  if (prevLogIndex > fixedIndex) return 0;
  if (differs(log, prevLogIndex, prevLogTerm)) return prevLogIndex;
  for (const { index, term } of entries) {
    if (index > fixedIndex) break;
    if (differs(log, index, term)) return index;
  }
  return 0;
}

/** The same for a snapshot. Without a history of terms, only its last entry can be compared. */
export function conflictWithSnapshot(log: Log, fixedIndex: number, base: LogBase): number {
  if (base.index <= fixedIndex) return differs(log, base.index, base.term) ? base.index : 0;
  const theirs = base.terms?.findLast(({ index }) => index <= fixedIndex);
  const isOlder = base.term < (log.termAt(fixedIndex) ?? 0);
  return isOlder || (theirs !== undefined && differs(log, fixedIndex, theirs.term))
    ? fixedIndex
    : 0;
}

function differs(log: Log, index: number, term: number): boolean {
  return (log.termAt(index) ?? term) !== term;
}
