/**
 * How the tools log in.
 *
 * (1) A node that was discovered as a server never gets the Sentinels' password, whatever it says
 *     about itself. Nor does any node that shows before the login that it is not a Sentinel.
 * (2) A Sentinel gets the servers' password only if it does not accept the Sentinels'.
 */
import { exactVariable } from '../cli/exact-words.ts';
import type { TlsOptions } from './tls-options.ts';

export interface Login {
  readonly user: string | undefined;
  readonly password: string | undefined;
  readonly tls?: TlsOptions;
  /** What the node is expected to be; by default a server. Only the user's address is `unknown`. */
  readonly role?: Role;
  /** If true, a node may reject the password as long as it serves requests without one. */
  readonly isOptional?: boolean;
}

export type Role = 'server' | 'sentinel' | 'unknown';

/** Sends a command, and returns its error if it fails. */
type Attempt = (words: readonly string[]) => Promise<string | undefined>;

/** The server closes the connection after these errors. */
const rejection = /^DENIED|max number of clients/;

/** Returns the first error if no way of logging in works. */
export async function logIn(attempt: Attempt, login: Login): Promise<string | undefined> {
  const password = exactVariable('STARLING_SENTINEL_AUTH') || undefined;
  let { role = 'server' } = login;
  if (role !== 'server' && password !== undefined) {
    // Redis and Starling look a command up before they require a login. Valkey does not, but
    // its servers accept RESET without a login, and its Sentinels lack that command.
    const error = (await attempt(['SENTINEL', 'MYID'])) ?? '';
    if (rejection.test(error)) return error;
    if (isUnknown(error)) role = 'server';
    else if (isUnknown(await attempt(['DBSIZE']))) role = 'sentinel';
    else if (error.startsWith('NOAUTH') && (await attempt(['RESET'])) === undefined)
      role = 'server';
  }
  const asServer = authCommand(login);
  const asSentinel = authCommand({ user: undefined, password });
  const anonymous = ['INFO', 'server'];
  const ways = {
    server: [asServer, login.isOptional && anonymous],
    unknown: [asServer, (login.isOptional || (!asServer && asSentinel)) && anonymous, asSentinel],
    sentinel: [asSentinel, ...(login.user ? [asServer, ['PING']] : [['PING'], asServer])],
  }[role];
  let first: string | undefined;
  for (const words of ways) {
    if (!words) continue;
    const error = await attempt(words);
    if (error === undefined || (words[0] === 'PING' && error.startsWith('NOPERM')))
      return undefined;
    // The error for an unknown command quotes its arguments.
    if (first === undefined || first.startsWith('NOAUTH'))
      first = error.replace(/, with args.*/s, '');
    if (rejection.test(error)) break;
  }
  return first;
}

/** Returns undefined if there is no password. */
export function authCommand({ password, user }: Login): string[] | undefined {
  if (password === undefined) return undefined;
  return ['AUTH', ...(user === undefined ? [] : [user]), password];
}

function isUnknown(error: string | undefined): boolean {
  return error?.startsWith('ERR unknown command') === true;
}
