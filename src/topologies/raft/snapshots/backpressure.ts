/**
 * Bounds the log, and keeps a group with full disks usable. Each member reports its pressure:
 *
 *   free   nothing is in the way
 *   late   its log has outrun its snapshot or its disk, so writes must wait
 *   full   it is out of space, or late and cannot save a snapshot, so the data must not grow
 *
 * The leader sends no entries to a member under pressure if the others are a quorum. Otherwise it
 * pauses or refuses writes, as it does when it is under pressure itself.
 *
 * (1) The log since the last snapshot is at most `limitBytes`, plus the entries that are in flight.
 *     The last quarter is granted as the snapshot advances, so writes slow down but do not stop.
 * (2) A member that has run out of space stays full until a snapshot and the reserve both fit.
 */

import { isQuorum, type MemberId } from '../core/membership.ts';
import { isLackOfSpace, Reserve } from '../storage/reserve.ts';
import { GarbageLimit } from './garbage-limit.ts';
import type { SnapshotsHost } from './host.ts';
import type { Snapshots } from './snapshots.ts';

/** Members send the position in this list. */
export const pressureNames = ['free', 'late', 'full'] as const;
export const [free, late, full] = [0, 1, 2];

/** With a small `raft-log-size`, snapshots are frequent, and writes should not wait for each. */
const slackBytesMin = 1024 * 1024;
const reserveBytesMin = 8 * 1024;
const reserveBytesMax = 16 * 1024 * 1024;
const resumingEntriesMax = 256;
const refillPeriodMs = 500;
const refusal =
  'MISCONF The Raft group is out of disk space or cannot save a snapshot. Commands that may add ' +
  'data are disabled until keys are deleted or the disks have room. See the log for details.';

export class Backpressure {
  own = free;
  /** See (2). */
  isOutOfSpace = false;
  /** For how long this member has paused writes as the leader. */
  pausedMs = 0;
  readonly #raft: SnapshotsHost;
  readonly #snapshots: Snapshots;
  readonly #reserve: Reserve;
  readonly #garbage = new GarbageLimit();
  /** What this member imposes on clients as the leader. */
  #imposed = free;
  #allowedBytes = 0;
  #updatedMs = 0;
  #refillAtMs = 0;

  constructor(raft: SnapshotsHost, snapshots: Snapshots) {
    this.#raft = raft;
    this.#snapshots = snapshots;
    this.#reserve = new Reserve(raft.host.directory.disk, raft.storage.snapshots.directory);
  }

  of(id: MemberId): number {
    const { consensus, transport } = this.#raft;
    return id === consensus.id ? this.own : Math.min(transport.of(id)?.ping.pressure ?? free, full);
  }

  /** True if the members that have disk space are too few to elect a leader. */
  get isMajorityFull(): boolean {
    const { consensus, log, transport } = this.#raft;
    const isUp = (id: MemberId): boolean => id === consensus.id || transport.isResponsive(id);
    const suffice = (counts: (id: MemberId) => boolean): boolean =>
      isQuorum(log.membership, (id) => (counts(id) ? 'sound' : undefined));
    return suffice(isUp) && !suffice((id) => isUp(id) && this.of(id) !== full);
  }

  get limitBytes(): number {
    const { thresholdBytes } = this.#snapshots;
    return thresholdBytes + Math.max(thresholdBytes, slackBytesMin);
  }

  /** The size of the log since the last snapshot at which writes must wait now; see (1). */
  get allowedBytes(): number {
    const { limitBytes } = this;
    const { progress, thresholdBytes } = this.#snapshots;
    return limitBytes - ((limitBytes - thresholdBytes) * (1 - progress)) / 2;
  }

  tick(): void {
    this.#watchSpace();
    this.update();
  }

