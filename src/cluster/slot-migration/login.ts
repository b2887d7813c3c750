/** The credentials with which one end of a slot migration connects to the other. */
import type { Config } from '../../engine/config/config.ts';

export interface MigrationLogin {
  readonly user: string;
  /** If empty, no AUTH is sent. */
  readonly password: string;
  /** True if the password is this node's `requirepass`. The other node may have no password. */
  readonly isGuess: boolean;
}

/**
 * Returns `masteruser` and `masterauth`, or else this node's `requirepass`. A cluster without
 * replicas may have no `masterauth`, but its nodes normally share `requirepass`, because clients
 * use one password for all of them.
 */
export function migrationLogin(config: Config): MigrationLogin {
  const password = config.text('masterauth');
  if (password !== '') return { user: config.text('masteruser'), password, isGuess: false };
  return { user: '', password: config.text('requirepass'), isGuess: true };
}
