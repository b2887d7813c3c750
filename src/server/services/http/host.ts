/** The interfaces through which the HTTP service accesses the node that it runs in. */

import type { Platform } from '../../../common/platform/platform.ts';
import type { Config } from '../../../database/engine/config/config.ts';
import type { Engine } from '../../../database/engine/engine.ts';
import type { InfoField, InfoSection } from '../../../database/engine/info/info.ts';
import type { Exposition } from './exposition.ts';

type HttpEngine = Pick<
  Engine,
  'config' | 'gates' | 'histograms' | 'keyspace' | 'latency' | 'logs' | 'registry' | 'stats'
>;

export interface HttpHost {
  readonly platform: Platform;
  readonly config: Config;
  readonly engine: HttpEngine;
  readonly log: { write(level: 'notice' | 'warning', message: string): void };
  /**
   * Runs `work` as a server event: the server updates its cached time before `work`, and schedules
   * pending output after it. An I/O callback must use this method to access the server's state.
   */
  event(work: () => void): void;
}

/** The source of a node's metrics and readiness. Servers and Sentinels implement it differently. */
export interface Monitored {
  readonly sections: readonly InfoSection[];
  /** Returns statistics that are not in INFO. */
  fields(): readonly InfoField[];
  /** Adds metrics that have labels. */
  addMetrics?(out: Exposition): void;
  /**
   * Returns the reason why clients should not be sent to this node, or undefined if it is ready.
   */
  unready(): string | undefined;
}
