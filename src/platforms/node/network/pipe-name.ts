/**
 * On Windows, Node uses named pipes instead of Unix sockets. A pipe has no file, so its name is
 * derived from the socket's path.
 *
 *   C:\data\redis.sock   ──▶   \\.\pipe\C:/data/redis.sock
 */
import { createHash } from 'node:crypto';
import { win32 } from 'node:path';

const pipes = '\\\\.\\pipe\\';
const isPipe = /^[\\/]{2}[.?][\\/]pipe[\\/]/i;

/** The maximum length of a pipe name, including the prefix. */
const nameLengthMax = 256;

/**
 * Returns the pipe name for a path relative to `directory`. If `path` already names a pipe, the
 * result names the same pipe.
 */
export function pipeName(directory: string, path: string): string {
  if (isPipe.test(path)) return pipes + path.slice(pipes.length);
  // The part after the prefix must not contain backslashes. Like file names, pipe names are
  // case-insensitive.
  const name = pipes + win32.resolve(directory, path).replaceAll('\\', '/');
  if (name.length <= nameLengthMax) return name;
  return pipes + createHash('sha256').update(name.toLowerCase()).digest('hex');
}
