/**
 * Sends the leader's snapshot to a member that the log cannot help. The file travels in pieces,
 * within a `SendWindow`, so the member's other messages are not held up for long.
 *
 * (1) The member acknowledges the snapshot only when it is on its disk. It loads it afterwards.
 * (2) Every piece gets one reply.
 */

import { assert } from '../../../common/base/assert.ts';
import { pieceBytes, SendWindow } from '../../../common/link/send-window.ts';
import type { File } from '../../../common/platform/disk.ts';
import { Failure } from '../../../common/platform/failure.ts';
import { isOutOfSpace } from '../../../database/persistence/directory/publish.ts';
import { recordCopy } from '../comparison/provenance.ts';
import type { MemberId } from '../core/membership.ts';
import { RecentMap } from '../membership/recent-map.ts';
import {
  decodeSnapshot,
  encodeSnapshot,
  type Snapshot,
  SnapshotStore,
} from '../storage/snapshot-store.ts';
import type { Channel } from '../transport/channel.ts';
import type { MessageOf } from '../transport/messages.ts';
import type { SnapshotsHost } from './host.ts';
import type { Snapshots } from './snapshots.ts';

/** The receiver fsyncs as it goes, so that no single fsync stalls the log's. */
const unsyncedBytesMax = 8 * 1024 * 1024;
const retryMs = 1000;
const noBytes = new Uint8Array(0);

interface Transfer {
  readonly channel: Channel;
  readonly snapshot: Snapshot;
  readonly file: File;
  position: number;
}

interface Sending extends Transfer {
  readonly window: SendWindow;
  isReading: boolean;
}

export class SnapshotTransfers {
  /** The number of snapshots that this member has received. */
  received = 0;
  readonly #raft: SnapshotsHost;
  readonly #snapshots: Snapshots;
  readonly #retryAtMs = new RecentMap<MemberId, number>();
  readonly #sending = new Map<MemberId, Sending>();
  /** The members whose data is broken, and for which a new snapshot was requested. */
  readonly #repairs = new Set<MemberId>();
  #receiving: Transfer | undefined;
  #isInstalling = false;

  constructor(raft: SnapshotsHost, snapshots: Snapshots) {
    this.#raft = raft;
    this.#snapshots = snapshots;
  }

  get isSending(): boolean {
    return this.#sending.size > 0;
  }

  /** True while a snapshot from the leader is arriving. */
  get isReceiving(): boolean {
    return this.#receiving !== undefined || this.#isInstalling;
  }

