/** Selects a proxy from the environment variables that curl and AWS's CLI use. */
import { isInNetwork } from '../../common/base/ip-address.ts';

/** The URL of the proxy for a request, or undefined for a direct connection. */
export function proxyFor({ host, protocol }: URL, env: NodeJS.ProcessEnv): string | undefined {
  const isSecure = protocol === 'https:';
  const proxy = isSecure ? env.https_proxy || env.HTTPS_PROXY : env.http_proxy || env.HTTP_PROXY;
  const [name, port = isSecure ? '443' : '80'] = splitPort(host);
  if (!proxy || /^(?:localhost|127(?:\.\d+){3}|::1)$/.test(name)) return undefined;
  const exceptions = (env.no_proxy || env.NO_PROXY || '').toLowerCase().split(/[ ,]+/);
  if (exceptions.some((entry) => entry !== '' && excludes(entry, name, port))) return undefined;
  return proxy.includes('://') ? proxy : `http://${proxy}`;
}

/**
 * Returns true if an entry of `NO_PROXY` matches the host. An entry is `*`, a range, or a domain or
 * IP address. A domain or IP address can have a port.
 */
function excludes(entry: string, name: string, port: string): boolean {
  if (entry === '*') return true;
  if (entry.includes('/')) return isInNetwork(name, entry);
  const [domain, wantedPort = port] = splitPort(entry.replace(/^\*?\./, ''));
  return wantedPort === port && (name === domain || name.endsWith(`.${domain}`));
}

function splitPort(host: string): readonly [string, string | undefined] {
  const found = /^\[(.*)\](?::(\d+))?$/.exec(host) ?? /^([^:]*):(\d+)$/.exec(host);
  return found === null ? [host, undefined] : [found[1], found[2]];
}
