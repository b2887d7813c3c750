/**
 * Recovers the most recent changes from the AOF after a restart. This server may be the only one
 * that has these changes, and without them the backup would have a gap. The changes are split into
 * parts at the `#CUT` lines, called marks, where all servers split their changes.
 *
 *   … ∙ #CUT:c0ffee012345 ∙ SET a 1 ∙ #CUT:0123456789ab ∙ SET b 2 ∙ (the server died here)
 */

import { joinBytes } from '../../../../common/base/bytes.ts';
import type { Disk } from '../../../../common/platform/disk.ts';
import { Failure } from '../../../../common/platform/failure.ts';
import { loadedFiles } from '../../../../database/persistence/aof/manifest.ts';
import type { LogCut } from '../../../../database/persistence/loading.ts';
import type { BackupHost } from '../host.ts';
import { changesIn } from '../segment.ts';
import type { BufferedPart } from './change-buffer.ts';

export interface Recalled {
  readonly parts: readonly BufferedPart[];
  /** The changes after the last part. */
  readonly rest: Uint8Array;
}

/** Reads at most `bytesMax` bytes. Skips parts that ended more than `msMax` before the last one. */
export function recall(
  { aof, loading, platform }: BackupHost,
  { bytesMax, msMax }: { readonly bytesMax: number; readonly msMax: number },
): Recalled | undefined {
  const { cuts } = loading;
  const last = cuts.at(-1);
  const { directory, manifest } = aof.log;
  const paths = loadedFiles(manifest).map(({ name }) => directory.pathOf(name));
  const between = (from: LogCut, to?: LogCut): Uint8Array | undefined =>
    readBetween(platform.disk, paths, { from, to, bytesMax });
  const rest = last && between(last);
  if (last === undefined || rest === undefined) return undefined;
  const parts: BufferedPart[] = [];
  let left = bytesMax - rest.length;
  for (let i = cuts.length - 1; i >= 0; i--) {
    const { atMs, mark } = cuts[i];
    const bytes = i > 0 && atMs > last.atMs - msMax ? between(cuts[i - 1], cuts[i]) : undefined;
    left -= bytes?.length ?? 0;
    const isFirst = bytes === undefined || left < 0;
    // The oldest part serves only to identify the mark at which the next part starts, so it needs
    // its mark but no data.
    parts.unshift({ mark, atMs, pieces: isFirst ? [] : [bytes] });
    if (isFirst) break;
  }
  return { parts, rest };
}

interface LogRange {
  readonly from: LogCut;
  /** Undefined means the end of the AOF. */
  readonly to: LogCut | undefined;
  readonly bytesMax: number;
}

/** Returns undefined if the range is too large or cannot be read. */
function readBetween(
  disk: Disk,
  paths: readonly string[],
  { bytesMax, from, to }: LogRange,
): Uint8Array | undefined {
  const pieces: Uint8Array[] = [];
  let left = bytesMax;
  const first = paths.indexOf(from.path);
  const last = to === undefined ? paths.length - 1 : paths.indexOf(to.path);
  if (first < 0) return undefined;
  for (let i = first; i <= last; i++) {
    const path = paths[i];
    const stat = disk.statNow(path);
    const file = disk.openNow(path, 'read');
    if (file instanceof Failure) return undefined;
    const start = i === first ? from.to : 0;
    const size = stat instanceof Failure ? -1 : stat.sizeBytes;
    const length = (to !== undefined && i === last ? to.from : size) - start;
    left -= length;
    const bytes = new Uint8Array(length < 0 || left < 0 ? 0 : length);
    const count = file.readAtNow(start, bytes, 0, bytes.length);
    file.closeNow();
    if (length < 0 || left < 0 || count !== length) return undefined;
    pieces.push(bytes);
  }
  return changesIn(joinBytes(pieces));
}
