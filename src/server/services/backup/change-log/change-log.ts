/**
 * A server's change log. It is uploaded in streams. A stream is a sequence of consecutively
 * numbered files from one server, and starts with a snapshot. This file begins, cuts and ends them.
 */

import type { BackupHost } from '../host.ts';
import { isMark } from '../names.ts';
import { isAlone } from '../peers.ts';
import type { Target } from '../target.ts';
import { ChangeSender } from './change-sender.ts';
import { Continuity } from './continuity.ts';
import { StreamTime } from './stream-time.ts';

/** The backup service, as the change log sees it. */
interface Owner {
  readonly isOn: boolean;
  readonly isSole: boolean;
  readonly hasBackupReplicas: boolean;
  readonly health: { changesDropped(): void } | undefined;
}

export class ChangeLog {
  /** The current stream. */
  sender: ChangeSender | undefined;
  /** The stream that was handed over last. It may still be uploading. */
  formerSender: ChangeSender | undefined;
  readonly time: StreamTime;
  readonly continuity: Continuity;
  readonly #server: BackupHost;
  readonly #owner: Owner;
  /** The server's `dirty` counter at the previous tick. */
  #dirty = 0;

  constructor(server: BackupHost, owner: Owner) {
    this.#server = server;
    this.#owner = owner;
    this.time = new StreamTime(server);
    this.continuity = new Continuity(server, this.time, (mark) => this.cut(mark));
  }

  get isOn(): boolean {
    return this.#server.config.integer('backup-changes-every') > 0;
  }

  begin({ directory, store }: Target, id: string): ChangeSender {
    const { time } = this;
    const server = this.#server;
    const awaitsBase = isAlone(server);
    this.sender = new ChangeSender({ server, time, store, directory, id, awaitsBase });
    return this.sender;
  }

  /** Returns true if the data has changed since the last call. */
  takeChanged(): boolean {
    const before = this.#dirty;
    this.#dirty = this.#server.engine.stats.dirty;
    return this.#dirty > before;
  }

  /**
   * Writes marks although this group makes no backups itself. With them, a replica that does can
   * continue its change log after it has reconnected to another member.
   */
  markForReplicas(): void {
    const { config, replication } = this.#server;
    const { hasBackupReplicas, isOn } = this.#owner;
    const isWanted = isOn || hasBackupReplicas || config.isGiven('backup-changes-every');
    const everySeconds = isWanted ? config.integer('backup-changes-every') : 0;
    replication.stream.isStamped = everySeconds > 0;
    if (everySeconds > 0) this.continuity.markIfDue(everySeconds, this.takeChanged());
  }

  cut(mark: string): void {
    if (!isMark(mark) || !this.#owner.isOn || !this.isOn) return;
    this.sender?.cutAt(mark);
    this.continuity.cutAt(mark);
    // The part after the mark may be uploaded from the AOF, and must select its database itself.
    if (this.#owner.isSole) this.#server.aof.log.stream.forgetDatabase();
  }

  /**
   * Pauses the change stream while this replica is disconnected from its primary, and starts a new
   * stream on reconnection. If the old stream continued, changes made during the disconnection
   * would be timestamped when they arrive, which is later than they were made.
   */
  followLink(target: Target): void {
    const { isReplica, link } = this.#server.replication;
    if (this.sender === undefined || (this.time.hasMark && !this.sender.isPaused)) return;
    if (isReplica && link?.state !== 'connected') this.sender.pause();
    else if (!isReplica) this.sender.isPaused = false;
    else if (this.sender.isPaused) {
      this.#server.log.write('notice', 'Backup of changes restarted: the primary was unreachable');
      this.handOverStream(target);
    }
  }

  /** Abandons a broken stream and its unsent changes. */
  abandonStream(target: Target, { broken, id, isOverfull }: ChangeSender): void {
    if (isOverfull) this.#owner.health?.changesDropped();
    // If the destination stays too slow, the buffers of successive streams would accumulate.
    if (isOverfull && this.continuity.isUploadingBuffer) this.continuity.end();
    else this.continuity.uploadBuffer(target);
    this.#server.log.write('warning', `Backup of changes restarted: ${broken}`);
    target.handOver(id);
    this.endStream();
  }

  /** Ends the stream and stores a handover file, so that another server can take over at once. */
  handOverStream(target: Target): void {
    if (this.sender === undefined) return;
    target.handOver(this.sender.id);
    this.sender.endComplete();
    if (this.sender.hasBase) this.formerSender = this.sender;
    this.sender = undefined;
  }

  endStream(): void {
    this.sender?.end();
    this.sender = undefined;
  }
}
