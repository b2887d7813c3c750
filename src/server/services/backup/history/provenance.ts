/**
 * Tracks which history the server's data belongs to.
 *
 *   an empty start, a restore, a copied or moved directory     a new history
 *   a restart in the same directory, a promotion               the same history
 *   a replica                                                  that which its primary announces
 *   a member of a Raft group                                   the group's
 *   otherwise                                                  see lookup.ts
 *
 * (1) A doubt leads to a new history, which can at worst make a restore ask for a choice.
 */
import { latin1Bytes } from '../../../../common/base/bytes.ts';
import { sha256Hex } from '../../../../common/base/sha256.ts';
import { Failure } from '../../../../common/platform/failure.ts';
import { loadedFiles } from '../../../../database/persistence/aof/manifest.ts';
import type { BackupHost } from '../host.ts';
import type { Question } from './lookup.ts';
import { type OriginFile, originPath, readOriginFile, writeOriginFile } from './origin-file.ts';
import {
  type Beginning,
  beginningText,
  idDigits,
  none,
  type Origin,
  originText,
  parseOrigin,
} from './records.ts';

/** The prefix of an origin in the replication stream. */
export const historyMark = 'starling:history ';
/** How long a replica waits for its primary to announce the history. */
const announcedWithinUs = 500_000;
/** The replicas of replicas attach unnoticed, so the announcement is repeated. */
const announceEveryUs = 60_000_000;

export class Provenance {
  /** The history of the data, or that of the former data while `isSettled` is false. */
  origin: Origin | undefined;
  isSettled = true;
  /** True if this run began the history as a primary, or derived it from the current stream. */
  #began: 'no' | 'primary' | 'derived' = 'no';
  readonly #server: BackupHost;
  /** The origin of the history that begins when backups are turned on. */
  #beginning: Beginning | undefined;
  /** The replication ID, or the tag of the Raft group, for which `origin` was settled. */
  #settledFor: string | undefined;
  #asksAtUs = 0;
  #announcedId: string | undefined;
  #isUnchanged = false;
  /** The history that a restore has begun in this run, until its first snapshot. */
  #restored: Origin | undefined;
  #filesMs: number | undefined;
  #keys: number | undefined;
  #file: OriginFile | undefined;
  readonly #informed = new WeakSet<object>();
  #announced: Origin | undefined;
  #announcedUs = 0;

  constructor(server: BackupHost) {
    this.#server = server;
    this.#beginning = { kind: 'empty', parent: none, seenMs: server.platform.clock.nowMs() };
  }

  // Start-up.

