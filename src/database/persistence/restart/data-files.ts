/**
 * Tracks which of the server's files the data in memory descends from. It chooses the file to load
 * (`file-choice.ts`), and writes the record for the next start.
 *
 * The server destroys only files that it has loaded or written, or that those files contain. Any
 * other file is moved aside (`server/persistence/previous-data.ts`).
 *
 * A file is moved only when it is about to be replaced. Until then, correcting `appendonly` is
 * enough to load it, and another server may be using it.
 */
import { latin1Bytes } from '../../../common/base/bytes.ts';
import { Failure } from '../../../common/platform/failure.ts';
import type { Platform } from '../../../common/platform/platform.ts';
import type { Config } from '../../engine/config/config.ts';
import type { EngineLog } from '../../engine/engine.ts';
import type { AppendOnlyLog } from '../aof/log.ts';
import { loadedFiles, type Manifest } from '../aof/manifest.ts';
import type { DataDirectory } from '../directory/data-directory.ts';
import type { Move } from '../directory/publish.ts';
import {
  chooseFile,
  type FileChoice,
  type FoundAof,
  type FoundFiles,
  type FoundRdb,
  inferAppendOnly,
  recordOfShortAof,
} from './file-choice.ts';
import { readPart, surveyAof, surveyRdb } from './file-survey.ts';
import {
  formatStateRecord,
  parseStateRecord,
  type Relation,
  recordBytesMax,
  type StateRecord,
} from './state-record.ts';

export interface DataFilesHost {
  readonly platform: Platform;
  readonly config: Config;
  readonly log: { readonly write: EngineLog };
  readonly directory: DataDirectory;
  readonly aof: { readonly log: AppendOnlyLog };
  readonly previousData: {
    replaceFile(temporary: string, path: string): Failure | undefined;
    keepAof(manifest: Manifest): void;
  };
  /** Set in Raft mode. */
  readonly raft: object | undefined;
}

/** How a snapshot relates to the AOF. Undefined if there is none, or if they are unrelated. */
export type AofRelation = Relation | undefined;

/** What start-up has found and decided. */
interface Start {
  /** The fingerprint of the RDB file, or empty if there was none. */
  readonly rdb: string;
  readonly loads: FileChoice['loads'];
  /** True if `appendonly` was `no`. */
  readonly isAofDisabled: boolean;
  /** True if another server is writing the AOF and the record. */
  readonly isAofTaken: boolean;
}

/** CONFIG SET can change the path of the RDB file. This many paths are remembered. */
const pathsMax = 64;
/** The smallest difference between modification times that `rsync` notices. */
const markMs = 1000;

