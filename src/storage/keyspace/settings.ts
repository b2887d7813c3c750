/**
 * The configuration directives that affect keys. The server copies them here at start-up and on
 * every change, so that commands never look up a directive by name.
 */

import type { Collation } from '../../common/platform/host.ts';

/**
 * How expired keys are treated. With `delete`, a lookup deletes them. With `hide`, they are
 * invisible, but a read does not delete them: a replica, for example, waits for the deletion in the
 * replication stream. With `off`, they are visible.
 */
export type ExpiryMode = 'delete' | 'hide' | 'off';

export class KeyspaceSettings {
  /** `lazyfree-lazy-user-del`: DEL frees large values incrementally, as UNLINK does. */
  lazyUserDel = false;
  /** `lazyfree-lazy-user-flush`: FLUSHALL and FLUSHDB without an option are ASYNC. */
  lazyUserFlush = false;
  /** `lazyfree-lazy-server-del`: values overwritten as a side effect (RENAME) are freed lazily. */
  lazyServerDel = false;
  /** `lazyfree-lazy-expire`: expired keys are freed lazily and propagated as UNLINK. */
  lazyExpire = false;
  /** `lazyfree-lazy-eviction`: evicted keys are freed lazily and propagated as UNLINK. */
  lazyEviction = false;
  /**
   * True if `maxmemory-policy` is an LFU policy. Keys then store LFU data instead of an LRU time.
   */
  usesLfu = false;
  /**
   * True for the LRM (least recently modified) policies: only writes update a key's access time.
   */
  usesLrm = false;
  /** `cache-prefixes`, which `Eviction.setCachePrefixes` changes. */
  cachePrefixes = '';
  /** `lfu-log-factor` and `lfu-decay-time` (minutes). */
  lfuLogFactor = 10;
  lfuDecayMinutes = 1;
  /** `locale-collate`: the string order for SORT, or undefined for byte order. */
  collation: Collation | undefined;
  /** `active-expire-effort`: 1 to 10. */
  expireEffort = 1;
  /** `import-mode`: a primary neither expires nor evicts keys while data is being imported. */
  imports = false;
  /** How expired keys are treated. It is `off` while a data set is being loaded. */
  expiry: ExpiryMode = 'delete';
}
