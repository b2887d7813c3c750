/**
 * Keeps the record of this run (`record.ts`), and acts on the choice of a file (`file-choice.ts`).
 *
 * (1) The server destroys only files that it has loaded or written, or that those files contain.
 *     Any other file is moved aside (`server/persistence/previous-data.ts`).
 * (2) A file is moved only when it is about to be replaced. Until then, correcting `appendonly` is
 *     enough to load it, and another server may be using it.
 * (3) A snapshot is recorded before it replaces the RDB file, so that no crash leaves a file that
 *     seems to come from an operator.
 */
import { Failure } from '../../../common/platform/failure.ts';
import type { Platform } from '../../../common/platform/platform.ts';
import type { Config } from '../../engine/config/config.ts';
import type { EngineLog } from '../../engine/engine.ts';
import type { AppendOnlyLog } from '../aof/log.ts';
import { lastIncrement, type Manifest } from '../aof/manifest.ts';
import type { DataDirectory } from '../directory/data-directory.ts';
import type { Move } from '../directory/publish.ts';
import {
  changeOf,
  chooseFile,
  type FileChoice,
  type FoundAof,
  type FoundRdb,
  newerOf,
  type Setting,
  type Survey,
  wantsAof,
} from './file-choice.ts';
import {
  manifestStamp,
  type RecordSurvey,
  surveyAof,
  surveyRdb,
  surveyRecord,
} from './file-survey.ts';
import {
  type AofUse,
  blankRecord,
  noExtent,
  type PeerRecord,
  type Relation,
  type RunEnd,
  type RunRecord,
  recordPathOf,
  stampOf,
} from './record.ts';
import { readRecord, writeRecord } from './record-file.ts';

export interface DataFilesHost {
  readonly platform: Platform;
  readonly config: Config;
  readonly log: { readonly write: EngineLog };
  readonly directory: DataDirectory;
  readonly aof: { readonly log: AppendOnlyLog; readonly whyRequired: string | undefined };
  readonly previousData: {
    replaceFile(temporary: string, path: string): Failure | undefined;
    keepAof(manifest: Manifest): void;
  };
  /** Set in Raft mode. */
  readonly raft: object | undefined;
}

/** CONFIG SET can change the path of the RDB file. This many paths are remembered. */
const pathsMax = 64;

