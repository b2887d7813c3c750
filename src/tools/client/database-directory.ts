/** Finds an embedded database for the tools. Strings hold one character per byte. */
import { byteText, unicodeText } from '../../base/byte-text.ts';
import { isDatabaseDirectory, socketAddress } from '../../local-socket/address.ts';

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

/** In an address with port 0, the host may be the directory of an embedded database. */
export function socketOfAddress(address: {
  readonly host: string;
  readonly port: number;
}): string | undefined {
  return address.port === 0 ? socketOfDirectory(address.host) : undefined;
}