  /** One turn can add more to the log, and to memory, than a tick should. */
  afterFlush(): void {
    this.#garbage.enforce(this.#raft.host.engine);
    if (this.own === free && this.#snapshots.backlogBytes > this.#allowedBytes) this.update();
  }

  /** Call when the leader has changed. */
  update(): void {
    const { consensus, leader, log } = this.#raft;
    this.#allowedBytes = this.allowedBytes;
    const isLate = this.#snapshots.backlogBytes > this.#allowedBytes;
    if (this.isOutOfSpace || (isLate && this.#snapshots.problem !== '')) this.own = full;
    else this.own = isLate || log.isDiskBehind() ? late : free;
    if (this.#imposed === late) this.pausedMs += consensus.nowMs - this.#updatedMs;
    this.#updatedMs = consensus.nowMs;
    const needed = this.#chooseQuorum();
    this.#impose(leader === undefined ? free : Math.max(this.#ownAsLeader, needed));
  }

  /** A leader that is about to hand over for lack of space lets writes wait for its successor. */
  get #ownAsLeader(): number {
    if (this.own !== full) return this.own;
    return this.#raft.leaderRole.preference.successors.some((id) => this.of(id) !== full)
      ? late
      : full;
  }

  /**
   * Withholds entries where possible. Returns the highest pressure among the members that are
   * needed.
   */
  #chooseQuorum(): number {
    const { consensus, log, transport } = this.#raft;
    const { id: ownId, leadership } = consensus;
    if (leadership === undefined) return free;
    const { peers } = leadership;
    const isCounted = (id: MemberId): boolean => {
      return peers.get(id)?.isWithheld === false && transport.isResponsive(id);
    };
    const integrityOf = (id: MemberId) => {
      if (id === ownId) return consensus.integrity;
      return isCounted(id) ? peers.get(id)?.integrity : undefined;
    };
    for (const id of peers.keys()) leadership.withhold(id, this.of(id) !== free);
    const storedBy = (id: MemberId): number => peers.get(id)?.durableIndex ?? 0;
    const withheld = [...peers.keys()]
      .filter((id) => this.of(id) !== free)
      .sort((one, other) => this.of(one) - this.of(other) || storedBy(other) - storedBy(one));
    let needed = free;
    for (const id of withheld) {
      if (isQuorum(log.membership, integrityOf)) break;
      leadership.withhold(id, false);
      if (transport.isResponsive(id)) needed = this.of(id);
    }
    for (const id of withheld) if (this.#isResuming(id)) leadership.withhold(id, false);
    return needed;
  }

  /** After an election, a member needs the last entries to learn what its clients wrote. */
  #isResuming(id: MemberId): boolean {
    const { leader, log } = this.#raft;
    const progress = leader?.leadership.peers.get(id);
    if (progress?.mode !== 'streaming' || leader?.remote.gateways.get(id)?.isResumed) return false;
    return log.lastIndex - progress.nextIndex < resumingEntriesMax;
  }

  #impose(pressure: number): void {
    const { engine, log } = this.#raft.host;
    const before = this.#imposed;
    if (pressure === before) return;
    this.#imposed = pressure;
    engine.gates.noSpace = pressure === full ? refusal : undefined;
    if (pressure === full)
      log.write('warning', 'Refusing commands that add data: the disks have no room');
    if (pressure === late) engine.beginPause('snapshot', 'write', Number.MAX_SAFE_INTEGER);
    else if (before === late) engine.unpause('snapshot');
  }

  #watchSpace(): void {
    const { consensus, host, log, storage } = this.#raft;
    const { unsaved } = storage;
    const problem = (log.files.problem ?? unsaved)?.message ?? this.#snapshots.problem;
    if (isLackOfSpace(problem)) this.#ranOut();
    if (problem !== '' || consensus.nowMs < this.#refillAtMs) return;
    const wanted = Math.max(
      host.config.integer('raft-log-size') / 256,
      (storage.snapshots.current?.bytes ?? 0) / 16,
    );
    const bytes = Math.ceil(Math.min(Math.max(wanted, reserveBytesMin), reserveBytesMax));
    if (2 * this.#reserve.bytes > bytes || (this.isOutOfSpace && this.#snapshots.isTaking)) return;
    this.#refillAtMs = consensus.nowMs + refillPeriodMs;
    const failed = this.#reserve.fill(bytes, this.isOutOfSpace ? bytes : 0);
    if (failed !== undefined && isLackOfSpace(failed.message)) this.#ranOut();
    if (failed !== undefined || !this.isOutOfSpace) return;
    this.isOutOfSpace = false;
    host.log.write('notice', 'The disk of the Raft directory has room again');
  }

  #ranOut(): void {
    const { consensus, host, log } = this.#raft;
    if (this.isOutOfSpace) return;
    this.isOutOfSpace = true;
    this.#refillAtMs = consensus.nowMs + refillPeriodMs;
    this.#reserve.release();
    host.log.write('warning', 'The disk of the Raft directory is full. Using the reserve');
    if (log.files.problem !== undefined) log.tick();
  }
}
