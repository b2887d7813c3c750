/** Classifies and formats the addresses of clients. */
import type { Address } from '../../common/platform/network.ts';

/** Returns true for a loopback address or a Unix socket. */
export function isLocalAddress(address: Address): boolean {
  if (address.kind === 'unix') return true;
  const host = address.host.startsWith('::ffff:') ? address.host.slice(7) : address.host;
  return host === '::1' || host.startsWith('127.');
}

export function addressText(address: Address): string {
  if (address.kind === 'unix') return `${address.path}:0`;
  const host = address.host.includes(':') ? `[${address.host}]` : address.host;
  return `${host}:${address.port}`;
}
