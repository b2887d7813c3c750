/** Finds an embedded database for the tools. Strings hold one character per byte. */

import { byteText, unicodeText } from '../../common/base/byte-text.ts';
import { isDatabaseDirectory, socketAddress } from '../../host/local-socket.ts';
import { UsageError } from '../cli/usage-error.ts';

/** Returns the socket of the database in a directory, or undefined if it has none for this user. */
export function socketOfDirectory(directory: string): string | undefined {
  const path = unicodeText(directory);
  if (path === '' || !isDatabaseDirectory(path)) return undefined;
  try {
    return byteText(socketAddress(path));
  } catch {
    return undefined;
  }
}

/** For `--dir`. */
export function requireSocketOfDirectory(directory: string): string {
  const path = socketOfDirectory(directory);
  if (path !== undefined) return path;
  throw new UsageError(`${directory} is not the directory of an embedded database of this user.`);
}
