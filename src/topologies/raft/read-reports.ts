/**
 * Tells the other members which keys are being read. Reads are not in the log, so without these
 * reports the next leader would evict the keys that are read most.
 *
 *   report = (database, LFU counter, key)...
 *
 * (1) Reports are hints. They are sent only if eviction needs them, and are not repeated.
 * (2) A read is reported if it changes the key's access clock. Under LRU that happens at most once
 *     a second for each key, and under LFU ever more rarely, so other reads are sampled.
 * (3) Reads beyond `bytesPerTickMax` are dropped. A key that is read often gets through later.
 */

import { lfuClock, lfuCounter } from '../../storage/keyspace/access.ts';
import type { Database } from '../../storage/keyspace/database.ts';
import { Element } from '../../storage/structures/element.ts';
import { readKey } from '../../storage/structures/record.ts';
import { accessClock, setAccessClock } from '../../storage/values/value.ts';
import type { LocalMember } from './local-member.ts';
import { FieldReader, FieldWriter, unlessMalformed } from './storage/fields.ts';
import type { Transport } from './transport/transport.ts';

export interface ReadReportsHost extends LocalMember {
  readonly transport: Pick<Transport, 'isResponsive' | 'outbound'>;
}

const bytesPerTickMax = 64 * 1024;
/** Under LFU, one of this many reads is reported in any case. It is prime to avoid resonance. */
const sampledReads = 61;

export class ReadReports {
  readonly #raft: ReadReportsHost;
  readonly #report = new FieldWriter();
  readonly #key = new Element();
  #reads = 0;

  constructor(raft: ReadReportsHost) {
    const { config, engine } = raft.host;
    this.#raft = raft;
    config.watch(['maxmemory-policy', 'cache-prefixes'], () => {
      const isNeeded =
        /l[rf]u$/.test(config.enumeration('maxmemory-policy')) ||
        config.text('cache-prefixes') !== '';
      engine.keyspace.onRead = isNeeded ? this.#read : undefined;
    });
  }

  readonly #read = (db: Database, ref: number, clockBefore: number): void => {
    const { arena, nowMs, settings } = this.#raft.host.engine.keyspace;
    const clock = accessClock(arena, ref);
    if (clock === clockBefore && (!settings.usesLfu || ++this.#reads % sampledReads !== 0)) return;
    const report = this.#report;
    const key = this.#key;
    readKey(arena, ref, key);
    // Expiry is off while the log is applied, which every member does for itself.
    if (settings.expiry === 'off' || report.length + key.length > bytesPerTickMax) return;
    this.#reads = 0;
    report.count(db.index);
    report.byte(settings.usesLfu ? lfuCounter(clock, nowMs, 0) : 0);
    report.byteString(key.bytes, key.start, key.end);
  };

  /** Called on each tick, and during a leadership transfer at the end of each turn. */
  send(): void {
    const { log, transport } = this.#raft;
    const report = this.#report;
    if (report.length === 0) return;
    const keys = report.bytes.subarray(0, report.length);
    for (const { id } of log.membership.members) {
      if (transport.isResponsive(id)) transport.outbound(id)?.send({ type: 'keysRead', keys });
    }
    report.clear();
  }

  /** Uses this member's own time, so that clock skew does not matter. */
  receive(keys: Uint8Array): void {
    const { isLoading, keyspace } = this.#raft.host.engine;
    const { arena, databases, nowMs, settings } = keyspace;
    if (isLoading || keyspace.isKept || keyspace.onRead === undefined) return;
    unlessMalformed(() => {
      for (const reader = new FieldReader(keys); !reader.isDone;) {
        const db = databases[reader.count()];
        const counter = reader.byte();
        const start = reader.skip(reader.count());
        const ref = db?.find(keys, start, reader.at) ?? 0;
        if (ref === 0) continue;
        const own = lfuCounter(accessClock(arena, ref), nowMs, settings.lfuDecayMinutes);
        const clock = settings.usesLfu ? lfuClock(nowMs, Math.max(own, counter)) : keyspace.clock;
        setAccessClock(arena, ref, clock);
      }
    });
  }
}
