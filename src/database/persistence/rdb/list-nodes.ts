/**
 * Splits a list node at its boundary entries (structures/listpack-boundary.ts). Each of those
 * becomes a plain node, which has no back-length, so that every server can read the list.
 */
import { countUnknown, headerBytes } from '../../../storage/structures/listpack.ts';
import { isBoundaryEntry } from '../../../storage/structures/listpack-boundary.ts';
import {
  encodedBytes,
  entryBytes,
  string32,
  stringHeaderBytes,
  terminator,
} from '../../../storage/structures/listpack-entry.ts';
import { containerPacked, containerPlain } from '../../../storage/structures/quicklist.ts';

export interface ListNode {
  readonly container: number;
  readonly bytes: Uint8Array;
}

/** Returns the nodes that replace the valid listpack at `start`. */
export function splitNode(bytes: Uint8Array, start: number): ListNode[] {
  const nodes: ListNode[] = [];
  let from = start + headerBytes;
  let count = 0;
  for (let at = from; ; at += entryBytes(bytes, at)) {
    const isEnd = bytes[at] === terminator;
    if (!isEnd && !isBoundaryEntry(bytes, at)) {
      count++;
      continue;
    }
    if (count > 0) nodes.push(packedNode(bytes.subarray(from, at), count));
    if (isEnd) return nodes;
    const element = bytes.subarray(at + stringHeaderBytes(string32), at + encodedBytes(bytes, at));
    nodes.push({ container: containerPlain, bytes: element });
    from = at + entryBytes(bytes, at);
    count = 0;
  }
}

function packedNode(entries: Uint8Array, count: number): ListNode {
  const bytes = new Uint8Array(headerBytes + entries.length + 1);
  const header = new DataView(bytes.buffer);
  header.setUint32(0, bytes.length, true);
  header.setUint16(4, Math.min(count, countUnknown), true);
  bytes.set(entries, headerBytes);
  bytes[bytes.length - 1] = terminator;
  return { container: containerPacked, bytes };
}
