/** The interface through which the REST API accesses the node that it runs in. */
import type { Config } from '../../engine/config/config.ts';
import type { Engine } from '../../engine/engine.ts';
import type { Session } from '../../engine/session.ts';
import type { Clock } from '../../platform/clock.ts';
import type { Connection } from '../../platform/network.ts';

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