  /** Stops the transfers on a channel, or all of them. */
  cancel(channel?: Channel): void {
    for (const [id, transfer] of [...this.#sending]) {
      if (channel === undefined || transfer.channel === channel) this.#endSending(id);
    }
    if (channel === undefined) this.#repairs.clear();
    if (channel === undefined || this.#receiving?.channel === channel) this.#dropReceived();
  }

  // Sending.

  /** A member's data is broken. The current snapshot may be the cause, so it gets a new one. */
  repair(to: MemberId, index: number): void {
    if (this.#raft.consensus.leadership === undefined) return;
    if (this.#sending.has(to) || this.#isResting(to)) return;
    if (!this.#repairs.has(to)) {
      this.#repairs.add(to);
      this.#snapshots.want(Math.min(index, this.#raft.log.lastIndex));
    } else if (!this.#snapshots.isWanted) {
      this.#repairs.delete(to);
      this.send(to);
    }
  }

  /** Starts a transfer unless one is under way. */
  send(to: MemberId): void {
    const { host, log, storage, transport } = this.#raft;
    const channel = transport.outbound(to);
    const snapshot = storage.snapshots.current;
    if (channel === undefined || snapshot === undefined || this.#isSuspect) return;
    if (this.#sending.has(to) || this.#isResting(to) || this.#snapshots.isWanted) return;
    const file = host.platform.disk.openNow(storage.snapshots.pathOf(snapshot.name), 'read');
    if (file instanceof Failure || !log.continuesFrom(snapshot.index)) {
      if (!(file instanceof Failure)) file.closeNow();
      this.#snapshots.want(log.firstIndex - 1);
      return;
    }
    const transfer = {
      channel,
      snapshot,
      file,
      position: 0,
      window: new SendWindow(host.platform.clock, () => log.appendedBytes),
      isReading: false,
    };
    const { bytes, index } = snapshot;
    host.log.write(
      'notice',
      `Sending the Raft snapshot at entry ${index} (${bytes} bytes) to ${this.#raft.nameOf(to)}`,
    );
    this.#sending.set(to, transfer);
    this.#fill(to, transfer);
  }

  /** A leader whose data differs from the majority's must not spread it. */
  get #isSuspect(): boolean {
    return this.#raft.comparison.repair.obstacle !== undefined;
  }

  #isResting(id: MemberId): boolean {
    return this.#raft.consensus.nowMs < (this.#retryAtMs.get(id) ?? 0);
  }

  /** Only one read completes in each turn of the event loop, so it takes all pieces that fit. */
  #fill(to: MemberId, transfer: Sending): void {
    const { position, snapshot, window } = transfer;
    if (transfer.isReading) return;
    while (window.hasRoom && transfer.position < snapshot.bytes) {
      const length = Math.min(pieceBytes, snapshot.bytes - transfer.position);
      transfer.position += length;
      window.sent(length);
    }
    if (transfer.position > position) this.#sendFrom(to, transfer, position);
    else if (window.isEmpty) this.#endSending(to);
  }

  #sendFrom(to: MemberId, transfer: Sending, start: number): void {
    const { channel, file, snapshot } = transfer;
    assert(!this.#isSuspect, 'raft: a member whose data differs sends no snapshot');
    const pieces = new Uint8Array(transfer.position - start);
    transfer.isReading = true;
    file.readAt(start, pieces, 0, pieces.length, (count) => {
      transfer.isReading = false;
      if (this.#sending.get(to) !== transfer) return;
      if (count !== pieces.length) {
        this.#snapshots.want(snapshot.index);
        this.#endSending(to);
        return;
      }
      const { term } = this.#raft.consensus;
      for (let at = 0; at < pieces.length; at += pieceBytes) {
        const position = start + at;
        const description = position === 0 ? encodeSnapshot(snapshot) : noBytes;
        const bytes = pieces.subarray(at, at + pieceBytes);
        channel.send({ type: 'installSnapshot', term, description, position, bytes });
      }
      if (this.#sending.get(to) === transfer && !this.#isSuspect) this.#fill(to, transfer);
    });
  }

  stored(from: MemberId, { isStored }: MessageOf<'installSnapshotReply'>): void {
    const transfer = this.#sending.get(from);
    if (transfer === undefined) return;
    transfer.window.acknowledged();
    if (isStored && !this.#isSuspect) this.#fill(from, transfer);
    else this.#endSending(from);
  }

  #endSending(to: MemberId): void {
    this.#sending.get(to)?.file.close(() => {});
    this.#sending.delete(to);
    this.#retryAtMs.set(to, this.#raft.consensus.nowMs + retryMs);
  }

  // Receiving.

  piece(channel: Channel, message: MessageOf<'installSnapshot'>): void {
    const { consensus } = this.#raft;
    const isFromLeader = consensus.leader === channel.id && consensus.term === message.term;
    if (isFromLeader && message.position === 0) this.#begin(channel, message.description);
    const transfer = this.#receiving;
    if (!isFromLeader || transfer?.channel !== channel || transfer.position !== message.position) {
      channel.send({ type: 'installSnapshotReply', isStored: false });
      return;
    }
    const { file, snapshot } = transfer;
    const bytes = new Uint8Array(message.bytes);
    transfer.position += bytes.length;
    const isLast = transfer.position >= snapshot.bytes;
    const isDue = isLast || transfer.position % unsyncedBytesMax === 0;
    const written = (failed: Failure | undefined): void => {
      const { host, storage } = this.#raft;
      // The leader sends the snapshot again.
      if (isOutOfSpace(failed))
        host.directory.budget.makeRoom(storage.snapshots.pathOf(snapshot.name));
      if (this.#receiving !== transfer)
        channel.send({ type: 'installSnapshotReply', isStored: false });
      else if (failed !== undefined) this.#failed(channel, failed.message);
      else if (isLast) this.#raft.event(() => this.#install(transfer));
      else channel.send({ type: 'installSnapshotReply', isStored: true });
    };
    file.write(bytes, 0, bytes.length, (failed) => {
      if (failed === undefined && isDue && this.#receiving === transfer) file.sync(written);
      else written(failed);
    });
  }

  #begin(channel: Channel, description: Uint8Array): void {
    const { consensus, host, storage } = this.#raft;
    const theirs = decodeSnapshot(description);
    this.#dropReceived();
    if (theirs === undefined || this.#isInstalling) return;
    if (theirs.database >= host.config.integer('databases')) return;
    const objections = consensus.objectTo(channel.id, theirs);
    this.#raft.perform(objections);
    if (objections.length > 0) return;
    // The disk is sized for two snapshots.
    if (host.snapshots.running === 'raft') host.snapshots.cancel();
    const snapshot = { ...theirs, name: SnapshotStore.nameFor(theirs.index, host.randomId()) };
    const file = host.platform.disk.openNow(storage.snapshots.pathOf(snapshot.name), 'write');
    if (file instanceof Failure) {
      host.log.write('warning', `Can't store the leader's Raft snapshot: ${file.message}`);
    } else this.#receiving = { channel, snapshot, file, position: 0 };
  }

  #install({ channel, file, snapshot }: Transfer): void {
    const { applier, consensus, host } = this.#raft;
    assert(!this.#isInstalling, 'raft: one snapshot is installed at a time');
    assert(consensus.leadership === undefined, 'raft: a leader installs no snapshot');
    this.#receiving = undefined;
    this.#isInstalling = true;
    file.close(() => {});
    // The log is about to change, which must not happen under a campaign.
    consensus.mayLead = false;
    recordCopy(this.#raft, channel.id, snapshot);
    this.#snapshots.publish(snapshot, (result) => {
      this.#isInstalling = false;
      if (typeof result === 'string') {
        this.#failed(channel, result);
        return;
      }
      if (result !== undefined) {
        this.received++;
        this.#snapshots.received();
        host.log.write('notice', `Received the Raft snapshot at entry ${snapshot.index}`);
        this.#raft.comparison.repair.received();
        applier.load();
      }
      this.#raft.perform(consensus.installed(channel.id, snapshot.index));
      channel.send({ type: 'installSnapshotReply', isStored: true });
    });
  }

  #failed(channel: Channel, why: string): void {
    this.#raft.host.log.write('warning', `Can't store the leader's Raft snapshot: ${why}`);
    this.#dropReceived();
    channel.send({ type: 'installSnapshotReply', isStored: false });
  }

  #dropReceived(): void {
    const transfer = this.#receiving;
    if (transfer === undefined) return;
    this.#receiving = undefined;
    transfer.file.close(() => this.#raft.storage.snapshots.discard(transfer.snapshot.name));
  }
}
