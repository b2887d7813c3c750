/**
 * A *mark* is a position in the AOF's first incremental file from which loading can continue, given
 * the data up to there. The commands after it repeat the selected database and the annotations, as
 * they do at the start of a file.
 */
import { Crc64 } from '../../../common/base/crc64.ts';
import type { LogCut } from '../loading.ts';
import { checksumBase, checksumRange, type PrefixCrc } from './file-checksum.ts';
import type { LoaderHost } from './file-loader.ts';
import type { Manifest } from './manifest.ts';

export interface LogMark {
  /** From `checksumBase`. */
  readonly baseChecksum: number;
  /** The position, and the CRC of the incremental file up to there. */
  readonly prefix: PrefixCrc;
  /** The `#CUT` annotations before the mark. */
  readonly cuts: readonly Omit<LogCut, 'path'>[];
}

/** Finds out whether the files still have what they had at the mark. May call `done` at once. */
export function verifyMark(
  host: LoaderHost,
  { directory, manifest, mark }: { directory: string; manifest: Manifest; mark: LogMark },
  done: (isIntact: boolean) => void,
): void {
  const { end, hi, lo } = mark.prefix;
  const path = `${directory}/${manifest.increments[0]?.name}`;
  const stat = host.disk.statNow(path);
  if (manifest.base === undefined || !('sizeBytes' in stat) || stat.sizeBytes < end) {
    done(false);
    return;
  }
  checksumBase(host, { path: `${directory}/${manifest.base.name}` }, (checksum) => {
    const compare = (crc?: Crc64): void => done(crc?.lo === lo && crc.hi === hi);
    if (checksum !== mark.baseChecksum) done(false);
    else checksumRange(host, { path, start: 0, end, crc: new Crc64() }, compare);
  });
}