export class DataFiles {
  /** True if a rewrite must not delete the AOF that is on disk. */
  keepsAof = false;
  readonly #server: DataFilesHost;
  readonly #rdbWritten: () => void;
  /** The fingerprints of the RDB files that may be overwritten, by path. */
  readonly #own = new Map<string, string>();
  #survey: RecordSurvey | undefined;
  #start: { setting: Setting; loads: FileChoice['loads']; rdb?: string | undefined } = {
    setting: 'no',
    loads: 'rdb',
  };
  #record = blankRecord;
  #recordPath: string | undefined;
  /** The record as it is on disk. Empty if there is none. */
  #written = '';
  /** True if another server may be writing the AOF and the record. */
  #isAofTaken = false;
  #descendsFromAof = true;

  /** `rdbWritten` is called as soon as the server has replaced its RDB file. */
  constructor(server: DataFilesHost, rdbWritten: () => void) {
    this.#server = server;
    this.#rdbWritten = rdbWritten;
  }

  get rdbPath(): string {
    return this.#server.directory.rdbPath;
  }

  get aofPath(): string {
    return this.#server.directory.pathOf(this.#server.aof.log.directory.path);
  }

  get rdb(): FoundRdb | undefined {
    return surveyRdb(this.#server.platform.disk, this.rdbPath);
  }

  /** True if the RDB file may have data that the server has not loaded. */
  get isRdbForeign(): boolean {
    const { rdb } = this;
    return rdb?.isEmpty === false && rdb.fingerprint !== this.#own.get(this.rdbPath);
  }

  get #aof(): FoundAof | undefined {
    const { directory, manifest } = this.#server.aof.log;
    return surveyAof(directory, manifest);
  }

  // Start-up.

  /** Returns what the last run left. The first call must come before any data file is changed. */
  survey(): RecordSurvey {
    if (this.#survey !== undefined) return this.#survey;
    const { aof, config, directory } = this.#server;
    const survey = surveyRecord(aof.log.directory, directory.path, config.text('dbfilename'));
    this.#survey = survey;
    this.#record = survey.record ?? blankRecord;
    if (survey.record !== undefined) this.#written = survey.isCurrent ? textOf(survey.record) : '-';
    this.#ownRdb(this.rdbPath);
    if (survey.mustRewrite) this.#write({});
    const ofLastRun = { finalAofBytes: undefined, isCopied: undefined, embedded: undefined };
    this.#record = { ...this.#record, ...ofLastRun, end: 'crash' };
    return survey;
  }

  /** When the last run saved the RDB file, if that is unchanged and may lack its writes. Else 0. */
  get outdatedRdbMs(): number {
    const { rdb, record } = this.survey();
    if (rdb === undefined || record === undefined || record.end === 'saved') return 0;
    return changeOf(rdb, record.rdb) === 'none' ? Math.max(1, record.savedMs) : 0;
  }

  /** True if the last run's AOF is gone, as in a restore, and a `touch` would not be visible. */
  get mayHideRestore(): boolean {
    const { manifest, record } = this.survey();
    return record?.isCopied === true && record.aofUse !== 'off' && manifest === undefined;
  }

  get #found(): Survey {
    const manifest = manifestStamp(this.#server.aof.log.directory);
    return { ...this.survey(), rdb: this.rdb, aof: this.#aof, manifest };
  }

  get #setting(): Setting {
    const { aof, config, raft } = this.#server;
    if (aof.whyRequired !== undefined) return 'embedded';
    // In Raft mode, `appendonly` has no other effect, so the configuration may omit it.
    if (raft !== undefined && this.#aof === undefined) return 'no';
    if (raft !== undefined && !config.bool('appendonly')) return 'default';
    if (config.bool('appendonly')) return config.isGiven('appendonly') ? 'yes' : 'default';
    const saves = config.savePoints().length > 0;
    if (config.isGiven('appendonly')) return saves ? 'no' : 'off';
    return saves ? 'save' : 'cache';
  }

  /** Decides which file to load, and warns about the other. An AOF that is loaded stays on. */
  choose(): 'rdb' | 'aof' | Failure {
    const { aof, config } = this.#server;
    const found = this.#found;
    const setting = this.#setting;
    let choice = chooseFile(found, setting);
    const mayBeInUse = found.aof !== undefined && !wantsAof(setting);
    this.#isAofTaken = mayBeInUse && aof.log.lock.takeNow() !== undefined;
    if (this.#isAofTaken) choice = { loads: 'rdb', because: '', isOtherUnique: true };
    const { isOtherUnique, loads } = choice;
    if (loads === 'neither') return this.#refusal(choice);
    this.#start = { setting, loads, rdb: found.rdb?.fingerprint };
    if (loads === 'aof' && isOtherUnique) this.#own.clear();
    this.keepsAof = loads === 'rdb' && isOtherUnique;
    this.#descendsFromAof = !this.keepsAof || wantsAof(setting);
    this.#explain(choice);
    if (loads === 'aof') config.decide('appendonly', 'yes');
    const isKnown = found.rdb?.fingerprint === found.record?.rdb?.fingerprint;
    let newer = isKnown ? newerOf(found) : 'neither';
    if (loads === 'rdb' && newer !== 'same' && this.#descendsFromAof) newer = 'rdb';
    if (loads === 'aof' && (newer === 'rdb' || newer === 'neither')) {
      newer = isOtherUnique ? 'neither' : 'aof';
    }
    this.#record = {
      ...this.#record,
      ...this.#rdbFacts(found.rdb),
      manifest: found.manifest,
      relation: {
        newer: newer === 'short' ? 'neither' : newer,
        extent: found.aof?.extent ?? noExtent,
      },
      aofUse: loads === 'aof' ? this.#aofUse : 'off',
      writer: (newer === 'aof' ? this.#record.writer : undefined) ?? this.#writer,
    };
    return loads;
  }

  /** Called when the chosen file is loaded, before anything is written to an AOF. */
  loaded(): void {
    const found = this.#found;
    const { knowsAof, rdb, record } = found;
    const wasApart =
      knowsAof && record?.relation.newer === 'neither' && changeOf(rdb, record.rdb) === 'none';
    // Loading may have removed a damaged end, which `choose` took for writes.
    const isApart = this.#start.loads === 'aof' && (wasApart || newerOf(found) === 'short');
    if (isApart && rdb?.isEmpty === false && this.#own.delete(this.rdbPath)) {
      this.#explain({ loads: 'aof', because: '', isOtherUnique: true });
    }
    const newer = isApart ? 'neither' : this.#record.relation.newer;
    this.#write({ relation: { newer, extent: found.aof?.extent ?? noExtent } }, true);
  }

  #explain({ because, isOtherUnique, loads }: FileChoice): void {
    const { aofPath, rdbPath } = this;
    const { log } = this.#server;
    const { setting } = this.#start;
    const aof = `the AOF in ${aofPath}`;
    const stated = `appendonly is ${wantsAof(setting) ? 'yes' : 'no'}`;
    if ((loads === 'aof') !== wantsAof(setting) && because !== '') {
      const although = setting === 'default' ? '' : ` although ${stated}`;
      const level = setting === 'default' && !isOtherUnique ? 'notice' : 'warning';
      const line = `Loading ${loads === 'aof' ? aof : rdbPath}${although}, because ${because}.`;
      log.write(level, loads === 'aof' ? `${line} The AOF stays enabled.` : line);
    } else if (isOtherUnique) {
      const [other, remedy] =
        loads === 'aof'
          ? [rdbPath, `stop the server with SHUTDOWN NOSAVE and move ${aofPath} away`]
          : [aof, 'start the server with appendonly yes'];
      log.write(
        'warning',
        `WARNING: Not loading ${other}, because ${stated}. It may have newer or other data. To ` +
          `load it, ${remedy}. If it is obsolete, delete it.`,
      );
    }
  }

  #refusal({ because }: FileChoice): Failure {
    const { aofPath, rdbPath } = this;
    const isEmbedded = this.#setting === 'embedded';
    const how = isEmbedded ? `move ${rdbPath} away` : 'start the server once with --appendonly yes';
    return new Failure(
      'EINVAL',
      `${rdbPath} and the AOF in ${aofPath} may have different data, and ${because}. To load ` +
        `the AOF, ${how}. To load the RDB file, move ${aofPath} away. Exiting.`,
    );
  }

  // The RDB file.

  /** Called when a restore from a backup has written the RDB file. */
  rdbRestored(): void {
    this.#ownRdb(this.rdbPath);
    this.#write(this.#rdbFacts(this.rdb));
  }

  #rdbFacts(found: FoundRdb | undefined): Pick<RunRecord, 'rdb' | 'savedMs'> {
    const { rdb, savedMs } = this.#current;
    const isSame = changeOf(found, rdb) === 'none';
    return { rdb: stampOf(found), savedMs: isSame ? savedMs : (found?.modifiedMs ?? 0) };
  }

  /** Allows the RDB file that is there now to be overwritten. */
  #ownRdb(path: string): void {
    const found = surveyRdb(this.#server.platform.disk, path);
    if (this.#own.size >= pathsMax) this.#own.clear();
    if (found !== undefined) this.#own.set(path, found.fingerprint);
  }

  /** Has the file that start-up loaded kept when it is replaced, unless that has happened. */
  keepLoaded(): void {
    if (this.#start.loads === 'aof') this.keepsAof = true;
    else if (this.#own.get(this.rdbPath) === this.#start.rdb) this.#own.delete(this.rdbPath);
  }

  /** How a snapshot that is taken now relates to the AOF. */
  get relation(): Relation {
    const extent = this.#aof?.extent ?? noExtent;
    const { state, stream } = this.#server.aof.log;
    if (state !== 'on') return { newer: this.#descendsFromAof ? 'rdb' : 'neither', extent };
    // The snapshot also has the buffered changes, which never reach the AOF if the disk stays full.
    return { newer: 'same', extent: [extent[0], extent[1], extent[2] + stream.length] };
  }

  /** Says how to publish a complete snapshot as the RDB file `to`. */
  rdbMove(from: string, to: string, { relation }: { readonly relation: Relation } = this): Move {
    return { from, to, renameNow: () => this.#installRdb(from, to, relation) };
  }

  #installRdb(temporary: string, path: string, relation: Relation): Failure | undefined {
    const { platform, previousData } = this.#server;
    const old = surveyRdb(platform.disk, path);
    const isForeign = old !== undefined && !old.isEmpty && old.fingerprint !== this.#own.get(path);
    const { rdb, relation: related, savedMs } = this.#current;
    const before = { rdb, savedMs, relation: related };
    const isRecorded = path === this.rdbPath;
    // See (3).
    const facts = this.#rdbFacts(surveyRdb(platform.disk, temporary));
    if (isRecorded) this.#write({ ...facts, relation, before }, true);
    const failed = isForeign
      ? previousData.replaceFile(temporary, path)
      : platform.disk.renameNow(temporary, path);
    if (failed === undefined) this.#ownRdb(path);
    if (isRecorded && failed === undefined) this.#rdbWritten();
    else if (isRecorded) this.#write({ ...before, before: undefined });
    return failed;
  }

  /** Called when a save is durable. */
  saved(): void {
    this.#write({ before: undefined, writer: this.#writer });
  }

  get #writer(): string | undefined {
    return this.#start.setting === 'default' ? this.#server.aof.log.lock.address : undefined;
  }

  // The AOF.

  manifestWritten(peers: PeerRecord | undefined): void {
    this.#write({ manifest: manifestStamp(this.#server.aof.log.directory), peers });
  }

  /** Called when a rewrite has replaced `old`, an AOF that was not being written. */
  aofReplaced(old: Manifest): void {
    if (this.keepsAof) this.#server.previousData.keepAof(old);
    this.keepsAof = false;
    this.#isAofTaken = false;
    this.#descendsFromAof = true;
    const isContained = this.#current.rdb?.fingerprint === this.#own.get(this.rdbPath);
    const extent = this.#aof?.extent ?? noExtent;
    const relation = { newer: isContained ? 'aof' : 'neither', extent } as const;
    this.#write({ relation, aofUse: this.#aofUse }, true);
  }

  /** Called when CONFIG SET has turned the AOF off. */
  aofDisabled(): void {
    const aof = this.#aof;
    const newer = newerOf({ aof, record: this.#current });
    const extent = aof?.extent ?? noExtent;
    const relation = { newer: newer === 'short' ? 'neither' : newer, extent } as const;
    this.#write({ relation, aofUse: 'off' }, true);
  }

  /** Called for SHUTDOWN NOSAVE, which asks for the last snapshot if there is one. */
  preferRdb(): void {
    if (this.#record.aofUse === 'switched' && this.rdb?.isEmpty === false) {
      this.#write({ aofUse: 'on' }, true);
    }
  }

  get #aofUse(): AofUse {
    if (!this.#server.config.bool('appendonly')) return 'off';
    if (this.#start.setting === 'embedded') return 'sole';
    return wantsAof(this.#start.setting) ? 'on' : 'switched';
  }

  // The record.

  /** Records what concerns replication. */
  note(peers: PeerRecord | undefined): void {
    if (this.#survey !== undefined) this.#write({ peers });
  }

  /** Records how much of the AOF is on disk; see `EmbeddedRecord`. */
  noteSynced(backup: string): void {
    const { log } = this.#server.aof;
    if (log.state !== 'on' || !log.isOurs()) return;
    const increment = lastIncrement(log.manifest)?.name ?? '';
    this.#write({ embedded: { increment, syncedBytes: log.writer.syncedFileBytes, backup } });
  }

  ended(end: RunEnd, peers: PeerRecord | undefined): void {
    const { log } = this.#server.aof;
    const isComplete = log.state === 'on' && log.isOurs() && end !== 'crash';
    this.#write({ end, peers, finalAofBytes: isComplete ? this.#aof?.extent[2] : undefined });
  }

  /** After CONFIG SET dir or dbfilename, the facts about the RDB file are those of another one. */
  get #current(): RunRecord {
    const { config, directory, platform } = this.#server;
    const path = recordPathOf(directory.path, config.text('dbfilename'));
    if (path !== (this.#recordPath ?? path)) {
      const { rdb, relation, savedMs } = readRecord(platform.disk, path) ?? blankRecord;
      this.#record = { ...this.#record, rdb, relation, savedMs, before: undefined };
    }
    this.#recordPath = path;
    return this.#record;
  }

  /** `isDecisive` is true if the change can decide which file the next start loads. */
  #write(changes: Partial<RunRecord>, isDecisive = false): void {
    const { aof, config, log, platform, raft } = this.#server;
    this.#isAofTaken ||= aof.log.loss !== undefined;
    const record = { ...this.#current, ...changes };
    this.#record = record;
    const hasAof = record.manifest !== undefined || record.relation.extent[2] > 0;
    const hasReaders = record.peers !== undefined || config.bool('restore-if-empty');
    const { setting } = this.#start;
    const isDefault = setting === 'default';
    if (raft !== undefined || this.#isAofTaken || this.#recordPath === undefined) return;
    const text = textOf(record);
    // An operator may add `restore-if-empty` only after a crash.
    const hasBackup = config.text('backup-to') !== '' && (setting === 'save' || setting === 'no');
    const isNeeded = hasAof || hasReaders || hasBackup || isDefault || this.#written !== '';
    if (!isNeeded || text === this.#written) return;
    this.#written = text;
    // If `appendonly yes` decides, a lost record costs only a copy of the RDB file.
    const isYes = setting === 'yes' || (setting === 'embedded' && record.before === undefined);
    const isStated = isYes && record.relation.newer !== 'rdb';
    const overrules = isDefault || (hasAof && !isStated);
    // An application's thread must not wait. After a power cut, `open()` may then ask for a choice.
    const soon = aof.log.writer.syncsInBackground ? 'later' : 'now';
    const sync = isDecisive && overrules ? soon : hasReaders ? 'later' : 'never';
    const failed = writeRecord(platform, this.#recordPath, { record, sync });
    if (failed !== undefined && sync === 'now') {
      log.write('warning', `Can't write ${this.#recordPath}: ${failed.message}`);
    }
  }
}

function textOf(record: RunRecord): string {
  return JSON.stringify(record);
}
