/** What a query needs from its command. A shard of a cluster also runs queries outside commands. */
import type { User } from '../../../engine/acl/user.ts';
import type { Context } from '../../../engine/context.ts';
import type { KeyScope } from '../../../engine/fan-out.ts';

export interface QueryContext extends Pick<Context, 'db' | 'engine' | 'keyspace'> {
  readonly session: { readonly user: User | undefined };
  /** Tests whether the query covers a key. The test includes the user's ACL key patterns. */
  readonly includes?: KeyScope['includes'];
}
