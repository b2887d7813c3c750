/**
 * The configuration directives that affect keys. The server copies them here at start-up and on
 * every change, so that commands never look up a directive by name.
 */

import type { Collation } from '../platform/host.ts';

/** `hide`: expired keys are invisible to readers, but only the replication stream deletes them. */
export type ExpiryMode = 'delete' | 'hide' | 'off';

export class KeyspaceSettings {
  /** `lazyfree-lazy-user-del`: DEL frees big values in slices, as UNLINK does. */
  lazyUserDel = false;
  /** `lazyfree-lazy-user-flush`: FLUSHALL and FLUSHDB without an option are ASYNC. */
  lazyUserFlush = false;
  /** `lazyfree-lazy-server-del`: values overwritten as a side effect (RENAME) are freed lazily. */
  lazyServerDel = false;
  /** `lazyfree-lazy-expire`: expired keys are freed lazily and propagated as UNLINK. */
  lazyExpire = false;
  /** `lazyfree-lazy-eviction`: evicted keys are freed lazily and propagated as UNLINK. */
  lazyEviction = false;
  /** True if `maxmemory-policy` is an LFU policy. Access clocks then have the LFU format. */
  usesLfu = false;
  /** True for the LRM policies, under which only writes update the access clock. */
  usesLrm = false;
  /** `lfu-log-factor` and `lfu-decay-time` (minutes). */
  lfuLogFactor = 10;
  lfuDecayMinutes = 1;
  /** `locale-collate`: the string order for SORT, or undefined for byte order. */
  collation: Collation | undefined;
  /** `active-expire-effort`: 1 to 10. */
  expireEffort = 1;
  /** `hz`: slow expiry cycles per second. */
  hz = 10;
  /** `import-mode`: a primary neither expires nor evicts keys while data is being imported. */
  imports = false;
  /** How expired keys are treated. It is `off` while a data set is being loaded. */
  expiry: ExpiryMode = 'delete';
}
