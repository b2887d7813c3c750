/** The credentials with which one end of a slot migration connects to the other. */
import type { Config } from '../../../database/engine/config/config.ts';

export interface MigrationLogin {
  readonly user: string;
  /** If empty, no AUTH is sent. */
  readonly password: string;
  /**
   * True if the password is only a guess, taken from this node's `requirepass`. The other node
   * might not require a password at all.
   */
  readonly isGuess: boolean;
}

/**
 * Returns `masteruser` and `masterauth`. If `masterauth` is not set, returns this node's
 * `requirepass` instead. A cluster without replicas might not set `masterauth`, but its nodes
 * normally share `requirepass`, because clients use one password for all nodes.
 */
export function migrationLogin(config: Config): MigrationLogin {
  const password = config.text('masterauth');
  if (password !== '') return { user: config.text('masteruser'), password, isGuess: false };
  return { user: '', password: config.text('requirepass'), isGuess: true };
}
