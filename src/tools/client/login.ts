/** How the tools log in. */
import type { TlsOptions } from './tls-options.ts';

export interface Login {
  readonly user: string | undefined;
  readonly password: string | undefined;
  readonly tls?: TlsOptions;
}

/** Returns undefined if there is no password. */
export function authCommand({ password, user }: Login): string[] | undefined {
  if (password === undefined) return undefined;
  return ['AUTH', ...(user === undefined ? [] : [user]), password];
}
