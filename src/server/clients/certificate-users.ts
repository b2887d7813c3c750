/**
 * Authenticates TLS clients by certificate (`tls-auth-clients-user`). If the certificate names no
 * enabled user, the client keeps the default user and can still use AUTH.
 */

import type { Connection } from '../../common/platform/network.ts';
import type { Session } from '../../database/engine/session.ts';
import type { Runtime } from '../runtime.ts';

/** Authenticates a new session as the user that its certificate names. */
export function adoptUser(server: Runtime, session: Session, link: Connection): void {
  const kind = server.config.enumeration('tls-auth-clients-user');
  const certificate = kind === 'off' ? undefined : link.certificate?.();
  if (certificate === undefined) return;
  const { acl } = server.engine;
  const names = kind === 'cn' ? [certificate.commonName] : certificate.uris;
  const user = names.map((name) => acl.users.get(name)).find((found) => found?.isEnabled);
  if (user !== undefined) {
    session.user = user;
    session.isAuthenticated = true;
    return;
  }
  const denied = { reason: 'tls-cert', object: '' } as const;
  acl.note(server.engine, session, denied, { user: names[names.length - 1] ?? '' });
}
