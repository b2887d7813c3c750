/** Reads a whole stored file in pieces, because the file may be too large for one response. */

import { joinBytes } from '../../../common/base/bytes.ts';
import { type Done, Failure } from '../../../common/platform/failure.ts';
import type { BackupStore, StoredFile } from './store.ts';

const pieceBytes = 8 * 1024 * 1024;

export function readWholeFile(
  store: Pick<BackupStore, 'readAt'>,
  directory: string,
  { name, sizeBytes }: StoredFile,
  done: Done<Uint8Array>,
): void {
  const pieces: Uint8Array[] = [];
  const next = (at: number): void => {
    const bytesMax = Math.min(pieceBytes, Math.max(1, sizeBytes));
    store.readAt(directory, name, { at, bytesMax }, (bytes) => {
      if (bytes instanceof Failure) {
        done(bytes);
        return;
      }
      pieces.push(bytes);
      if (bytes.length === pieceBytes) next(at + bytes.length);
      else done(pieces.length === 1 ? bytes : joinBytes(pieces));
    });
  };
  next(0);
}
