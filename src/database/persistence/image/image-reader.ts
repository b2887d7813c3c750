/**
 * Reads the file of a restart image (format.ts) into new memory, and verifies all of it. It changes
 * nothing in the server, so a failure leaves nothing to undo.
 *
 * The pieces are read through several descriptors at once. The system's threads then provide the
 * memory and copy into it, while this thread computes the CRCs.
 */

import { isAllocationFailure, systemMemory } from '../../../common/base/system-memory.ts';
import type { Disk, File } from '../../../common/platform/disk.ts';
import { type Done, Failure } from '../../../common/platform/failure.ts';
import { forEachParallel } from '../../../common/platform/parallel.ts';
import type { AdviseHugePages } from '../../../storage/memory/huge-pages.ts';
import { bytesIn, newChunks, piecesOf } from '../../../storage/memory/page-image.ts';
import { decodeState } from '../../../storage/memory/saved-state.ts';
import {
  crcBytes,
  type ImageLabel,
  type ImageState,
  partBytesMax,
  partCrc,
  readHead,
} from './format.ts';

const lanes = 3;
/** The address space that the arena keeps free (memory/headroom.ts). */
const reserveBytes = 192 * 1024 * 1024;
const noMemory = new Failure('ENOMEM', 'Cannot allocate memory');
const damaged = new Failure('EIO', 'it is damaged');

export interface ImageFile {
  readonly path: string;
  readonly sizeBytes: number;
  readonly head: Uint8Array;
  readonly label: ImageLabel;
}

export interface ImageContents {
  readonly state: ImageState;
  /** By chunk number. */
  readonly memory: (SharedArrayBuffer | undefined)[];
  readonly rdb: Uint8Array;
}

export interface ReaderHost {
  readonly disk: Disk;
  readonly adviseHugePages: AdviseHugePages | undefined;
  /** Is told of each part that was read. */
  progress(bytes: number): void;
}

/** Where a part is in the file, and where it belongs in memory. */
interface Part {
  readonly position: number;
  readonly target: Uint8Array;
  /** Its CRC as the file states it. */
  readonly sum: Uint8Array;
}

/** Reads the label. */
export function openImage(disk: Disk, path: string): ImageFile | Failure {
  const stat = disk.statNow(path);
  if (stat instanceof Failure) return stat;
  const file = stat.kind === 'file' ? disk.openNow(path, 'read') : damaged;
  if (file instanceof Failure) return file;
  const found = readHead(file);
  file.closeNow();
  return found === undefined ? damaged : { ...found, path, sizeBytes: stat.sizeBytes };
}

/** `done` may be called synchronously. */
export function readImage(host: ReaderHost, image: ImageFile, done: Done<ImageContents>): void {
  const file = host.disk.openNow(image.path, 'read');
  const planned = file instanceof Failure ? file : withMemory(() => plan(host, image, file));
  if (!(file instanceof Failure)) file.closeNow();
  if (planned instanceof Failure) {
    done(planned);
    return;
  }
  const { parts, ...contents } = planned;
  // Two threads that fault in the same huge page would both clear one.
  const share = Math.ceil(parts.length / lanes);
  const runs = Array.from({ length: lanes }, (_, i) => parts.slice(i * share, (i + 1) * share));
  const run = (some: readonly Part[], ended: Done<undefined>) =>
    readParts(host, image, some, ended);
  forEachParallel(runs, { atOnce: lanes, run }, (failed) => done(failed ?? contents));
}

function withMemory<Result>(allocate: () => Result): Result | Failure {
  try {
    return allocate();
  } catch (error) {
    if (isAllocationFailure(error)) return noMemory;
    throw error;
  }
}

/** Reads the state, and allocates the memory for the other parts. */
function plan(host: ReaderHost, { head, label, sizeBytes }: ImageFile, file: File) {
  const encoded = new Uint8Array(label.stateBytes);
  if (file.readAtNow(head.length, encoded, 0, encoded.length) !== encoded.length) return damaged;
  // The number of CRCs follows from the state, so the state's CRC is the last one.
  const stateSum = new Uint8Array(crcBytes);
  file.readAtNow(sizeBytes - crcBytes, stateSum, 0, crcBytes);
  if (!isIntact(head, { target: encoded, sum: stateSum })) return damaged;
  const state = decodeState<ImageState>(encoded.buffer);
  const pieces = piecesOf(state.arena);
  const sums = new Uint8Array(crcBytes * (pieces.length + 2));
  let position = head.length + encoded.length;
  const rdbBytes = sizeBytes - sums.length - position - bytesIn(pieces);
  if (rdbBytes <= 0 || rdbBytes > partBytesMax) return damaged;
  file.readAtNow(sizeBytes - sums.length, sums, 0, sums.length);
  const { chunks } = state.arena.paged;
  const chunkBytes = chunks.reduce((sum, chunk) => sum + (chunk?.byteLength ?? 0), 0);
  if (!systemMemory.obtains(chunkBytes + rdbBytes, reserveBytes)) return noMemory;
  const memory = newChunks(state.arena, host.adviseHugePages);
  const rdb = new Uint8Array(rdbBytes);
  const targets = pieces.map(
    ({ chunk, end, start }) => new Uint8Array(memory[chunk]!, start, end - start),
  );
  const parts = [...targets, rdb].map((target, i): Part => {
    position += target.length;
    return { position: position - target.length, target, sum: sums.subarray(i * crcBytes) };
  });
  return { memory, parts, rdb, state };
}

function readParts(
  { disk, progress }: ReaderHost,
  { head, path }: ImageFile,
  parts: readonly Part[],
  done: Done<undefined>,
): void {
  const file = disk.openNow(path, 'read');
  if (file instanceof Failure) {
    done(file);
    return;
  }
  let failed: Failure | undefined;
  const read = (index: number): void => {
    const part = parts.at(index);
    if (part === undefined || failed !== undefined) {
      file.close(() => done(failed));
      return;
    }
    const { position, target } = part;
    file.readAt(position, target, 0, target.length, (count) => {
      read(index + 1);
      if (count instanceof Failure) failed ??= count;
      else if (count !== target.length || !isIntact(head, part)) failed ??= damaged;
      progress(target.length);
    });
  };
  read(0);
}

function isIntact(head: Uint8Array, { sum, target }: Omit<Part, 'position'>): boolean {
  const crc = partCrc(head);
  crc.update(target, 0, target.length);
  return crc.matches(sum, 0);
}
