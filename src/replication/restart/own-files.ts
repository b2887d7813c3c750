/**
 * Records which data files this server wrote and how its run ended, so that a restore is not
 * mistaken for a failure. Only a server that takes part in replication writes the record; see
 * docs/formats/ledger.md.
 *
 * (1) A file is the server's own if it has the recorded contents and modification time. Its owner,
 *     mode and links do not matter. An AOF grows, so its manifest and the creation time of its last
 *     file identify it.
 * (2) After SHUTDOWN NOSAVE, the operator wants the files as they are, so they count as restored.
 *     So does the AOF after any shutdown: it was complete, and lacks a write only if it was edited.
 * (3) A record that was restored together with the files is ignored. It has another creation time
 *     than it states, or a replica's version of the files proves it (`files-version.ts`).
 * (4) A lost or torn record only makes the replicas behave as in Redis, so no client waits for the
 *     record's fsync.
 * (5) A restore ends when the server is in sync with another. The RDB file then counts as saved at
 *     the start of that run, so only replicas that have followed the restore can overrule it.
 */
import { latin1Bytes } from '../../base/bytes.ts';
import { halfSipHash } from '../../base/half-siphash.ts';
import {
  lastIncrement,
  type Manifest,
  manifestName,
  parseManifest,
} from '../../persistence/aof/manifest.ts';
import { readPart, surveyRdb } from '../../persistence/restart/file-survey.ts';
import type { FileStat } from '../../platform/disk.ts';
import { Failure } from '../../platform/failure.ts';
import type { ReplicationHost } from '../host.ts';
import { formatDataPosition } from '../position/data-position.ts';
import { type FoundFiles, formatFilesVersion, provesRestore } from './files-version.ts';

type FileOrigin = 'none' | 'own' | 'other';

/** `saved` and `unsaved` are shutdowns with and without a final snapshot. */
export type RunEnd = 'crash' | 'saved' | 'unsaved' | 'nosave';

/** Release 0.4.0 wrote only the first three lines. */
const recordPattern =
  /^rdb (.*)\naof (.*)\nsentinel (\d+)\n(?:replicas (\d+)\nend (crash|saved|unsaved|nosave)\n(?:restored (.*)\n)?(?:primary ([\d.]+)\n)?created (\d+)\n)?$/;
const recordBytesMax = 512;
const manifestBytesMax = 64 * 1024;

export class OwnFiles {
  /** False if the server was told to start empty. */
  isSurveyed = false;
  /** What was there at start-up. */
  found: { readonly rdb: FileOrigin; readonly aof: FileOrigin } = { rdb: 'none', aof: 'none' };
  /** How the previous run ended, if that is recorded. */
  lastEnd: RunEnd | undefined;
  /** How many Sentinels monitor this server. After a restart, they may take a while to connect. */
  sentinels = 0;
  /** How many replicas this server had when it was last in sync with another. */
  replicas = 0;
  /** The position that replaces the one in a restored RDB file, or empty; see (5). */
  restoredPosition = '';
  /** The version of its files that this server's primary has last reported, or empty. */
  primaryVersion = '';
  readonly #server: ReplicationHost;
  #atStart = { path: '', rdb: '' };
  #filesAtStart: FoundFiles = { place: 0 };
  #place = 0;
  #reportedAof = { aofBytes: 0, aofMs: 0 };
  /** The latest modification time that the record has had. */
  #latestMs = 0;
  /** The time that this run gave the record, or 0 if a restart may not find that record. */
  #writtenMs = 0;
  /** The same, once a crash cannot bring back an earlier record that matches the files. */
  #durableMs = 0;
  #rdb = '';
  #aof = '';
  /** That of the previous run until this one is in sync, so that a restore outlasts a restart. */
  #end: RunEnd = 'crash';
  #wasInSync = false;
  #hasExited = false;
  /** Why no file is this server's own, whatever the record says about it. */
  #whyDisowned: string | undefined;
  /** The files that had the recorded contents and modification time at start-up. */
  #unchanged = { rdb: false, aof: false };
  #stampedManifest: Manifest | undefined;
  /** The record on disk without its creation time, or empty if there is none. */
  #text = '';

