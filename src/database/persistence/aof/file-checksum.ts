/**
 * Computes the checksums with which a resume point identifies the contents of an AOF. Files are
 * read in pieces, so that clients are served in between.
 *
 * `done` may be called synchronously. It receives undefined if the file cannot be read.
 */
import { latin1Bytes } from '../../../common/base/bytes.ts';
import { Crc64 } from '../../../common/base/crc64.ts';
import { Failure } from '../../../common/platform/failure.ts';
import { noChecksum, readPart, trailerBytes } from '../restart/file-survey.ts';
import type { LoaderHost } from './file-loader.ts';

const pieceBytes = 1024 * 1024;

/** The CRC of a file's first `end` bytes. The loader notes these, so that little is read twice. */
export interface PrefixCrc {
  readonly end: number;
  readonly lo: number;
  readonly hi: number;
}

interface FileRange {
  readonly path: string;
  readonly start: number;
  /** May lie beyond the end of the file. */
  readonly end: number;
  /** The checksum of the bytes before `start`. */
  readonly crc: Crc64;
  readonly prefixes?: readonly PrefixCrc[];
}

export function checksumRange(
  host: LoaderHost,
  { crc, end, path, prefixes, start }: FileRange,
  done: (crc: Crc64 | undefined) => void,
): void {
  const stat = host.disk.statNow(path);
  const file = stat instanceof Failure ? stat : host.disk.openNow(path, 'read');
  if (stat instanceof Failure || file instanceof Failure) {
    done(undefined);
    return;
  }
  const until = Math.max(start, Math.min(end, stat.sizeBytes));
  const piece = new Uint8Array(Math.min(pieceBytes, until - start));
  const step = (at: number): void => {
    const count = Math.min(piece.length, until - at);
    const isRead = count === 0 || file.readAtNow(at, piece, 0, count) === count;
    crc.update(piece, 0, count);
    if (isRead && at + count < until) host.clock.soon(() => host.event(() => step(at + count)));
    else {
      file.closeNow();
      done(isRead ? crc : undefined);
    }
  };
  const known = prefixes?.findLast((prefix) => prefix.end > start && prefix.end <= until);
  if (known !== undefined) Object.assign(crc, { lo: known.lo, hi: known.hi });
  step(known?.end ?? start);
}

/** An RDB base is identified by its size and its own checksum, if loading verifies that. */
export function checksumBase(
  host: LoaderHost,
  file: Pick<FileRange, 'path' | 'prefixes'>,
  done: (checksum: number | undefined) => void,
): void {
  const { config, disk } = host;
  const { path } = file;
  const stat = disk.statNow(path);
  if (stat instanceof Failure) {
    done(undefined);
    return;
  }
  const { sizeBytes } = stat;
  const trailerAt = Math.max(0, sizeBytes - trailerBytes);
  const trailer = readPart(disk, path, [trailerAt, sizeBytes]);
  // The size goes before the trailer, because any data followed by its own CRC has a CRC of 0.
  const finish = (crc: Crc64 | undefined): void => {
    const bytes = latin1Bytes(`${sizeBytes}${trailer}`);
    crc?.update(bytes, 0, bytes.length);
    done(crc?.lo);
  };
  const endsWithCommand = trailer.endsWith('\r\n');
  const crc = new Crc64();
  if (config.bool('rdbchecksum') && trailer !== noChecksum && !endsWithCommand) finish(crc);
  else checksumRange(host, { ...file, crc, start: 0, end: trailerAt }, finish);
}
