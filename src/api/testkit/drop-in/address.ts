/** Decides which addresses in the options of drop-in clients name the same server. */
import type { socketOpener } from '../../../host/in-process/client-options.ts';

/** The address in a client's options. */
export interface Address {
  readonly host?: string | undefined;
  readonly port?: number | string | undefined;
  readonly path?: string | undefined;
  /** For a client of Sentinels, `name` identifies the server. */
  readonly sentinels?: unknown;
  readonly name?: string | undefined;
  /** These select a server directly (servers.ts). */
  readonly Connector?: object | undefined;
  readonly [socketOpener]?: object | undefined;
}

const defaultPort = 6379;
const loopbackNames: ReadonlySet<string> = new Set(['', 'localhost', '127.0.0.1', '::1']);

export function keyOf({ host, name, path, port, sentinels }: Address): string {
  if (sentinels) return `sentinel ${name}`;
  if (path) return `path ${path}`;
  return `tcp ${remoteHostOf({ host }) ?? 'localhost'} ${Number(port) || defaultPort}`;
}

/** Returns undefined for a loopback name. The host of a URL has brackets around an IPv6 address. */
export function remoteHostOf({ host }: Address): string | undefined {
  const name = String(host ?? '')
    .toLowerCase()
    .replace(/^\[(.*)\]$/, '$1');
  return loopbackNames.has(name) ? undefined : name;
}
