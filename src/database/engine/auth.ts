/** Authenticates a session (a client connection) as an ACL user. */
import type { Engine } from './engine.ts';
import type { Session } from './session.ts';

/** Switches the session to the user if the credentials are valid. Returns true on success. */
export function authenticate(
  engine: Pick<Engine, 'acl' | 'context' | 'keyspace' | 'running'>,
  session: Session,
  name: string,
  password: Uint8Array,
): boolean {
  const { acl, context } = engine;
  const isLenient = acl.acceptsAnyLogin && acl.allowsUnauthenticated;
  const user = acl.users.get(name) ?? (isLenient ? acl.users.default : undefined);
  const digest = user?.acceptedDigest(password);
  if (digest === undefined) {
    acl.note(engine, session, { reason: 'auth', object: context.args.text(0) }, { user: name });
    return false;
  }
  const { subscriptions } = session;
  if (subscriptions !== undefined && user !== session.user) subscriptions.hasChangedUser = true;
  session.isAuthenticated = true;
  session.user = user;
  session.loginDigest = digest;
  return true;
}
