/** The interface through which the event journal accesses the node whose events it records. */
import type { Config } from '../../../database/engine/config/config.ts';
import type { Engine } from '../../../database/engine/engine.ts';
import type { Notes } from './notes.ts';

export interface JournalHost {
  readonly config: Config;
  readonly engine: Pick<Engine, 'acl' | 'keyspace' | 'latency' | 'logs' | 'pause'>;
  readonly log: { readonly notes: Notes };
}
