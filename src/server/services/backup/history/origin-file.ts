/**
 * The file `.DBFILENAME.history`, which names the history of the data in a server's directory, and
 * the place at which it was written. See docs/formats/backup.md.
 */
import type { Disk } from '../../../../common/platform/disk.ts';
import { Failure } from '../../../../common/platform/failure.ts';
import { type Origin, originText, parseOrigin } from './records.ts';

export interface OriginFile {
  readonly origin: Origin;
  /** The host name and the path. It is empty until a server has used a restored directory. */
  readonly place: string;
  /** The directory's inode number and creation time. Some systems lack one, or change it. */
  readonly inode: string;
  readonly created: string;
  /** When the file was written: at the start of the server's last run, or at its end. */
  readonly writtenMs: number;
}

const pattern = /^origin (\w+)\nplace (.*)\ndirectory (\d*) (\d*)\nwritten (\d+)\n/;

export function originPath(directory: string, rdbName = 'dump.rdb'): string {
  return `${directory}/.${rdbName}.history`;
}

export function readOriginFile(disk: Disk, path: string): OriginFile | undefined {
  const text = disk.loadTextNow(path);
  const found = text instanceof Failure ? null : pattern.exec(text);
  const [, first = '', place, inode, created, writtenMs] = found ?? [];
  const origin = parseOrigin(first);
  return origin && { origin, place, inode, created, writtenMs: Number(writtenMs) };
}

export function writeOriginFile(
  disk: Disk,
  path: string,
  file: Pick<OriginFile, 'origin'> & Partial<OriginFile>,
): Failure | undefined {
  const { created = '', inode = '', origin, place = '', writtenMs = 0 } = file;
  return disk.replaceTextNow(
    path,
    `origin ${originText(origin)}\nplace ${place}\ndirectory ${inode} ${created}\n` +
      `written ${Math.floor(writtenMs)}\n`,
  );
}
