/**
 * In Raft mode, an index that was created with SKIPINITIALSCAN holds a *subset* of its keys: those
 * that were written since. Snapshots list these keys, so that a member that rebuilds the index does
 * not add the others. The list is saved in pieces:
 *
 *   piece = (length of a key as a 32-bit little-endian integer, the key)...
 */
import { latin1, textBytesMax, writeLatin1 } from '../../../../common/base/bytes.ts';
import type { IndexEntry } from './catalog.ts';

const pieceBytes = 1024 * 1024;
const lengthBytes = 4;

/** A key may occur twice. */
export function* subsetKeys({ content, subset = [] }: IndexEntry): Generator<string> {
  yield* subset;
  if (content === undefined) return;
  const { documents } = content;
  for (let slot = 0; slot < documents.slotsEnd; slot++) {
    if (documents.idOf(slot) !== 0) yield documents.key(slot);
  }
}

/** Returns at least one piece, so that an empty subset is saved too. */
export function subsetPieces(entry: IndexEntry): Uint8Array[] {
  const pieces: Uint8Array[] = [];
  let keys: string[] = [];
  let bytes = 0;
  for (const key of subsetKeys(entry)) {
    keys.push(key);
    bytes += lengthBytes + key.length;
    if (bytes < pieceBytes) continue;
    pieces.push(pieceOf(keys, bytes));
    keys = [];
    bytes = 0;
  }
  return [...pieces, pieceOf(keys, bytes)];
}

function pieceOf(keys: readonly string[], bytes: number): Uint8Array {
  const piece = new Uint8Array(bytes);
  const view = new DataView(piece.buffer);
  let at = 0;
  for (const key of keys) {
    view.setUint32(at, key.length, true);
    at = writeLatin1(key, piece, at + lengthBytes);
  }
  return piece;
}

/** Returns false if the piece is malformed. */
export function loadSubset(entry: IndexEntry, piece: Uint8Array): boolean {
  const view = new DataView(piece.buffer, piece.byteOffset, piece.length);
  entry.subset ??= [];
  for (let at = 0; at < piece.length;) {
    const start = at + lengthBytes;
    at = start > piece.length ? start : start + view.getUint32(at, true);
    if (at > piece.length || at - start > textBytesMax) return false;
    entry.subset.push(latin1(piece, start, at));
  }
  return true;
}
