/** The `host:port` addresses of members. An IPv6 address is written in brackets. */
import type { Config } from '../../../database/engine/config/config.ts';
import { parseMemberAddress } from '../../../database/engine/config/directives/raft.ts';

/** The addresses in the `raft-members` directive. */
export function listedAddresses(config: Config): string[] {
  return config.text('raft-members').split(' ');
}

export function hostAndPort(address: string): { readonly host: string; readonly port: number } {
  return parseMemberAddress(address) ?? { host: address, port: 0 };
}

/** By default, a server with a TLS port uses TLS, unless the list names its other port. */
export function usesTls(config: Config): boolean {
  const mode = config.enumeration('raft-tls');
  return mode === 'auto' ? listsTlsPorts(config) : mode !== 'no';
}

/** Returns true if the addresses in `raft-members` appear to be TLS ports. */
export function listsTlsPorts(config: Config): boolean {
  const ports = listedAddresses(config).map((address) => hostAndPort(address).port);
  const tlsPort = config.integer('tls-port');
  return tlsPort !== 0 && (ports.includes(tlsPort) || !ports.includes(config.integer('port')));
}

/**
 * What to do about clear text between members. With `optional`, each address is tried both ways. It
 * is `unexpected` on a server that has a TLS port and no word from its operator.
 */
export type TlsPolicy = 'refused' | 'optional' | 'unexpected' | 'expected';

export function tlsPolicyOf(config: Config): TlsPolicy {
  const mode = config.enumeration('raft-tls');
  if (mode === 'yes') return 'refused';
  if (mode === 'optional') return mode;
  return mode === 'auto' && config.integer('tls-port') !== 0 ? 'unexpected' : 'expected';
}
