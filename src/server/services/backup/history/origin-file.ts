/**
 * The file `.DBFILENAME.history`, which names the history of the data in a server's directory. See
 * docs/formats/backup.md.
 */
import { latin1Bytes } from '../../../../common/base/bytes.ts';
import type { Disk } from '../../../../common/platform/disk.ts';
import { Failure } from '../../../../common/platform/failure.ts';
import { Publication, writeFully } from '../../../../database/persistence/directory/publish.ts';
import { type Origin, originText, parseOrigin } from './records.ts';

export interface OriginFile {
  readonly origin: Origin;
  /** True if no server has used the data yet. The origin is then that of a history to begin. */
  readonly isPending: boolean;
  /** The tokens of the server's last signals; undefined if other servers share its history. */
  readonly tokens: readonly string[] | undefined;
  /** When the file was written. The data is at least as recent. */
  readonly writtenMs: number;
  /** Set while the backup is handed over: the other server's latest signal, and the backup. */
  readonly handover?: string | undefined;
}

export function originPath(directory: string, rdbName = 'dump.rdb'): string {
  return `${directory}/.${rdbName}.history`;
}

export function readOriginFile(disk: Disk, path: string): OriginFile | undefined {
  const text = disk.loadTextNow(path);
  if (text instanceof Failure) return undefined;
  const field = (name: string): string | undefined =>
    new RegExp(`^${name} (.*)\n`, 'm').exec(text)?.[1];
  const origin = parseOrigin(field('origin') ?? '');
  if (origin === undefined) return undefined;
  // Release 0.9.0 has no signals, and marks a pending history by an empty place.
  const signals = field('signals') ?? (field('place') === '' ? 'pending' : '');
  return {
    origin,
    isPending: signals === 'pending',
    tokens: signals === 'shared' ? undefined : (signals.match(/[0-9a-f]{8}/g) ?? []),
    writtenMs: Number(field('written')) || 0,
    handover: field('handover'),
  };
}

type Contents = Pick<OriginFile, 'origin'> & Partial<OriginFile>;

export function writeOriginFile(disk: Disk, path: string, file: Contents): Failure | undefined {
  return disk.replaceTextNow(path, textOf(file));
}

/** Like `writeOriginFile`, but leaves the fsyncs to the publication. */
export function beginOriginFile(disk: Disk, path: string, file: Contents): Publication | Failure {
  const bytes = latin1Bytes(textOf(file));
  return Publication.begin(disk, { from: `${path}.tmp`, to: path }, (to) => writeFully(to, bytes));
}

function textOf(file: Contents): string {
  const { handover, isPending, origin, tokens, writtenMs = 0 } = file;
  const signals = isPending ? 'pending' : (tokens?.join(' ') ?? 'shared');
  const rest = `written ${Math.floor(writtenMs)}\n${handover ? `handover ${handover}\n` : ''}`;
  return `origin ${originText(origin)}\nsignals ${signals}\n${rest}`;
}
