/**
 * Running totals of client memory. After each event, such as a socket read, the memory of the
 * connections that had input or output is recounted. The periodic tick (Redis's `serverCron`)
 * recounts all connections in rotation, to catch memory changes that involve no input or output.
 *
 * (1) `bytes` and `evictableBytes` are the sums of the same fields in the `Counted` objects of all
 *     open connections.
 * (2) Unless a memory limit needs the totals (`isOn`), the recount waits for the tick or for INFO.
 * (3) Redis stores a large argument without copying it, and sends a large value by reference. Here
 *     both are copies. They count toward `maxmemory-clients`, but keys are not evicted for them.
 * (4) The clients bear the cost instead. While the copies exceed a quarter of `maxmemory`, a client
 *     with unsent copies is *throttled*: its next request waits until it has read them. Such a
 *     client is closed only if it stops reading while they exceed `maxmemory` and `spareBytes`. The
 *     requests that wait count as copies too, because Redis would have run them and freed their
 *     memory.
 */
import { memoryOf, overflowBytes } from '../client-line.ts';
import type { Session } from '../session.ts';
import { RecentCount } from '../stats/recent-count.ts';

/** The unused part of a larger query buffer is a copy; see (3). */
export const largeQueryBytes = 1024 * 1024;
/** A client with fewer bytes of unsent copies is neither throttled nor closed; see (4). */
const unsentBytesMin = 64 * 1024;
const throttlingShare = 0.25;

/** A connection's last contribution to the totals. */
export class Counted {
  bytes = 0;
  copyBytes = 0;
  evictableBytes = 0;
  lastReadMs = Number.NEGATIVE_INFINITY;
  isChanged = false;
}

export interface Holder {
  readonly session: Session;
  readonly counted: Counted;
  /** Query buffer space left over from large requests (3), or filled by throttling (4). */
  readonly exemptQueryBytes: number;
}

export class ClientMemory {
  isOn = false;
  /** Memory of all clients, excluding the replication buffer that replicas share. */
  bytes = 0;
  /** Memory of the clients that are subject to `maxmemory-clients`. */
  evictableBytes = 0;
  /** The clients that have recently sent something. */
  readonly active = new RecentCount();
  /** `maxmemory`, or 0. */
  limitBytes = 0;
  /** What the machine or container can spare for copies, besides `maxmemory`. */
  spareBytes = 0;
  /** The connection that is running requests from a large query buffer, if any. */
  running: Holder | undefined;
  /** The part of `bytes` that holds copies of large values; see (3). */
  #copyBytes = 0;
  #changed: Holder[] = [];

  /** The part of `bytes` that does not count toward `maxmemory`. */
  get exemptBytes(): number {
    return this.isOn ? this.#copyBytes : 0;
  }

  /** The memory that counts toward `maxmemory`. */
  get limitedBytes(): number {
    if (this.running !== undefined) this.#count(this.running);
    return this.bytes - this.exemptBytes;
  }

  get hasRoom(): boolean {
    return this.exemptBytes < this.spareBytes;
  }

  /** Returns true if the client's next request should wait; see (4). */
  throttles(holder: Holder): boolean {
    return this.#addsToExcess(holder, throttlingShare * this.limitBytes);
  }

  /** Returns true if the client should be closed unless it reads; see (4). */
  isExcessive(holder: Holder): boolean {
    return !holder.session.noEvict && this.#addsToExcess(holder, this.limitBytes) && !this.hasRoom;
  }

  #addsToExcess(holder: Holder, bytesMax: number): boolean {
    if (bytesMax === 0 || unsentCopyBytes(holder.session) < unsentBytesMin) return false;
    this.#count(holder);
    return this.#copyBytes > bytesMax;
  }

  /** Schedules a recount; see (2). */
  changed(holder: Holder): void {
    if (holder.counted.isChanged) return;
    holder.counted.isChanged = true;
    this.#changed.push(holder);
  }

  settle(): void {
    if (this.#changed.length === 0) return;
    const changed = this.#changed;
    this.#changed = [];
    for (const holder of changed) {
      holder.counted.isChanged = false;
      this.#count(holder);
    }
  }

  closed(holder: Holder): void {
    this.#count(holder);
  }

  #count(holder: Holder): void {
    const { counted, session } = holder;
    const held = session.isClosed ? 0 : memoryOf(session);
    const bytes = session.isReplica && !session.isClosed ? held - overflowBytes(session) : held;
    const evictableBytes = isLimited(session) ? held : 0;
    const { carrier, reply } = session;
    const copyBytes = session.isClosed ? 0 : holder.exemptQueryBytes + unsentCopyBytes(session);
    if (reply.largeValueBytes > 0)
      reply.largeValueBytes = Math.min(reply.largeValueBytes, carrier.outputBytes);
    this.#copyBytes += copyBytes - counted.copyBytes;
    counted.copyBytes = copyBytes;
    this.bytes += bytes - counted.bytes;
    this.evictableBytes += evictableBytes - counted.evictableBytes;
    counted.bytes = bytes;
    counted.evictableBytes = evictableBytes;
    const isOwn = !session.isClosed && !session.isForwarded;
    const lastReadMs = isOwn ? session.lastReadMs : Number.NEGATIVE_INFINITY;
    this.active.move(counted.lastReadMs, lastReadMs);
    counted.lastReadMs = lastReadMs;
  }
}

/** Pub/Sub messages are not included, because throttling would not stop them. */
function unsentCopyBytes(session: Session): number {
  const { largeValueBytes } = session.reply;
  if (largeValueBytes === 0 || session.isReplica || session.subscriptions !== undefined) return 0;
  return Math.min(overflowBytes(session), largeValueBytes);
}

/**
 * Returns true if the session's memory counts toward `maxmemory-clients`. Replicas and the primary
 * are exempt. So is a closing client, which frees its memory soon, unless it is slow to read.
 */
export function isLimited({ carrier, isClosing, isPrimary, isReplica }: Session): boolean {
  const staysOpen = !isClosing || (carrier.isDraining && !carrier.isDestroyed);
  return staysOpen && !isPrimary && !isReplica;
}
