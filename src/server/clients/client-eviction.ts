/**
 * Client eviction keeps the total memory of all clients within `maxmemory-clients`. The largest
 * clients are closed first. Replicas, the primary and CLIENT NO-EVICT clients are exempt.
 */
import { memoryOf } from '../../database/engine/client-line.ts';
import { isLimited } from '../../database/engine/clients/client-memory.ts';
import type { Runtime } from '../runtime.ts';

/** A lower limit would make the server unusable. */
const limitBytesMin = 128 * 1024;
/** If evicting every evictable client was not enough, the next attempt waits this long. */
const pauseMs = 100;

export class ClientEviction {
  readonly #server: Runtime;
  /** 0 means no limit. */
  limitBytes = 0;
  #nextMs = 0;

  constructor(server: Runtime) {
    this.#server = server;
    const { config } = server;
    config.watch(['maxmemory-clients', 'maxmemory'], () => {
      const given = config.integer('maxmemory-clients');
      const bytes = given < 0 ? Math.floor((config.integer('maxmemory') * -given) / 100) : given;
      this.limitBytes = bytes === 0 ? 0 : Math.max(limitBytesMin, bytes);
      this.#nextMs = 0;
    });
  }

  /** Must be called at the end of every event while a limit is set. */
  run(): void {
    const { clientMemory, engine, log } = this.#server;
    const { nowMs } = engine.keyspace;
    let bytes = clientMemory.evictableBytes;
    if (bytes < this.limitBytes || nowMs < this.#nextMs) return;
    const evictable = [...engine.sessions.values()]
      .filter((session) => isLimited(session) && !session.noEvict)
      .map((session) => ({ session, bytes: memoryOf(session) }))
      .sort((one, other) => other.bytes - one.bytes);
    for (const one of evictable) {
      if (bytes < this.limitBytes) return;
      bytes -= one.bytes;
      log.write('notice', `Evicting client: ${engine.describe(one.session)}`);
      engine.stats.evictedClients++;
      one.session.carrier.close('now');
    }
    if (bytes < this.limitBytes) return;
    this.#nextMs = nowMs + pauseMs;
    log.write('warning', 'Over client maxmemory after evicting all evictable clients');
  }
}
