/**
 * The target's side of FAILOVER. The primary may have aborted the failover and accepted writes
 * since it sent its request, so the request alone promotes no replica:
 *
 *   primary ── PSYNC id offset FAILOVER ──▶ replica: offers to take over, and changes nothing
 *           ◀── +CONTINUE new-id, GETACK ──
 *   can no longer abort ── REPLCONF ACK ──▶ becomes the primary, under the new ID
 *
 * (1) Only a server that has accepted the offer knows the new ID. If the ACK is lost, any other use
 *     of that ID therefore confirms the offer: in a PSYNC, or as the ID of our own primary.
 * (2) An offer lapses when we change our primary or our position in the stream. A primary that
 *     aborts takes another ID, which we adopt at the next sync.
 * (3) Every promotion during an offer uses the new ID, and begins its stream with the GETACK that
 *     the former primary has already received.
 */
import { assert } from '../../../common/base/assert.ts';
import type { Session } from '../../../database/engine/session.ts';
import { isSameId } from '../history.ts';
import type { ReplicationHost } from '../host.ts';
import type { StreamPosition } from '../lost-writes/lost-writes.ts';
import { getAck } from '../primary/producer.ts';
import type { Replication } from '../replication.ts';
import type { PrimaryLink } from './primary-link.ts';

interface Offer {
  readonly link: PrimaryLink;
  readonly from: StreamPosition;
  readonly newId: string;
}

export class Takeover {
  readonly #server: ReplicationHost;
  readonly #replication: Replication;
  #latest: Offer | undefined;
  /** The connections that have received the offer. The primary asks again if one breaks. */
  readonly #sessions = new Set<Session>();

  constructor(server: ReplicationHost, replication: Replication) {
    this.#server = server;
    this.#replication = replication;
  }

  /** The offer, unless it has lapsed; see (2). */
  get offer(): Offer | undefined {
    const offer = this.#latest;
    const { history, link } = this.#replication;
    if (offer === undefined || offer.link !== link) return undefined;
    const isUnchanged = history.id === offer.from.id && history.offset === offer.from.offset;
    return isUnchanged || history.id === offer.newId ? offer : undefined;
  }

  /**
   * Handles PSYNC FAILOVER for the byte at `offset` (1-based). Returns true if it has replied with
   * an offer. Otherwise this server has been promoted, and the caller must reply to the PSYNC.
   */
  requested(session: Session, offset: number): boolean {
    const { handover, history, link, replicas } = this.#replication;
    assert(link !== undefined, 'takeover: only a replica is asked to take over');
    const isInSync = offset === history.offset + 1 && history.backlog !== undefined;
    // After FAILOVER FORCE, a primary that is ahead acknowledges nothing until it has resynced.
    if (!isInSync || !handover.failover.isIdle || !replicas.preferencesOf(session).takesNewId) {
      this.#promote(session);
      return false;
    }
    if (this.offer?.from.id !== history.id) {
      this.#closeSessions();
      const from = { id: history.id, offset: history.offset };
      this.#latest = { link, from, newId: this.#server.randomId() };
    }
    this.#sessions.add(session);
    session.reply.simple(`CONTINUE ${this.#latest?.newId}`);
    session.reply.raw(getAck, 0, getAck.length);
    return true;
  }

  /** Handles REPLCONF ACK from a connection that is not a replica. */
  acknowledged(session: Session): void {
    const offer = this.offer;
    if (!this.#sessions.has(session)) return;
    if (offer === undefined) {
      this.#closeSessions();
      return;
    }
    const resumes = this.#replication.id === offer.from.id;
    if (resumes) this.#sessions.delete(session);
    this.#promote(session);
    if (!resumes) return;
    const offset = offer.from.offset + getAck.length + 1;
    this.#replication.replicas.requests.handle(session, {
      id: offer.newId,
      offset,
      isAccepted: true,
    });
  }

  /** Called for a plain PSYNC; see (1). */
  syncRequested(session: Session, id: string): void {
    if (this.offer !== undefined && isSameId(id, this.offer.newId)) this.#promote(session);
  }

  /** See (1). */
  tick(): void {
    const offer = this.offer;
    if (offer?.newId === this.#replication.id) this.#promote(offer.link.session);
  }

  sessionClosed(session: Session): void {
    this.#sessions.delete(session);
  }

  /** Runs `promote` with the replication ID that the promotion must use, if any; see (3). */
  conclude(promote: (newId: string | undefined) => void): void {
    const replication = this.#replication;
    const offer = this.offer?.from.id === replication.id ? this.offer : undefined;
    this.#latest = undefined;
    this.#closeSessions();
    promote(offer?.newId);
    if (offer === undefined) return;
    assert(replication.offset === offer.from.offset, 'takeover: the stream forks where offered');
    replication.producer.inject(getAck);
  }

  #promote(asker: Session): void {
    const { engine, log } = this.#server;
    const description = engine.describe(asker);
    this.#replication.promote();
    log.write('notice', `MASTER MODE enabled (failover request from '${description}')`, 'failover');
  }

  /** These connections carry no stream, so a former primary that uses one must reconnect. */
  #closeSessions(): void {
    for (const session of [...this.#sessions]) session.carrier.close('afterReplies');
    this.#sessions.clear();
  }
}
