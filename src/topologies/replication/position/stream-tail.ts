/**
 * The file that holds the end of the replication stream. It is saved at shutdown. With it, lagging
 * replicas can resync partially after the restart, and the server can still find any writes that a
 * new primary lacks.
 *
 *   starling-stream <id> <offset> <own since> <first> <database> <id>:<to>,… <sum>\n
 *   the bytes of the stream from <first> to <offset>
 *
 * (1) The file is valid only for the data set at exactly this replication ID and offset.
 * (2) `first` is the offset at which a command or transaction starts, and `database` is the
 *     database selected at that offset.
 */
import { latin1, latin1Bytes } from '../../../common/base/bytes.ts';
import { Crc64 } from '../../../common/base/crc64.ts';
import { type Backlog, bytesFrom } from '../backlog.ts';
import { parsePosition } from '../lost-writes/changed-keys.ts';
import type { Landmarks, StreamPosition } from '../lost-writes/lost-writes.ts';

export interface StreamTail {
  readonly end: StreamPosition;
  /**
   * The offset at which this server began to write the stream itself, or undefined if it received
   * the stream from a primary.
   */
  readonly ownSince: number | undefined;
  /** The database selected at the start of `bytes`. Negative if the first command is a SELECT. */
  readonly database: number;
  /** Former replication IDs, each valid up to an offset. */
  readonly names: readonly StreamPosition[];
  readonly bytes: Uint8Array;
}

/** At most this much of the stream is saved. */
const bytesMax = 16 * 1024 * 1024;
const sumBytes = 8;
const headPattern =
  /^starling-stream ([0-9a-f]{40}) (\d{1,16}) (-1|\d{1,16}) (\d{1,16}) (-?\d{1,9}) ([0-9a-f:,]*) ([0-9a-f]{16})$/;

export interface TailSource extends Pick<StreamTail, 'names' | 'ownSince'> {
  readonly id: string;
  readonly backlog: Backlog;
  readonly landmarks: Landmarks;
}

/** Returns the file's contents for the current end of the stream. */
export function tailText({ backlog, id, landmarks, names, ownSince }: TailSource): string {
  const { end } = backlog;
  landmarks.trim(Math.max(backlog.start, end - bytesMax));
  const { database, offset: first } = landmarks.near(backlog.start) ?? {
    database: -1,
    offset: end,
  };
  const bytes = bytesFrom(backlog, first);
  const named = names.map((name) => `${name.id}:${name.offset}`).join(',');
  const head = `starling-stream ${id} ${end} ${ownSince ?? -1} ${first} ${database} ${named}`;
  return `${head} ${sumOf(head, bytes)}\n${latin1(bytes, 0, bytes.length)}`;
}

/** Parses the file. Returns undefined if it is invalid or truncated. */
export function readTail(text: string): StreamTail | undefined {
  const headEnd = text.indexOf('\n');
  const found = headPattern.exec(text.slice(0, Math.max(0, headEnd)));
  if (found === null) return undefined;
  const [, id, , , , , named, sum] = found;
  const [offset, ownSince, first, database] = found.slice(2, 6).map(Number);
  const bytes = latin1Bytes(text.slice(headEnd + 1));
  const head = text.slice(0, headEnd - sum.length - 1);
  if (bytes.length !== offset - first || sumOf(head, bytes) !== sum) return undefined;
  const names = named.split(',').map(parsePosition);
  return {
    end: { id, offset },
    ownSince: ownSince < 0 ? undefined : ownSince,
    database,
    names: names.filter((name) => name !== undefined),
    bytes,
  };
}

function sumOf(head: string, bytes: Uint8Array): string {
  const crc = new Crc64();
  const headBytes = latin1Bytes(head);
  crc.update(headBytes, 0, headBytes.length);
  crc.update(bytes, 0, bytes.length);
  const sum = new Uint8Array(sumBytes);
  crc.write(sum, 0);
  return [...sum].map((byte) => byte.toString(16).padStart(2, '0')).join('');
}
