/** Computes the URL of a bucket, and selects a proxy for it from the environment variables. */

import { asciiLower } from '../../../../common/base/ascii.ts';
import { isInNetwork } from '../../../../common/base/ip-address.ts';
import { Failure } from '../../../../common/platform/failure.ts';
import type { Environment } from './profiles.ts';
import type { S3Settings } from './settings.ts';
import { escaped } from './signature.ts';

export interface Address {
  readonly scheme: string;
  /** The host name, with the port if the URL has one. */
  readonly host: string;
  /** Either empty, or a path that starts with a slash and does not end with one. */
  readonly path: string;
}

export function parseAddress(url: string): Address | Failure {
  const found = /^(https?):\/\/([^/?#@ ]+)([^?# ]*)$/i.exec(url);
  if (found === null) {
    return new Failure(
      'EINVAL',
      `Invalid endpoint '${url}': expected http[s]://HOST[:PORT][/PATH]`,
    );
  }
  const [, scheme, host, path] = found;
  return { scheme: asciiLower(scheme), host: asciiLower(host), path: path.replace(/\/+$/, '') };
}

export function amazonEndpoint(service: 's3' | 'sts', region: string): string {
  return `https://${service}.${region}.amazonaws.com${region.startsWith('cn-') ? '.cn' : ''}`;
}

/**
 * Matches Amazon's standard S3 endpoints. Each serves only the buckets of one region, so such an
 * endpoint is replaced with the endpoint of the bucket's region.
 */
const regionalEndpoint = /^https:\/\/s3(?:\.[a-z]{2}(?:-[a-z]+)+-\d+)?\.amazonaws\.com\/*$/;

/** The address to which object keys are appended. */
export function bucketAddress(
  { addressingStyle, endpoint }: Pick<S3Settings, 'addressingStyle' | 'endpoint'>,
  bucket: string,
  region: string,
): Address | Failure {
  const followsRegion = endpoint === '' || regionalEndpoint.test(endpoint);
  const address = parseAddress(followsRegion ? amazonEndpoint('s3', region) : endpoint);
  if (address instanceof Failure) return address;
  // By default, put the bucket in the host name only for Amazon, because other providers seldom
  // have a host name per bucket. A bucket name with dots goes in the path even for Amazon, because
  // Amazon's wildcard certificate would not cover the resulting host name.
  const prefersVirtual = endpoint === '' && /^[a-z0-9-]+$/.test(bucket);
  const isVirtual = addressingStyle === 'virtual' || (addressingStyle !== 'path' && prefersVirtual);
  return isVirtual
    ? { ...address, host: `${bucket}.${address.host}` }
    : { ...address, path: `${address.path}/${escaped(bucket)}` };
}

/** The URL of the proxy for an address, or undefined for a direct connection. */
export function proxyFor({ host, scheme }: Address, variable: Environment): string | undefined {
  const proxy =
    scheme === 'https'
      ? variable('https_proxy') || variable('HTTPS_PROXY')
      : variable('http_proxy') || variable('HTTP_PROXY');
  const [name, port = scheme === 'https' ? '443' : '80'] = splitPort(host);
  if (proxy === '' || /^(?:localhost|127(?:\.\d+){3}|::1)$/.test(name)) return undefined;
  const exceptions = asciiLower(variable('no_proxy') || variable('NO_PROXY')).split(/[ ,]+/);
  if (exceptions.some((entry) => entry !== '' && excludes(entry, name, port))) return undefined;
  return proxy.includes('://') ? proxy : `http://${proxy}`;
}

/**
 * Returns true if an entry of `NO_PROXY` matches the host. An entry is `*`, a range, or a
 * domain or IP address. A domain or IP address can have a port.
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
