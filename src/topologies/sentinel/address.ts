/**
 * Server addresses: the host as it was given, and its resolved IP address. Both are kept because
 * other Sentinels may know the same server by either one.
 */
import { asciiLower } from '../../common/base/ascii.ts';

export interface Address {
  /** A host name or an IP address. */
  readonly host: string;
  /** The resolved IP address. Empty while the host name cannot be resolved. */
  readonly ip: string;
  readonly port: number;
}

const hostBytesMax = 255;

/** Returns true if `text` is safe to use as a host in hello messages and sentinel.conf. */
export function isHost(text: string): boolean {
  return text.length <= hostBytesMax && /^[\w.:%-]+$/.test(text);
}

export function isPort(port: number): boolean {
  return Number.isInteger(port) && port >= 0 && port <= 65_535;
}

export function isSameAddress(one: Address, other: Address): boolean {
  if (one.port !== other.port) return false;
  const isSameIp = one.ip !== '' && one.ip === other.ip;
  return isSameIp || asciiLower(one.host) === asciiLower(other.host);
}
