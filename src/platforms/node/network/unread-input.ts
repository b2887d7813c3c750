/** Takes the input out of a socket that is about to close: invariant (10) in `network.ts`. */
import { readSync } from 'node:fs';
import { Failure } from '../../../common/platform/failure.ts';
import { attempt } from '../failures.ts';

const pieceBytes = 64 * 1024;
/** A socket holds about 200 KB by default. A peer that has only stopped reading can send more. */
const piecesMax = 256;

/** Returns nothing for a descriptor of -1, which is all that Windows provides. */
export function unreadInput(descriptor: number): Uint8Array[] {
  const pieces: Uint8Array[] = [];
  while (pieces.length < piecesMax) {
    const piece = new Uint8Array(pieceBytes);
    const length = attempt(() => readSync(descriptor, piece));
    if (length instanceof Failure || length === 0) break;
    pieces.push(piece.subarray(0, length));
  }
  return pieces;
}
