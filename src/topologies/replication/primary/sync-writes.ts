/**
 * Semi-synchronous replication: the reply to a write is held until `repl-sync-replicas` replicas
 * have acknowledged the write.
 *
 *   write ──▶ end of the turn: stream and GETACK ──▶ replicas ──▶ acknowledged ──▶ replies sent
 *                                                        └── timeout ──▶ repl-sync-on-timeout
 *
 * A turn is one iteration of the event loop. This class is a policy of the commit barrier, which
 * holds the replies. Each client that wrote in a turn has one `Wait` for that turn.
 *
 * (1) A write that changed nothing waits for the latest write that did. It may be the retry of an
 *     unconfirmed write, and its success would otherwise suggest that replicas have that write.
 * (2) Waits are sorted by offset, which is also the order of their deadlines.
 * (3) An unconfirmed write is still applied locally. Its reply is either replaced by an error or
 *     sent unchanged; both cases are counted.
 */

import type { Timer } from '../../../common/platform/clock.ts';
import { ReplyParser } from '../../../common/resp/reply-parser.ts';
import type { ReplyWriter } from '../../../common/resp/reply-writer.ts';
import type { CommitPolicy, Hold } from '../../../database/engine/clients/commit-barrier.ts';
import { countError } from '../../../database/engine/execute.ts';
import type { Session } from '../../../database/engine/session.ts';
import type { WriteWatch } from '../../../database/engine/watches.ts';
import type { ReplicationHost } from '../host.ts';
import type { Replication } from '../replication.ts';

class Wait implements Hold {
  isOver = false;
  length = 0;
  offset = 0;
  sinceMs = 0;
  /** Where each write's reply starts in the held output; negative if the reply is suppressed. */
  replyStarts: number[] = [];
  /** The error that replaces the replies to the writes, if they were not confirmed. */
  error: string | undefined;
  readonly session: Session;

  constructor(session: Session) {
    this.session = session;
  }

  release(bytes: Uint8Array, start: number, end: number, output: ReplyWriter): void {
    let at = start;
    if (this.error !== undefined) {
      const parser = new ReplyParser();
      for (const replyStart of this.replyStarts) {
        const replyAt = start + replyStart;
        if (replyAt < at || replyAt >= end) continue;
        output.raw(bytes, at, replyAt);
        output.error(this.error);
        parser.next(bytes, replyAt, end);
        at = parser.position;
      }
    }
    output.raw(bytes, at, end);
  }
}

/** `fallback`: the replicas timed out. Until they catch up, replies are sent without waiting. */
export type SyncState = 'off' | 'on' | 'fallback';

const roleChanged =
  'UNCONFIRMED Write applied, but this server became a replica before enough replicas had it';

export class SyncWrites implements WriteWatch, CommitPolicy {
  state: SyncState = 'off';
  /**
   * Counts of writes that were acknowledged in time (`confirmed`), got an error reply (`failed`),
   * or got their normal reply without being acknowledged (`unconfirmed`).
   */
  confirmed = 0;
  failed = 0;
  unconfirmed = 0;
  readonly #server: ReplicationHost;
  readonly #replication: Replication;
  /** The waits of this turn, which have no offset yet. */
  readonly #fresh = new Map<Session, Wait>();
  /** The waits that have an offset but have not been handed to the barrier. */
  readonly #unsubmitted = new Map<Session, Wait>();
  readonly #waits = new Set<Wait>();
  /** The end of the latest write that changed data, or -1 if it is not known yet; see (1). */
  #writtenOffset = -1;
  #replicas = 0;
  #timeoutMs = 0;
  #fallsBack = false;
  /** True if some waiting sessions can be released at the end of the turn. */
  #isReleasing = false;
  /** True if this server has become a replica, so waiting writes will never be confirmed. */
  #isLost = false;
  /** The highest offset that enough replicas have acknowledged. */
  #confirmedOffset = -1;
  /**
   * In fallback, the offset that the replicas must reach within the timeout to end the fallback.
   */
  #probe: { readonly offset: number; readonly sinceMs: number } | undefined;
  #timer: Timer | undefined;
  #failuresReported = 0;
  /** True while the cluster journal's last entry says that writes are unconfirmed. */
  #isInDoubt = false;

  constructor(server: ReplicationHost, replication: Replication) {
    this.#server = server;
    this.#replication = replication;
    const { config } = server;
    config.watch(['repl-sync-replicas', 'repl-sync-timeout-ms', 'repl-sync-on-timeout'], () => {
      this.#replicas = config.integer('repl-sync-replicas');
      this.#timeoutMs = config.integer('repl-sync-timeout-ms');
      this.#fallsBack = config.enumeration('repl-sync-on-timeout') === 'fallback';
      this.applyConfig();
    });
  }

