/**
 * Parses the address that a user gives to backup, doctor, compare or `load()`.
 *
 * (1) No message quotes the address, because it may contain a password.
 */
import { existsSync, statSync } from 'node:fs';
import { isIPv6 } from 'node:net';
import { resolve } from 'node:path';
import { byteText, unicodeText } from '../../common/base/byte-text.ts';
import { UsageError } from '../cli/usage-error.ts';
import { addressFrom, type NodeAddress } from './address.ts';
import { socketOfDirectory } from './database-directory.ts';
import type { Login } from './login.ts';
import type { TlsOptions } from './tls-options.ts';
import { type ParsedUri, parseUri } from './uri.ts';

export interface Endpoint {
  readonly address: NodeAddress;
  readonly login: Login;
  /** NaN if the URL has something other than a number in this place. */
  readonly database: number | undefined;
}

/** What applies if the URL does not say otherwise. */
export interface Defaults extends Partial<NodeAddress>, Partial<Login> {
  readonly tls: TlsOptions;
}

const defaultPort = 6379;

/** Throws a UsageError if `text` is invalid. */
export function parseEndpoint(text: string, defaults: Defaults): Endpoint {
  const isPath = isLocalServer(text);
  const uri: ParsedUri = isPath ? { socketPath: text } : parseUri(uriOf(text));
  const address = uri.socketPath
    ? { host: byteText(resolve(unicodeText(uri.socketPath))), port: 0 }
    : { host: uri.host || (defaults.host ?? ''), port: uri.port ?? defaults.port ?? defaultPort };
  const { host, port } = address;
  const isTcp = /^\w[\w.:%-]*$|^:[\w.:%]+$/.test(host) && port >= 1 && port <= 65_535;
  if (uri.socketPath === undefined ? !isTcp || /@.*@/.test(text) : port !== 0) throw invalid();
  const { tls } = defaults;
  const login = {
    user: uri.user || defaults.user || undefined,
    password: uri.password ?? defaults.password,
    tls: { ...tls, isOn: tls.isOn || uri.tls === true, givenHost: host },
  };
  return { address, login, database: isPath ? undefined : databaseOf(text, port === 0) };
}

/** True for the path of a Unix socket, of a named pipe or of an embedded database. */
export function isLocalServer(text: string): boolean {
  const path = unicodeText(text);
  if (path.startsWith('\\\\.\\pipe\\') || socketOfDirectory(text) !== undefined) return true;
  return existsSync(path) && statSync(path).isSocket();
}

function uriOf(text: string): string {
  if (text.includes('://')) return text;
  if (text.startsWith('unix:')) return text.replace(':', '://');
  if (/^[./]/.test(text)) throw invalid();
  const { host, port } = addressFrom(text);
  return isIPv6(host) ? `redis://[${host}]:${port}` : `redis://${text}`;
}

/** `parseUri` follows redis-cli, which takes `/db1` for database 0. */
function databaseOf(text: string, isSocket: boolean): number | undefined {
  const [place, query] = text
    .replace(/^\w+:\/\//, '')
    .replace(/^.*@/s, '')
    .split('?');
  const path = isSocket ? '' : place.replace(/^[^/]*\/?|\/$/g, '');
  const name = path || new URLSearchParams(query).get('db');
  if (name === null) return undefined;
  return /^\d{1,9}$/.test(name) ? Number(name) : Number.NaN;
}

function invalid(): UsageError {
  return new UsageError(
    'Invalid URL. Use redis://HOST:PORT and percent-encode any password, or give the path of a ' +
      'Unix socket or of an embedded database.',
  );
}
