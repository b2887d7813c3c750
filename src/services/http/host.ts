/** What the HTTP service needs from the server or Sentinel that it runs in. */
import type { Config } from '../../engine/config/config.ts';
import type { Engine } from '../../engine/engine.ts';
import type { InfoField, InfoSection } from '../../engine/info/info.ts';
import type { Platform } from '../../platform/platform.ts';
import type { Exposition } from './exposition.ts';

export interface HttpHost {
  readonly platform: Platform;
  readonly config: Config;
  readonly engine: Engine;
  readonly log: { write(level: 'notice' | 'warning', message: string): void };
  /** Runs `work` as a server event. I/O callbacks must use this to access the server's state. */
  event(work: () => void): void;
}

/** The state that differs between kinds of node. */
export interface Monitored {
  readonly sections: readonly InfoSection[];
  /** Statistics that are not in INFO. */
  fields(): readonly InfoField[];
  /** Adds metrics that have labels. */
  addMetrics?(out: Exposition): void;
  /** Why clients should not be sent to this node; undefined if it is ready. */
  unready(): string | undefined;
}