export class DataFiles {
  /** True if a rewrite must not delete the AOF that is on disk. */
  keepsAof = false;
  /** The fingerprint of an RDB file that the program around the server knows to be in the AOF. */
  loggedRdb: string | undefined;
  readonly #server: DataFilesHost;
  readonly #rdbWritten: () => void;
  /** The fingerprints of the RDB files that may be overwritten, by path. */
  readonly #own = new Map<string, string>();
  #start: Start = { rdb: '', loads: 'rdb', isAofDisabled: false, isAofTaken: false };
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
    return this.#pathOf(this.#server.aof.log.directory.path);
  }

  get rdb(): FoundRdb | undefined {
    return surveyRdb(this.#server.platform.disk, this.rdbPath);
  }

  // Start-up.

  /** Returns what `choose` would decide. The manifest must have been read. */
  preview(): FileChoice {
    const { config } = this.#server;
    const found = this.#found;
    const stated = config.savePoints().length === 0 ? 'both' : 'aof';
    const off = config.isGiven('appendonly') ? stated : 'nothing';
    const choice = chooseFile(found, config.bool('appendonly'), off);
    const isLogged = choice.loads === 'aof' && found.rdb?.fingerprint === this.loggedRdb;
    return isLogged ? { ...choice, isOtherUnique: false } : choice;
  }

  /** See `inferAppendOnly`. */
  hadAof(isConfigured: boolean): boolean {
    // Loading reports a failure.
    const unread = this.#server.aof.log.readManifest();
    return unread === undefined && inferAppendOnly(this.#found, isConfigured);
  }

  get #found(): FoundFiles {
    return { rdb: this.rdb, aof: this.#aof, record: this.#readRecord() };
  }

  /** Decides which file to load, and warns about the other. An AOF that is loaded stays on. */
  choose(): FileChoice['loads'] {
    const { aof, config, log } = this.#server;
    const isAofDisabled = !config.bool('appendonly');
    const wanted = this.preview();
    const isAofTaken =
      wanted.loads === 'aof' && isAofDisabled && aof.log.lock.takeNow() !== undefined;
    const choice: FileChoice = isAofTaken ? { loads: 'rdb', isOtherUnique: true } : wanted;
    const { because, isOtherUnique, loads } = choice;
    if (loads === 'aof' && isOtherUnique) this.#own.clear();
    this.#start = { rdb: this.rdb?.fingerprint ?? '', loads, isAofDisabled, isAofTaken };
    this.keepsAof = loads === 'rdb' && isOtherUnique;
    this.#descendsFromAof = !this.keepsAof || because !== undefined;
    if (because !== undefined || isOtherUnique) log.write('warning', this.#explain(choice));
    if (loads === 'aof' && isAofDisabled) config.decide('appendonly', 'yes');
    return loads;
  }

  /** Called before the first write, which a disabled AOF would miss. */
  loaded(): void {
    if (this.#start.isAofTaken) return;
    if (!this.#isSwitchedOn) this.#forgetSwitch();
    if (this.#start.loads !== 'aof') return;
    // Loading may have removed a damaged end, which `choose` took for writes.
    const found = this.#found;
    const record = recordOfShortAof(found);
    const isUnrelated = (record ?? found.record)?.relation.is === 'unrelated';
    const choice = chooseFile(found, true);
    if (isUnrelated && choice.isOtherUnique && this.#own.delete(this.rdbPath)) {
      this.#server.log.write('warning', this.#explain(choice));
    }
    if (record !== undefined) this.#writeRecord(record, false);
  }

  #explain({ because, loads }: FileChoice): string {
    const { aofPath, rdbPath } = this;
    const setting = `appendonly is ${this.#start.isAofDisabled ? 'no' : 'yes'}`;
    const aof = `the AOF in ${aofPath}`;
    if (because !== undefined) {
      const reason = `although ${setting}, because ${because}.`;
      return loads === 'rdb'
        ? `Loading ${rdbPath} ${reason}`
        : `Loading ${aof} ${reason} The AOF stays enabled.`;
    }
    const [other, remedy] =
      loads === 'aof'
        ? [rdbPath, `stop the server with SHUTDOWN NOSAVE and move ${aofPath} away`]
        : [aof, 'start the server with appendonly yes'];
    return (
      `WARNING: Not loading ${other}, because ${setting}. It may have newer or other data. To ` +
      `load it, ${remedy}. If it is obsolete, delete it.`
    );
  }

  // The RDB file.

  /** Allows the RDB file that is there now to be overwritten. */
  ownRdb(path: string = this.rdbPath): void {
    const found = surveyRdb(this.#server.platform.disk, path);
    if (this.#own.size >= pathsMax) this.#own.clear();
    if (found !== undefined) this.#own.set(path, found.fingerprint);
  }

  get isRdbOwn(): boolean {
    return this.rdb?.fingerprint === this.#own.get(this.rdbPath);
  }

  /** Has the file that start-up loaded kept when it is replaced, unless that has happened. */
  keepLoaded(): void {
    if (this.#start.loads === 'aof') this.keepsAof = true;
    else if (this.#own.get(this.rdbPath) === this.#start.rdb) this.#own.delete(this.rdbPath);
  }

  /** The relation of a snapshot that is taken now. */
  get relation(): AofRelation {
    const aof = this.#descendsFromAof ? this.#aof?.extent : undefined;
    const { state, stream } = this.#server.aof.log;
    if (aof === undefined || state !== 'on') return aof && { is: 'rdb-newer', aof };
    // The snapshot also has the buffered changes, which never reach the AOF if the disk stays full.
    const [base, increment, bytes] = aof;
    return { is: 'same', aof: [base, increment, bytes + stream.length] };
  }

  /** Says how to publish a complete snapshot as the RDB file `to`. */
  rdbMove(from: string, to: string, { relation }: { readonly relation: AofRelation } = this): Move {
    return { from, to, renameNow: () => this.#installRdb(from, to, relation) };
  }

  #installRdb(temporary: string, path: string, relation: AofRelation): Failure | undefined {
    const { platform, previousData } = this.#server;
    const old = surveyRdb(platform.disk, path);
    const isForeign = old !== undefined && !old.isEmpty && old.fingerprint !== this.#own.get(path);
    const failed = isForeign
      ? previousData.replaceFile(temporary, path)
      : platform.disk.renameNow(temporary, path);
    if (failed !== undefined) return failed;
    this.ownRdb(path);
    if (path === this.rdbPath) this.#rdbWritten();
    if (relation !== undefined && path === this.rdbPath) this.#record(relation);
    return undefined;
  }

  // The AOF.

  /** Called when a rewrite has replaced `old`, an AOF that was not being written. */
  aofReplaced(old: Manifest): void {
    if (this.keepsAof) this.#server.previousData.keepAof(old);
    this.keepsAof = false;
    this.#descendsFromAof = true;
    const rdb = this.rdb?.fingerprint ?? '';
    const aof = this.#aof?.extent;
    // Only an RDB file that someone has put there during this run may be newer.
    const isOlder = rdb === '' || rdb === this.#start.rdb;
    const matters = rdb === this.#own.get(this.rdbPath) || (this.#isSwitchedOn && isOlder);
    if (aof !== undefined && matters) this.#record({ is: 'aof-newer', aof });
    if (this.#server.aof.log.state === 'off') this.#retireAof();
  }

  /** Called when CONFIG SET has turned the AOF off. */
  aofDisabled(): void {
    this.#forgetSwitch();
    this.#retireAof();
  }

  /** Without an RDB file, the next start would take an AOF that misses writes for the data. */
  #retireAof(): void {
    const aof = this.#aof?.extent;
    if (aof !== undefined && this.rdb === undefined) this.#record({ is: 'rdb-newer', aof });
  }

  /** Called when `appendonly` is known to say what the operator wants. */
  #forgetSwitch(): void {
    const record = this.#readRecord();
    if (record?.isSwitchedOn === true) this.#writeRecord({ ...record, isSwitchedOn: false }, true);
  }

  /** Called for SHUTDOWN NOSAVE, which asks for the last snapshot if there is one. */
  preferRdb(): void {
    if (this.#isSwitchedOn && this.rdb?.isEmpty === false) this.#forgetSwitch();
  }

  /**
   * Marks the RDB file if a restart would prefer the AOF or a replica to it. A mark advances the
   * modification time. Without it, `cp -p` or `rsync -a` of this very file would change nothing.
   */
  markRdb(yieldsToReplica: boolean): void {
    const yieldsToAof = this.#isSwitchedOn && chooseFile(this.#found, false).loads === 'aof';
    const { rdb, rdbPath } = this;
    if (rdb === undefined) return;
    if (yieldsToAof) this.#markOlder([rdbPath], () => this.rdb);
    else if (yieldsToReplica) this.#setModified(rdbPath, rdb.modifiedMs + markMs);
  }

  /** Called for every shutdown. Marks a disabled AOF, once, if the RDB file would overrule it. */
  markAof(): void {
    const { directory, manifest, state } = this.#server.aof.log;
    if (state !== 'off' || this.#start.isAofTaken || this.#server.raft !== undefined) return;
    const found = this.#found;
    if (found.aof?.isUnused !== false || found.record?.markedMs !== undefined) return;
    const paths = loadedFiles(manifest).map(({ name }) => directory.pathOf(name));
    if (chooseFile(found, true).loads === 'rdb') this.#markOlder(paths, () => this.#aof);
  }

  #markOlder(paths: readonly string[], survey: () => FoundRdb | FoundAof | undefined): void {
    const record = this.#readRecord();
    if (record === undefined) return;
    const toMs = (survey()?.modifiedMs ?? 0) + markMs;
    const rdbChangedMs = Math.max(record.rdbChangedMs ?? 0, toMs, this.rdb?.changedMs ?? 0);
    const amend = (markedMs: number | undefined): Failure | undefined => {
      const text = formatStateRecord({ ...record, rdbChangedMs, markedMs });
      return this.#server.platform.disk.replaceTextNow(this.#recordPath, text);
    };
    // Wherever this is interrupted, the record must still select the newer file.
    if (amend(undefined) !== undefined) return;
    for (const path of paths) this.#setModified(path, toMs);
    amend(survey()?.modifiedMs);
  }

  #setModified(path: string, ms: number): void {
    this.#server.platform.disk.setModifiedNow?.(path, ms);
  }

  get #isSwitchedOn(): boolean {
    return this.#start.isAofDisabled && this.#server.aof.log.state === 'on';
  }

  get #aof(): FoundAof | undefined {
    const { directory, manifest } = this.#server.aof.log;
    return surveyAof(directory, manifest);
  }

  // The record.

  #record(relation: Relation): void {
    const { changedMs = 0, fingerprint: rdb = '', placedMs = 0 } = this.rdb ?? {};
    // The clock may have been set back since the files were written.
    const aofMs = relation.is === 'rdb-newer' ? (this.#aof?.placedMs ?? 0) : 0;
    const rdbChangedMs = Math.max(changedMs, placedMs, aofMs);
    const isSwitchedOn = this.#isSwitchedOn;
    const overrules = relation.is === 'rdb-newer' || isSwitchedOn;
    this.#writeRecord({ rdb, relation, rdbChangedMs, isSwitchedOn }, overrules);
  }

  #readRecord(): StateRecord | undefined {
    return parseStateRecord(
      readPart(this.#server.platform.disk, this.#recordPath, [0, recordBytesMax]),
    );
  }

  /** A record is synced only if it changes which file is loaded. Losing another costs one copy. */
  #writeRecord(record: StateRecord, isSynced: boolean): void {
    const { platform, raft } = this.#server;
    if (raft !== undefined) return;
    const text = formatStateRecord(record);
    if (isSynced) {
      const failed = platform.disk.replaceTextNow(this.#recordPath, text);
      if (failed === undefined) return;
      // The old record would choose the wrong file. On a full disk, its space suffices for the new.
      platform.disk.unlinkNow(this.#recordPath);
      this.#server.log.write('warning', `Can't write ${this.#recordPath}: ${failed.message}`);
    }
    const file = platform.disk.openNow(this.#recordPath, 'write');
    if (file instanceof Failure) return;
    file.writeNow(latin1Bytes(text), 0, text.length);
    file.closeNow();
  }

  get #recordPath(): string {
    return this.#pathOf(`.${this.#server.config.text('dbfilename')}.state`);
  }

  #pathOf(name: string): string {
    return this.#server.directory.pathOf(name);
  }
}
