/**
 * The parts of a command's context that a query needs. This is a separate type because a shard of a
 * cluster also runs queries outside any command.
 */
import type { Context } from '../../../engine/context.ts';
import type { KeyScope } from '../../../engine/fan-out.ts';

export interface QueryContext extends Pick<Context, 'db' | 'engine' | 'keyRights' | 'keyspace'> {
  /**
   * Returns true if a key is in the hash slots that the query covers and the user's ACL key
   * patterns allow reading it.
   */
  readonly includes?: KeyScope['includes'];
}
