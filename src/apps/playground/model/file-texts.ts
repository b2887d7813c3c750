/** What the page says about a file that it has opened, or could not open. */
import { bytes, day, grouped, timeOfDay } from '../../../common/replies/units.ts';
import type { LoadedFile, Opened, Selection } from './messages.ts';

export interface NamedFile {
  readonly name: string;
  readonly size: number;
}

/** The products behind module types that Starling lacks, by the name of the type. */
const products: ReadonlyMap<string, string> = new Map([
  ['graphdata', 'RedisGraph or FalkorDB'],
  ['graphmeta', 'RedisGraph or FalkorDB'],
  ['AI__MODEL', 'RedisAI'],
  ['AI_TENSOR', 'RedisAI'],
  ['AI_SCRIPT', 'RedisAI'],
]);

const keysOf = (count: number): string => `${grouped(count)} ${count === 1 ? 'key' : 'keys'}`;

export function loadedText({ keys }: Opened, { name, size }: NamedFile): string {
  return `Loaded ${keysOf(keys)} from ${name} (${bytes(size)}).`;
}

const timeText = (ms: number): string => `${day(ms)} ${timeOfDay(ms)}`;

/** Returns the file's format, its writer and its date. */
export function originText({ clockMs, format, head, modifiedMs }: LoadedFile): string {
  const { rdbVersion, savedMs, writer } = head;
  const rdb = `RDB version ${rdbVersion}`;
  const aof = rdbVersion === 0 ? 'An AOF' : `An AOF that begins with a snapshot of ${rdb}`;
  const kind = `${format === 'aof' ? aof : rdb}${writer === '' ? '' : ` (${writer})`}`;
  const time = timeText(clockMs);
  if (format === 'aof') {
    const when = clockMs < modifiedMs ? `${time}, just before the first TTL ends` : 'that time';
    const modified = timeText(modifiedMs);
    return `${kind}, modified ${modified}. The clock stands at ${when}, so no key expires.`;
  }
  return savedMs === 0
    ? `${kind}. It has no date, so the clock stands at its modification time, ${time}.`
    : `${kind}, saved ${time}. The clock stands at that time, so no key expires.`;
}

/** Returns what was left out or may be wrong, or ''. */
export function warningText(loaded: LoadedFile, { ignored, is, parts }: Selection): string {
  const { clockMs, expiredKeys, format, head, modifiedMs, unreadBytes } = loaded;
  const last = parts?.findLast(({ file }) => file.size > 0)?.file.name ?? 'the file';
  const tail = `Left out the last ${bytes(unreadBytes)} of ${last}`;
  const emptyBase = parts?.find(({ file, isBase }) => isBase && file.size === 0)?.file.name;
  const isRenamedBase = is === 'single file' && head.isAofBase && format === 'rdb';
  const isClockEstimated = format === 'aof' && modifiedMs - clockMs >= 1000;
  const warnings = [
    expiredKeys > 0 && `Left out ${keysOf(expiredKeys)} that had already expired at that time.`,
    unreadBytes > 0 && format === 'aof' && `${tail}: an incomplete command or transaction.`,
    unreadBytes > 0 && format === 'rdb' && `${tail}, which follow the end of the snapshot.`,
    emptyBase !== undefined &&
      `${emptyBase} is empty. Unless the database was empty when it was written, keys are missing.`,
    ignored.length > 0 && `Left out ${ignored.join(', ')}, which the manifest does not use.`,
    (is === 'only a base' || isRenamedBase) &&
      'This is only the base of an AOF. For the later writes, choose all files of its directory.',
    is === 'unlisted parts' && 'A part may be missing. To check that, also choose the manifest.',
    isClockEstimated && 'The time of the last write is unknown, so TTLs are approximate.',
  ];
  return warnings.filter(Boolean).join(' ');
}

export function memoryNote(file: LoadedFile | undefined): string {
  const own = 'These are the sizes in Starling, which differ from those in Redis and Valkey.';
  const used = file?.head.usedBytes ?? 0;
  const writer = 'The server that saved the file used';
  return used === 0 ? own : `${own} ${writer} ${bytes(used)} in all, including its overhead.`;
}

/** `message` is the error of the server's start. */
export function failureText({ file, parts = [] }: Selection, message: string): string {
  // The name of a base can be the start of the other names, so the longest one counts.
  const names = parts.map((part) => part.file.name).sort((a, b) => b.length - a.length);
  const name = names.find((one) => message.includes(one)) ?? file.name;
  const [, cause] = /^The database could not be opened: (.*)/s.exec(message) ?? [];
  if (cause === undefined) return `${name} could not be opened. ${message}`;
  if (cause.includes('Wrong signature')) return `${name} is not an RDB file or an AOF.`;
  // The server's own advice names a directive, which a visitor cannot set.
  const [, version] = /Can't handle RDB format version (\d+)/.exec(cause) ?? [];
  const advice = 'If a newer Redis or Valkey wrote it, try a newer version of Starling.';
  if (version !== undefined) {
    return `${name} has RDB version ${version}, which the playground cannot read. ${advice}`;
  }
  const [, type, encoding] =
    /no matching module '(.*?)'( for encoding version \d+)?/.exec(cause) ?? [];
  if (type !== undefined) {
    const product = products.has(type) ? ` (${products.get(type)})` : '';
    const what = `${name} has a key of the module type "${type}"${product}`;
    if (encoding !== undefined)
      return `${what} in an encoding that Starling cannot read. ${advice}`;
    return `${what}, which Starling does not have. Save a copy without such keys to see the rest.`;
  }
  const [, command] = /Unknown command '(.*?)' reading the append only/.exec(cause) ?? [];
  if (command !== undefined) {
    return `${name} has the command ${command}, which Starling does not have. It may be a module's.`;
  }
  // The server's log, which follows that of Redis, has the specific reason at its end.
  const reason = cause.replace(/^.*-> /s, '');
  return `${name} is damaged, incomplete or in an unsupported format: ${reason}`;
}