  constructor(server: ReplicationHost) {
    this.#server = server;
  }

  /** Called at start-up, before any data file is changed. */
  survey(): void {
    const { dataFiles, platform } = this.#server;
    this.#text = readPart(platform.disk, this.#path, [0, recordBytesMax]);
    const [, rdb, aof, sentinels = 0, replicas = 0, end, restored = '', primary = '', created = 0] =
      recordPattern.exec(this.#text) ?? [];
    const record = this.#statOf(this.#path);
    const { createdMs = 0, modifiedMs = 0 } = record ?? {};
    this.#latestMs = modifiedMs;
    this.#filesAtStart = { place: this.#locate(), record, increment: this.#increment };
    this.#atStart = { path: this.#path, rdb: this.#stampOf(dataFiles.rdbPath) };
    this.isSurveyed = true;
    this.sentinels = Number(sentinels);
    this.replicas = Number(replicas);
    this.primaryVersion = primary;
    this.lastEnd = end as RunEnd | undefined;
    this.#end = this.lastEnd ?? 'crash';
    this.#rdb = this.#verified(dataFiles.rdbPath, rdb);
    this.#aof = this.#verified(this.#manifestPath, aof);
    this.#unchanged = { rdb: this.#rdb !== '', aof: this.#aof !== '' };
    if (rdb === undefined) this.#whyDisowned = 'this server has no record of writing them';
    this.restoredPosition = this.#rdb === '' ? '' : restored;
    const originOf = (path: string, isOwn: boolean): FileOrigin => {
      if (isOwn) return 'own';
      return this.#statOf(path) === undefined ? 'none' : 'other';
    };
    this.found = {
      rdb: originOf(dataFiles.rdbPath, this.#rdb !== '' && this.#end !== 'nosave'),
      aof: originOf(this.#manifestPath, this.#aof !== '' && this.#end === 'crash'),
    };
    if (Number(created) !== 0 && Number(created) !== createdMs) {
      this.#disown('their directory has been copied, or moved to another disk');
    }
  }

  /** Explains, for the log, why a file was found to be `other`. */
  whyRestored(file: 'rdb' | 'aof'): string {
    if (this.#whyDisowned !== undefined) return this.#whyDisowned;
    if (!this.#unchanged[file]) {
      return `the ${file === 'rdb' ? 'RDB file' : 'AOF'} is not the one that this server left`;
    }
    return this.lastEnd === 'nosave'
      ? 'this server was stopped with SHUTDOWN NOSAVE'
      : 'after a shutdown, the AOF lacks writes only if it was edited or replaced';
  }

  /** Takes the version that a replica remembers. Returns true if that proves a restore. */
  recalled(version: string): boolean {
    // From its first sync on, this run reports versions itself.
    const isRestored = !this.#wasInSync && provesRestore(version, this.#filesAtStart);
    if (isRestored) this.#disown('a replica knows that later ones were saved');
    return isRestored;
  }

  /** See (3). */
  #disown(reason: string): void {
    this.#whyDisowned = reason;
    const disowned = (origin: FileOrigin) => (origin === 'own' ? 'other' : origin);
    this.found = { rdb: disowned(this.found.rdb), aof: disowned(this.found.aof) };
    this.lastEnd = undefined;
    this.#end = 'crash';
    this.#rdb = '';
    this.#aof = '';
    this.restoredPosition = '';
  }

  /** Returns the file's stamp if it is the recorded one, and otherwise an empty string. */
  #verified(path: string, recorded: string | undefined): string {
    const stat = this.#statOf(path);
    if (recorded === undefined || stat === undefined) return '';
    const stamp = this.#stampOf(path);
    const stampOf040 = `${stat.sizeBytes} ${stat.changedMs}`;
    return recorded === stamp || recorded === stampOf040 ? stamp : '';
  }

  /** Called when the server has replaced its RDB file. */
  rdbWritten(): void {
    this.restoredPosition = '';
    this.#stampRdb();
    this.#record();
  }

  /**
   * Called when a save is durable. A client may kill the server as soon as it knows, so the
   * replicas are told before the turn's replies leave.
   */
  saved(): void {
    this.#durableMs = this.#writtenMs;
    if (!this.#canBeReplaced) return;
    this.#report();
    this.#server.replication.replicas.hasReport = true;
  }

  #report(): void {
    const { aof, platform, replication } = this.#server;
    if (!this.#wasInSync || !this.#canBeReplaced || this.#durableMs === 0) return;
    const { state, writer } = aof.log;
    // What the previous run left unsynced is on disk only after this run's first fsync.
    const aofBytes = state === 'on' && writer.syncedAt > 0 ? writer.syncedFileBytes : 0;
    if (aofBytes !== this.#reportedAof.aofBytes) {
      this.#reportedAof = { aofBytes, aofMs: platform.clock.nowMs() };
    }
    const version = formatFilesVersion({
      place: this.#place,
      recordMs: this.#durableMs,
      ...this.#reportedAof,
    });
    for (const replica of replication.replicas.all()) replica.reportFiles(version);
  }

  #stampRdb(): void {
    this.#rdb = this.#stampOf(this.#server.dataFiles.rdbPath);
  }

  /** True if a replica could replace this server after a restart. */
  get #canBeReplaced(): boolean {
    const { cluster, replication } = this.#server;
    return replication.role.is === 'primary' && (this.sentinels > 0 || cluster !== undefined);
  }

  /** Called regularly while the server is in sync with a primary or a replica. */
  update(): void {
    if (this.#hasExited) return;
    const { aof, replication } = this.#server;
    const { manifest, state } = aof.log;
    if (state === 'on' && manifest !== this.#stampedManifest) {
      this.#stampedManifest = manifest;
      this.#aof = this.#stampOf(this.#manifestPath);
    }
    this.replicas = replication.replicas.countAt(0);
    this.#end = 'crash';
    if (!this.#wasInSync) this.#adoptRdb();
    // A new version outdates the one that a replica remembers from before a restore.
    this.#record({ isForced: !this.#wasInSync });
    this.#wasInSync = true;
    this.#report();
  }

  /** See (5). */
  #adoptRdb(): void {
    const { dataFiles, replication } = this.#server;
    const { id, isReplica, savedPosition, startupData } = replication;
    if (!savedPosition.hasLoadedRdb || this.#stampOf(dataFiles.rdbPath) !== this.#atStart.rdb)
      return;
    const isRestored = this.found.rdb === 'other' || this.restoredPosition !== '';
    if (isRestored && !isReplica && startupData.report !== undefined) {
      const offset = savedPosition.origin.isKnown ? savedPosition.origin.offset : 0;
      const lastWrite = { offset, isExact: false };
      this.restoredPosition = formatDataPosition({ id, offset, lastWrite });
    }
    if (this.#rdb !== '') return;
    // The same backup may be restored again.
    if (this.#canBeReplaced) dataFiles.markRdb(true);
    this.#stampRdb();
  }

  /** Called just before the process exits. */
  exiting(end: RunEnd): void {
    const { dataFiles, engine } = this.#server;
    const isOwn = this.#verified(dataFiles.rdbPath, this.#rdb) !== '';
    const lacksWrites = end !== 'nosave' && this.#wasInSync && engine.stats.dirty > 0;
    dataFiles.markRdb(isOwn && lacksWrites && this.#canBeReplaced);
    if (isOwn) this.#stampRdb();
    // Until the replicas have judged what this run loaded, a shutdown does not change its origin.
    if (end === 'nosave' || this.#wasInSync) this.#end = end;
    this.#hasExited = true;
    this.#record();
    this.saved();
  }

  #record({ isForced = false } = {}): void {
    const { platform, replication } = this.#server;
    const isReplicated = replication.isReplica || replication.history.backlog !== undefined;
    const hasFacts = this.#rdb + this.#aof !== '' || this.sentinels > 0;
    if (this.#text === '' && !(isReplicated && hasFacts && !replication.isRaftMember)) return;
    const text =
      `rdb ${this.#rdb}\naof ${this.#aof}\nsentinel ${this.sentinels}\n` +
      `replicas ${this.replicas}\nend ${this.#end}\n` +
      (this.restoredPosition === '' ? '' : `restored ${this.restoredPosition}\n`) +
      (this.#hasExited && this.primaryVersion !== '' ? `primary ${this.primaryVersion}\n` : '');
    if (text === this.#text && !isForced) return;
    this.#text = text;
    // A new file has a new creation time, even if a copy of the old one is then written over it.
    if (this.#end !== 'crash') platform.disk.unlinkNow(this.#path);
    const file = platform.disk.openNow(this.#path, 'write');
    if (file instanceof Failure) return;
    const bytes = latin1Bytes(`${text}created ${this.#createdMsOf(this.#statOf(this.#path))}\n`);
    file.writeNow(bytes, 0, bytes.length);
    // After CONFIG SET dir or dbfilename, a restart may return to the previous record.
    const writtenMs = this.#path === this.#atStart.path ? this.#dateRecord() : 0;
    this.#writtenMs = writtenMs;
    if (writtenMs !== 0) this.#place = this.#locate();
    file.sync((failed) => {
      if (failed === undefined && this.#writtenMs === writtenMs) this.#durableMs = writtenMs;
      file.close(() => {});
    });
    platform.disk.syncDirectory(platform.host.currentDirectory(), () => {});
  }

  /** Returns the new record's time, which is later than the last even if the clock went back. */
  #dateRecord(): number {
    const timeOf = () => this.#statOf(this.#path)?.modifiedMs ?? 0;
    if (timeOf() <= this.#latestMs) {
      // The system may round the time down.
      this.#server.platform.disk.setModifiedNow?.(this.#path, this.#latestMs + 2);
    }
    const modifiedMs = timeOf();
    this.#latestMs = Math.max(this.#latestMs, modifiedMs);
    return modifiedMs;
  }

  /** Tells this record from one under another name, or on another volume at the same path. */
  #locate(): number {
    const directory = this.#statOf(this.#server.platform.host.currentDirectory());
    const identity = this.#createdMsOf(directory) || `${directory?.device} ${directory?.inode}`;
    const bytes = latin1Bytes(`${identity} ${this.#path}`);
    return halfSipHash(bytes, 0, bytes.length, 0, 0) >>> 0;
  }

  /** Returns an empty string if the file does not exist. A manifest has a fingerprint too. */
  #stampOf(path: string): string {
    const found = surveyRdb(this.#server.platform.disk, path);
    if (found === undefined) return '';
    const stamp = `${found.fingerprint} ${found.modifiedMs}`;
    return path === this.#manifestPath ? `${stamp} ${this.#createdMsOf(this.#increment)}` : stamp;
  }

  get #increment(): FileStat | undefined {
    const { directory } = this.#server.aof.log;
    const text = readPart(directory.disk, this.#manifestPath, [0, manifestBytesMax]);
    const manifest = parseManifest(text);
    const last = 'error' in manifest ? undefined : lastIncrement(manifest);
    return last && this.#statOf(directory.pathOf(last.name));
  }

  /** A system without creation times reports the change time instead, as the directory shows. */
  #createdMsOf(file: FileStat | undefined): number {
    const directory = this.#statOf(this.#server.platform.host.currentDirectory());
    return directory === undefined || (directory.createdMs ?? -1) === directory.changedMs
      ? 0
      : (file?.createdMs ?? 0);
  }

  #statOf(path: string): FileStat | undefined {
    const stat = this.#server.platform.disk.statNow(path);
    return stat instanceof Failure ? undefined : stat;
  }

  get #manifestPath(): string {
    const { directory } = this.#server.aof.log;
    return directory.pathOf(manifestName(directory.logName));
  }

  get #path(): string {
    const { config, platform } = this.#server;
    return `${platform.host.currentDirectory()}/.${config.text('dbfilename')}.own`;
  }
}