  /** Called if the directory has no data files, before anything is restored. */
  startedEmpty(): void {
    const { config, platform } = this.#server;
    if (!(platform.disk.statNow(this.#path) instanceof Failure))
      platform.disk.unlinkNow(this.#path);
    if (config.text('restore-from') === '') this.#beginIfOn();
  }

  /** Called if the server is going to load its data files. */
  loading(): void {
    const { clock, disk } = this.#server.platform;
    const file = readOriginFile(disk, this.#path);
    const here = this.#place();
    this.#file = file;
    this.#beginning = undefined;
    this.isSettled = file !== undefined;
    if (file === undefined) {
      this.#filesMs = this.#lastWriteMs();
      return;
    }
    const isSame =
      file.inode === here.inode || (here.created !== '' && file.created === here.created);
    if (file.place === '') this.#beginning = file.origin;
    else if (isSame && file.place === here.place) this.origin = file.origin;
    else {
      // The same directory on another host is usually the volume of a replaced container.
      const seenMs = isSame ? clock.nowMs() : file.writtenMs;
      this.#beginning = { kind: 'copied', parent: file.origin.id, seenMs };
    }
    this.#beginIfOn();
  }

  #lastWriteMs(): number {
    const { aof, directory, platform } = this.#server;
    const manifest = aof.log.directory.read();
    const files = manifest instanceof Failure ? [] : loadedFiles(manifest);
    const paths = [directory.rdbPath, ...files.map(({ name }) => aof.log.directory.pathOf(name))];
    const stats = paths.map((path) => platform.disk.statNow(path));
    return Math.max(...stats.map((stat) => (stat instanceof Failure ? 0 : stat.modifiedMs)));
  }

  restoring(beginning: Beginning): void {
    this.#beginning = beginning;
    this.isSettled = true;
    this.origin = undefined;
    this.#begin();
    this.#restored = this.origin;
  }

  /** Called for each snapshot. Returns true for the first, if it has exactly the restored data. */
  snapshotStarts(): boolean {
    const { engine, replication } = this.#server;
    const isFirst = this.#restored !== undefined && this.#restored === this.origin;
    this.#restored = undefined;
    return isFirst && engine.stats.changes === 0 && !replication.isReplica;
  }

  /** The history that the directory's record names. */
  get recordedId(): string | undefined {
    return readOriginFile(this.#server.platform.disk, this.#path)?.origin.id;
  }

  /** True if the data is that of the server's last run, in the same history. */
  get isContinued(): boolean {
    return this.origin !== undefined && this.origin === this.#file?.origin;
  }

  /** How a Raft group begins that is founded with the loaded data, if that is known. */
  get groupSource(): string | undefined {
    const { engine } = this.#server;
    const file = this.#file;
    if (file === undefined) return undefined;
    const continued = {
      kind: 'copied',
      parent: file.origin.id,
      seenMs: engine.keyspace.nowMs,
    } as const;
    return beginningText(this.#beginning ?? continued);
  }

  #beginIfOn(): void {
    if (this.#server.config.text('backup-to') !== '') this.#begin();
  }

  #begin(): void {
    const { config, engine, platform } = this.#server;
    const beginning = this.#beginning;
    if (engine.mode.isRaft) return;
    if (beginning !== undefined) {
      const seed = `${this.#server.randomId()} ${platform.clock.nowMs()} ${beginning.parent}`;
      this.origin = { ...beginning, id: sha256Hex(latin1Bytes(seed)).slice(0, idDigits) };
      this.#began = config.replicaOf() === undefined ? 'primary' : 'no';
      this.#beginning = undefined;
    }
    this.save();
  }

  // While the server runs.

  /** Called on each tick while the server has data, also if backups are off. */
  tick(isOn: boolean): void {
    const { engine, replication } = this.#server;
    if (engine.mode.isRaft) {
      this.#followGroup();
      if (isOn) this.#announce();
      return;
    }
    const { history, id, link } = replication;
    if (link?.state === 'connected' && id !== this.#settledFor) {
      if (history.secondId !== this.#settledFor) this.#unsettle(announcedWithinUs);
      this.#settledFor = id;
    } else if (link === undefined) this.#settledFor = id;
    if (!isOn) return;
    if (this.#beginning !== undefined) this.#begin();
    if (!this.isSettled) return;
    if (link === undefined || link.state === 'connected')
      this.#keys = engine.keyspace.databases.reduce((sum, { size }) => sum + size, 0);
    this.#announce();
  }

  #unsettle(waitUs: number): void {
    this.isSettled = false;
    this.#beginning = undefined;
    this.#announcedId = undefined;
    if (this.#began === 'derived') this.#began = 'no';
    this.#asksAtUs = this.#server.engine.monotonicUs() + waitUs;
  }

  #followGroup(): void {
    const group = this.#server.raft?.settings.backup.origin;
    if (group?.tag === this.#settledFor && group !== undefined) return;
    this.#settledFor = group?.tag;
    this.#unsettle(0);
    const origin = group && parseOrigin(`${group.tag}_${group.source}`);
    if (origin !== undefined) this.settle(origin);
  }

  /** What to look up in the destination, or undefined if it is too early for that. */
  get question(): Question | undefined {
    const { engine, replication } = this.#server;
    const { link } = replication;
    if (this.isSettled || engine.monotonicUs() < this.#asksAtUs) return undefined;
    if (engine.mode.isRaft ? this.#settledFor === undefined : link && link.state !== 'connected')
      return undefined;
    const former = this.origin && { id: this.origin.id, keys: this.#keys };
    return {
      former,
      announced: this.#announcedId,
      isUnchanged: this.#isUnchanged,
      filesMs: this.#filesMs,
    };
  }

  /** Changes whenever an answer to an earlier `question` becomes obsolete. */
  get epoch(): string {
    return `${this.isSettled} ${this.#asksAtUs} ${this.#server.replication.id}`;
  }

  /** Takes the answer to `question`. */
  answer(origin: Origin): boolean {
    const isDerived =
      this.#server.replication.id.startsWith(origin.id) && origin.id !== this.origin?.id;
    const isWithdrawn = this.settle(origin);
    if (isDerived && this.#server.replication.isReplica) this.#began = 'derived';
    return isWithdrawn;
  }

  /**
   * Returns true if the former history was a false start: a replica derived it before its primary's
   * announcement arrived, or the server began it as a primary and has joined an older history.
   */
  settle(origin: Origin): boolean {
    const former = this.origin;
    this.isSettled = true;
    this.#isUnchanged = false;
    this.#beginning = undefined;
    this.#filesMs = undefined;
    if (former?.id === origin.id) return false;
    const isFalse =
      this.#began === 'derived' ||
      (this.#began === 'primary' && origin.seenMs < (former?.seenMs ?? 0));
    this.origin = origin;
    this.#began = 'no';
    if (this.#server.config.text('backup-to') !== '' || this.#file !== undefined) this.save();
    return isFalse && origin.parent !== former?.id;
  }

  /** Handles the primary's announcement. Returns what `settle` does. */
  applyMark(text: string): boolean {
    const { engine, replication } = this.#server;
    const { history, id, isReplica } = replication;
    const origin = parseOrigin(text);
    if (origin === undefined || !isReplica || engine.isLoading) return false;
    const isSameData = this.isSettled && [id, history.secondId].includes(this.#settledFor ?? '');
    if (!isSameData && this.#began === 'derived') this.#began = 'no';
    this.#settledFor = id;
    if (origin.kind !== 'data' || origin.id === this.origin?.id) return this.settle(origin);
    // This replica's directory may know more about the data than the primary's does.
    if (this.#announcedId === origin.id && !this.isSettled) return false;
    this.#unsettle(0);
    this.#announcedId = origin.id;
    this.#isUnchanged = isSameData;
    return false;
  }

  #announce(): void {
    const { engine, replication } = this.#server;
    const { origin } = this;
    if (origin === undefined || !this.isSettled) return;
    const nowUs = engine.monotonicUs();
    const waiting = [...replication.replicas.all()].filter(
      (one) => one.isLoaded && one.preferences.makesBackups && !this.#informed.has(one),
    );
    const isNew = origin !== this.#announced && !engine.mode.isRaft;
    const isDue = replication.replicas.count > 0 && nowUs - this.#announcedUs > announceEveryUs;
    if (waiting.length === 0 && !isNew && !isDue) return;
    this.#announced = origin;
    this.#announcedUs = nowUs;
    if (replication.annotate([historyMark + originText(origin)]))
      for (const one of waiting) this.#informed.add(one);
  }

  // The file.

  /** A failure is ignored, because the directory may be read-only; see (1). */
  save(): void {
    const { engine, platform } = this.#server;
    const { origin } = this;
    if (origin === undefined || engine.mode.isRaft) return;
    const file = { origin, ...this.#place(), writtenMs: platform.clock.nowMs() };
    writeOriginFile(platform.disk, this.#path, file);
  }

  #place(): Pick<OriginFile, 'place' | 'inode' | 'created'> {
    const { directory, platform } = this.#server;
    const stat = platform.disk.statNow(directory.path);
    const { createdMs = 0, inode } = stat instanceof Failure ? {} : stat;
    return {
      place: JSON.stringify(`${platform.host.hostname} ${directory.path}`),
      inode: inode === undefined ? '' : String(BigInt(inode)),
      created: createdMs > 0 ? String(Math.floor(createdMs * 1000)) : '',
    };
  }

  get #path(): string {
    const { config, directory } = this.#server;
    return originPath(directory.path, config.text('dbfilename'));
  }
}
