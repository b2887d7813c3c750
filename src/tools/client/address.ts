/** The addresses of servers. Strings hold one character per byte. */
import { isAbsolute } from 'node:path';
import type { Target } from './connection.ts';
import { socketOfDirectory } from './database-directory.ts';
import type { TlsOptions } from './tls-options.ts';

/** With port 0, the host may be the absolute path of a Unix socket or of an embedded database. */
export interface NodeAddress {
  readonly host: string;
  readonly port: number;
}

export function addressText({ host, port }: NodeAddress): string {
  return port === 0 ? host : `${host}:${port}`;
}

/** The inverse of `addressText`. */
export function addressFrom(text: string): NodeAddress {
  const found = isAbsolute(text) ? null : /^\[?(.*?)\]?:(\d+)$/.exec(text);
  return found === null ? { host: text, port: 0 } : { host: found[1], port: Number(found[2]) };
}

export function socketOfAddress({ host, port }: NodeAddress): string | undefined {
  if (port !== 0) return undefined;
  return socketOfDirectory(host) ?? (isAbsolute(host) ? host : undefined);
}

export function targetOf(address: NodeAddress, tls: TlsOptions | undefined): Target {
  const { host, port } = address;
  return { host, port, socketPath: socketOfAddress(address), ...(tls && { tls }) };
}