  /** The number of clients whose replies are held. */
  get waiting(): number {
    return new Set([...this.#waits].map(({ session }) => session)).size;
  }

  /** True if `endTurn` has work to do. */
  get isDue(): boolean {
    return this.#isReleasing || this.#isLost || this.#fresh.size > 0;
  }

  /** Must be called when the configuration or the role changes. */
  applyConfig(): void {
    const { isReplica } = this.#replication;
    const isOn = this.#replicas > 0 && !isReplica;
    this.#server.engine.writeWatch = isOn ? this : undefined;
    // The policy is never removed, because this turn's waits still have to reach the barrier.
    if (isOn) this.#server.barrier.use(this, 'last');
    this.#writtenOffset = -1;
    // On demotion, keep the offset so that confirmed writes are still released in this turn.
    if (!isReplica) this.#confirmedOffset = -1;
    if (isOn && this.state === 'fallback' && this.#fallsBack) return;
    // The GETACK informs the replicas that writes are asynchronous again.
    if (this.state !== 'off' && this.#replicas === 0) this.#replication.askForAcks();
    this.state = isOn ? 'on' : 'off';
    this.#probe = undefined;
    if (isReplica) this.#isLost = this.#waits.size + this.#fresh.size > 0;
    else if (!isOn) this.#releaseReplies();
    else this.acknowledged();
    // The timeout may have become shorter.
    this.#timer?.cancel();
    this.#timer = undefined;
    this.#startTimer();
  }

  // Writes.

  wrote(session: Session, mark: number, hasChanged: boolean): void {
    if (hasChanged) this.#writtenOffset = -1;
    if (this.state === 'fallback') {
      if (hasChanged) this.unconfirmed++;
      return;
    }
    if (this.#writtenOffset >= 0 && this.#writtenOffset <= this.#confirmedOffset) return;
    const wait = this.#fresh.get(session) ?? new Wait(session);
    this.#fresh.set(session, wait);
    // Even if this reply is suppressed, later replies must wait.
    session.carrier.wake();
    wait.replyStarts.push(mark);
  }

  /** Called when the turn's changes are in the backlog, just before the barrier opens. */
  endTurn(): void {
    if (this.#fresh.size > 0) this.#beginWaits();
    if (this.#isReleasing) this.#release();
    if (this.#isLost) this.#failAll();
  }

  #beginWaits(): void {
    const { history, isReplica } = this.#replication;
    if (!isReplica) this.#replication.beginStream();
    this.#replication.producer.flush();
    if (this.#writtenOffset < 0) this.#writtenOffset = history.offset;
    for (const [session, wait] of this.#fresh) {
      if (this.#server.clients.connectionOf(session) === undefined) continue;
      const earlier = this.#unsubmitted.get(session);
      if (earlier !== undefined) {
        wait.replyStarts = earlier.replyStarts.concat(wait.replyStarts);
        this.#waits.delete(earlier);
      }
      wait.offset = this.#writtenOffset;
      wait.sinceMs = this.#nowMs;
      this.#waits.add(wait);
      this.#unsubmitted.set(session, wait);
    }
    this.#fresh.clear();
    this.#replication.askForAcks();
    this.acknowledged();
    this.#startTimer();
  }

  holdFor(session: Session): Hold | undefined {
    // An in-process client can write while other clients' replies are being sent.
    if (this.#fresh.has(session)) this.#beginWaits();
    const wait = this.#unsubmitted.get(session);
    if (wait !== undefined) this.#unsubmitted.delete(session);
    return wait;
  }

  sessionClosed(session: Session): void {
    this.#fresh.delete(session);
    this.#unsubmitted.delete(session);
    if (session.heldOutput === undefined) return;
    for (const wait of this.#waits) if (wait.session === session) this.#waits.delete(wait);
  }

  // Acknowledgements.

  /** Called when a replica has acknowledged an offset. */
  acknowledged(): void {
    const [first] = this.#waits.values();
    if (first !== undefined && this.#isConfirmed(first.offset)) this.#isReleasing = true;
    if (this.#probe !== undefined && this.#isConfirmed(this.#probe.offset)) this.#checkRecovery();
  }

  #isConfirmed(offset: number): boolean {
    if (offset <= this.#confirmedOffset) return true;
    if (this.#replication.replicas.countAt(offset) < this.#replicas) return false;
    if (this.#replication.startupData.isDisputed) return false;
    this.#confirmedOffset = offset;
    return true;
  }

  #release(): void {
    this.#isReleasing = false;
    for (const wait of this.#waits) {
      if (!this.#isConfirmed(wait.offset)) break;
      this.confirmed += wait.replyStarts.length;
      this.#doubt(false);
      this.#end(wait);
    }
    this.#server.barrier.advance();
  }

  #end(wait: Wait): void {
    wait.isOver = true;
    this.#waits.delete(wait);
  }

  // Timeouts.

  /** Starts the timer for the oldest wait. Only one timer runs at a time. */
  #startTimer(): void {
    const [first] = this.#waits.values();
    if (this.#timer !== undefined || first === undefined || this.#timeoutMs === 0) return;
    const delayMs = Math.max(0, first.sinceMs + this.#timeoutMs - this.#nowMs);
    this.#timer = this.#server.platform.clock.after(delayMs, () => {
      this.#timer = undefined;
      this.#server.event(() => this.#expire());
    });
  }

  #expire(): void {
    const [first] = this.#waits.values();
    if (first !== undefined && this.#isLate(first)) {
      if (this.#fallsBack) this.#fallBack();
      else this.#failLate();
    }
    this.#startTimer();
  }

  #isLate({ sinceMs }: { readonly sinceMs: number }): boolean {
    return this.#timeoutMs > 0 && this.#nowMs - sinceMs >= this.#timeoutMs;
  }

  #failLate(): void {
    const text = `UNCONFIRMED Write applied, but not enough replicas had it within ${this.#timeoutMs} ms`;
    for (const wait of this.#waits) {
      if (!this.#isLate(wait)) break;
      this.#doubt(true);
      this.#fail(wait, text);
    }
    this.#server.barrier.advance();
  }

  #failAll(): void {
    this.#isLost = false;
    for (const wait of this.#waits) this.#fail(wait, roleChanged);
    this.#server.barrier.advance();
  }

  /** Replaces the replies to the writes with errors, keeping the client's other replies. */
  #fail(wait: Wait, text: string): void {
    wait.error = text;
    for (const replyStart of wait.replyStarts) {
      this.failed++;
      if (replyStart >= 0) countError(this.#server.engine, text);
    }
    this.#end(wait);
  }

  /** Records in the cluster journal that writes are no longer confirmed, or are confirmed again. */
  #doubt(isInDoubt: boolean): void {
    if (this.#isInDoubt === isInDoubt) return;
    this.#isInDoubt = isInDoubt;
    const { replicas } = this.#replication;
    const detail = `replicas=${replicas.count} repl-sync-replicas=${this.#replicas}`;
    this.#server.cluster?.note(isInDoubt ? 'writes-unconfirmed' : 'writes-confirmed', detail);
  }

  // Falling back.

  #fallBack(): void {
    this.state = 'fallback';
    this.#doubt(true);
    this.#releaseReplies();
    this.#startProbe();
    this.#server.log.write(
      'warning',
      'Semi-synchronous replication: not enough replicas acknowledged a write within ' +
        `${this.#timeoutMs} ms. Falling back to asynchronous replication until the replicas ` +
        'catch up.',
    );
  }

  #releaseReplies(): void {
    for (const wait of [...this.#waits, ...this.#fresh.values()]) {
      this.unconfirmed += wait.replyStarts.length;
      this.#end(wait);
    }
    this.#fresh.clear();
    this.#server.barrier.advance();
  }

  #startProbe(): void {
    this.#replication.beginStream();
    this.#probe = { offset: this.#replication.offset, sinceMs: this.#nowMs };
    this.#replication.askForAcks();
  }

  /**
   * Leaves fallback if the replicas reached the `#probe` offset in time. Otherwise the current
   * offset becomes the next one for them to reach.
   */
  #checkRecovery(): void {
    if (this.#probe !== undefined && this.#isLate(this.#probe)) {
      this.#startProbe();
      return;
    }
    this.#probe = undefined;
    this.state = 'on';
    this.#doubt(false);
    this.#server.log.write(
      'notice',
      'Semi-synchronous replication: the replicas have caught up. Writes wait for their ' +
        'acknowledgement again.',
    );
  }

  /** Called once a second. Logs one summary of the writes that failed. */
  tick(): void {
    const count = this.failed - this.#failuresReported;
    if (count <= 0) return;
    this.#failuresReported = this.failed;
    this.#server.log.write(
      'warning',
      `Semi-synchronous replication: ${count} writes were applied, but not enough replicas ` +
        'acknowledged them in time. The clients received an error.',
    );
  }

  get #nowMs(): number {
    return this.#server.engine.keyspace.nowMs;
  }
}
