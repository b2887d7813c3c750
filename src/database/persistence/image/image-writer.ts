/**
 * Writes the file of a restart image (format.ts) in steps, from a snapshot in a job or from the
 * live arena at shutdown. The caller opens, closes and renames the file.
 */

import type { BulkItem } from '../../../storage/keyspace/auxiliary.ts';
import {
  bytesIn,
  clearFreeBlocks,
  type Piece,
  pieceBytesMax,
  piecesOf,
} from '../../../storage/memory/page-image.ts';
import { type Memory, memoryOf } from '../../../storage/memory/page-reader.ts';
import { decodeState } from '../../../storage/memory/saved-state.ts';
import type { View } from '../../../storage/memory/view.ts';
import type { ByteSink } from '../rdb/byte-sink.ts';
import { RdbWriter, type RdbWriterOptions } from '../rdb/rdb-writer.ts';
import type { Plain } from '../save-job.ts';
import { crcBytes, type ImageState, partCrc } from './format.ts';

export type ImagePlan = {
  /** From `encodeHead`. */
  readonly head: Uint8Array;
  /** An encoded `ImageState`. */
  readonly state: SharedArrayBuffer;
  readonly format: Plain<RdbWriterOptions>;
};

export interface ImageSource {
  readonly view: View;
  readonly bulk: Iterator<BulkItem>;
  /** Copies a piece to the start of `target`. Each is requested once. */
  copy(piece: Piece, target: Memory): void;
}

/** Yields the share of the pieces that has been written. */
export function* writeImage(
  { format, head, state }: ImagePlan,
  source: ImageSource,
  sink: ByteSink,
): Generator<number, void> {
  const { arena } = decodeState<ImageState>(state);
  const pieces = piecesOf(arena);
  const sums = new Uint8Array(crcBytes * (pieces.length + 2));
  let crc = partCrc(head);
  const part: ByteSink = {
    write(bytes, start, end) {
      crc.update(bytes, start, end);
      sink.write(bytes, start, end);
    },
  };
  const endPart = (index: number): void => {
    crc.write(sums, index * crcBytes);
    crc = partCrc(head);
  };
  sink.write(head, 0, head.length);
  part.write(new Uint8Array(state), 0, state.byteLength);
  endPart(pieces.length + 1);
  const copy = memoryOf(new ArrayBuffer(pieceBytesMax));
  const totalBytes = bytesIn(pieces);
  let writtenBytes = 0;
  for (const [index, piece] of pieces.entries()) {
    source.copy(piece, copy);
    clearFreeBlocks(arena, piece, copy.bytes);
    part.write(copy.bytes, 0, piece.end - piece.start);
    endPart(index);
    writtenBytes += piece.end - piece.start;
    yield writtenBytes / totalBytes;
  }
  const rdb = new RdbWriter(source.view, part, format);
  rdb.begin([], source.bulk);
  while (!rdb.step(1)) yield 1;
  endPart(pieces.length);
  sink.write(sums, 0, sums.length);
}
