/** The interface through which the REST API accesses the node that it runs in. */

import type { Clock } from '../../../common/platform/clock.ts';
import type { Connection } from '../../../common/platform/network.ts';
import type { Config } from '../../../database/engine/config/config.ts';
import type { Engine } from '../../../database/engine/engine.ts';
import type { Session } from '../../../database/engine/session.ts';

export interface RestHost {
  readonly platform: { readonly clock: Clock };
  readonly config: Config;
  readonly engine: Pick<Engine, 'acl' | 'registry'>;
  /**
   * Serves an in-process connection like any other client. Returns undefined if the server refuses
   * the connection.
   */
  accept(connection: Connection): Session | undefined;
}
