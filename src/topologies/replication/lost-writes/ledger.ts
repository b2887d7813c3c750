/**
 * The ledger is a set of files that hold lost writes. If a server's history has diverged from that
 * of its new primary, a full sync discards the writes that the server made since the divergence.
 * The server first saves those writes to a file from which they can be replayed.
 *
 *   lost-writes-<unix ms>-<diverged at>-<first>-<end>-<commands>.aof
 *
 * The name holds three replication offsets and the number of commands. The file covers the stream
 * from <first> to <end>. The bytes from <diverged at> to <first> were no longer in the backlog, so
 * their commands are unknown.
 *
 *   full sync offered ──▶ prepare: write and fsync a temporary file
 *                             │ on failure the sync is refused and retried later
 *   data replaced     ──▶ keep: rename the file
 *
 * (1) The file is on disk before the data is dropped, and before the incoming RDB payload can use
 *     up the disk space. If the payload then does not fit, the file moves into memory.
 * (2) If the directory is full or not writable, files are kept in memory (`unsaved-files.ts`).
 * (3) For a diskless load, `store` writes the file instead, unless the disk is stalled.
 */

import { Failure } from '../../../common/platform/failure.ts';
import {
  lostWritesName,
  lostWritesPattern,
} from '../../../database/persistence/directory/names.ts';
import { isOutOfSpace } from '../../../database/persistence/directory/publish.ts';
import type { LedgerFile } from '../commands/replication-command.ts';
import type { ReplicationHost } from '../host.ts';
import { endOf, type Lineage, lineageOf, sharedOffset } from '../lineage.ts';
import type { StreamTail } from '../position/stream-tail.ts';
import type { Replication } from '../replication.ts';
import { DiskCheck } from './disk-check.ts';
import { ledgerText } from './ledger-file.ts';
import { lostInLog } from './lost-log.ts';
import { LostSlots } from './lost-slots.ts';
import {
  type Choice,
  Landmarks,
  type LostWrites,
  lostWrites,
  type StreamPosition,
} from './lost-writes.ts';
import { SlotFiles } from './slot-files.ts';
import { isUnwritable, UnsavedFiles } from './unsaved-files.ts';

const namesMax = 16;

type FileSpan = Pick<LostWrites, 'commands' | 'endOffset' | 'firstOffset' | 'divergedAt'>;

export class Ledger {
  readonly landmarks = new Landmarks();
  /** Totals since start-up: lost commands, and stream bytes that could not be recovered. */
  lostCommands = 0;
  missingBytes = 0;
  /**
   * The number of lost commands that cannot be saved at present. Until they are saved, the server
   * keeps its data and refuses a full sync.
   */
  unsavedCommands = 0;
  /**
   * The offset since which this server has produced the replication stream itself, or undefined if
   * the stream came from a primary.
   */
  ownSince: number | undefined;
  #hasBeenReplica = false;
  /** The writes up to this offset are not lost, whatever the next primary has; see `settle`. */
  #settledOffset: number | undefined;
  /** Former replication IDs, each valid up to an offset. */
  readonly #names: StreamPosition[] = [];
  /** The RDB file's position, set after an unclean shutdown. Later writes are unknown. */
  #unknownSince: StreamPosition | undefined;
  /** The writes that the pending full sync will discard. `prepare` has saved their commands. */
  #lost: LostWrites | undefined;
  /** The contents of the prepared file, kept in memory if the directory is not writable. */
  #unsavedText: string | undefined;
  /** True while the prepared file waits for `store`. */
  isDeferred = false;
  readonly #diskCheck: DiskCheck;
  readonly #unsavedFiles = new UnsavedFiles();
  readonly #lostSlots = new LostSlots();
  readonly #slotFiles: SlotFiles;
  #namedMs = 0;
  #isAskingForRoom = false;
  readonly #server: ReplicationHost;
  readonly #replication: Replication;

  constructor(server: ReplicationHost, replication: Replication) {
    this.#server = server;
    this.#replication = replication;
    this.#diskCheck = new DiskCheck(server);
    server.directory.budget.releaseLedger = () => this.#moveIntoMemory();
    this.#slotFiles = new SlotFiles(server, this.#unsavedFiles, (commands) => {
      const { offset } = replication.history;
      return this.#nameOf({ commands, divergedAt: offset, firstOffset: offset, endOffset: offset });
    });
  }

  /** Records that the stream had the ID `id` up to the offset `to`. */
  renamed(id: string, to: number): void {
    this.#names.push({ id, offset: to });
    if (this.#names.length > namesMax) this.#names.shift();
  }

  /** Yields every replication ID in this data's history, with its last valid offset. */
  *names(): Generator<readonly [id: string, offset: number]> {
    const { history } = this.#replication;
    for (const { id, offset } of this.#names) yield [id, Math.min(offset, history.offset)];
    if (history.offset > 0) yield [history.id, history.offset];
  }

  /** Called when this server, as a primary, starts a replication stream at the current offset. */
  begins(): void {
    this.unsavedCommands = 0;
    this.#beginAt(-1);
    this.ownSince = this.#replication.history.offset;
  }

  /** Called when this server starts to receive its stream from a primary, at the current offset. */
  follows(database: number): void {
    this.#beginAt(database);
    this.ownSince = undefined;
    this.#hasBeenReplica = true;
  }

  /** Like `follows`, but lost writes are still looked up in the AOF, which has the stream. */
  resumesFromAof(database: number): void {
    this.#beginAt(database);
  }

  /** Former replication IDs, each valid up to an offset. */
  get formerNames(): readonly StreamPosition[] {
    return this.#names;
  }

  /** Called at start-up when the backlog has been restored from the last shutdown. */
  recall({ bytes, database, names, ownSince }: StreamTail): void {
    this.#names.unshift(...names);
    this.landmarks.reset();
    this.landmarks.pass(this.#replication.history.offset - bytes.length, database);
    this.ownSince = ownSince ?? this.ownSince;
  }

  /** Called at start-up of a primary that has no record of its writes after the last save. */
  forgot({ id, offset }: StreamPosition): void {
    this.#unknownSince = { id, offset };
  }

  /** Reports how far a new primary has the writes between our last save and an unclean shutdown. */
  reportUnsavedWrites(theirs: Lineage | undefined): void {
    if (this.#unknownSince === undefined) return;
    const { id, offset } = this.#unknownSince;
    this.#unknownSince = undefined;
    const keptOffset = (theirs && endOf(theirs, id)) ?? offset;
    const what = 'server restarted from its RDB file after an unclean shutdown.';
    if (keptOffset > offset) {
      this.#server.log.write(
        'notice',
        `This ${what} The file ends at replication offset ${offset}, and the new primary has the ` +
          `later writes up to offset ${keptOffset}.`,
      );
      return;
    }
    this.#warn(
      `Lost writes: this ${what} Any writes made after that save, at replication offset ` +
        `${offset}, cannot be recovered${theirs === undefined ? ' from this server' : ''}.`,
    );
  }

  /**
   * Records that all writes so far are accounted for. A cluster node that joins another shard has
   * no history in common with its new primary, and would otherwise report all of its own as lost.
   */
  settle(): void {
    this.#settledOffset = this.#replication.history.offset;
    this.ownSince = undefined;
  }

  #beginAt(database: number): void {
    this.#settledOffset = undefined;
    this.#names.length = 0;
    this.#lostSlots.clear();
    this.landmarks.reset();
    this.landmarks.pass(this.#replication.history.offset, database);
  }

  /**
   * True if the primary should be asked for its replication IDs (its lineage) before PSYNC. A
   * replica that resumes at offset 0 has nothing to lose, but must learn where its old ID ends.
   */
  get asksLineage(): boolean {
    const { history, startupData } = this.#replication;
    return history.offset > 0 || startupData.isDisplaced || this.#hasBeenReplica || this.#isFromLog;
  }

  /**
   * True if the data may have been loaded from the AOF. In that case, the end of the AOF holds
   * writes that are not in the backlog.
   */
  get #isFromLog(): boolean {
    return !this.#hasBeenReplica && this.#server.aof.log.state === 'on';
  }

  /**
   * Saves the writes that a full sync would discard. `theirs` lists the primary's replication IDs
   * and offsets. Returns an error message if saving fails, in which case the data must be kept.
   */
  prepare(theirs: Lineage | undefined, isDiskless: boolean): string | undefined {
    this.cancel();
    this.#saveUnsavedFiles();
    const lost = this.#fromLog(theirs) ?? this.#withEarlyWrites(theirs);
    this.#lost = lost;
    if (lost === undefined || lost.commands === 0) return undefined;
    const { disk, path } = this.#server.directory;
    const text = ledgerText(lost);
    const needsDisk = this.#needsDisk;
    this.isDeferred = isDiskless && !needsDisk && this.#unsavedFiles.hasRoomFor(text);
    if (this.isDeferred) this.#unsavedText = text;
    const failed = this.isDeferred ? undefined : disk.replaceTextNow(this.#preparedPath, text);
    if (failed === undefined) {
      this.#server.directory.budget.keptFileAdded();
      this.unsavedCommands = 0;
      return undefined;
    }
    const usesMemory = isUnwritable(failed) || (isOutOfSpace(failed) && !needsDisk);
    if (usesMemory && this.#unsavedFiles.hasRoomFor(text)) {
      this.#unsavedText = text;
      this.unsavedCommands = 0;
      return undefined;
    }
    this.#lost = undefined;
    const { commands } = lost;
    this.#stuck(commands, `bytes=${text.length} error=${failed.message}`);
    return (
      `${commands} commands that exist only on this server cannot be saved (${text.length} ` +
      `bytes in ${path}): ${failed.message}`
    );
  }

  get #needsDisk(): boolean {
    return this.#server.config.enumeration('replica-on-rollback') === 'refuse';
  }

  /** Frees the space of the prepared file; see (1). Returns false if it cannot. */
  #moveIntoMemory(): boolean {
    if (this.#lost === undefined || this.#needsDisk) return false;
    const { disk } = this.#server.platform;
    const text = disk.loadTextNow(this.#preparedPath);
    if (text instanceof Failure || !this.#unsavedFiles.hasRoomFor(text)) return false;
    if (disk.unlinkNow(this.#preparedPath) !== undefined) return false;
    this.#unsavedText = text;
    return true;
  }

  /** Writes a deferred file, and calls `done`; see (3). Returns a function that cancels both. */
  store(done: () => void): () => void {
    this.isDeferred = false;
    return this.#diskCheck.run(() => {
      const text = this.#unsavedText;
      if (text !== undefined && !this.#diskCheck.isPending) {
        const failed = this.#server.directory.disk.replaceTextNow(this.#preparedPath, text);
        if (failed === undefined) this.#unsavedText = undefined;
      }
      done();
    });
  }

  /** True if the prepared file has every write that the full sync will discard. */
  get hasAllWrites(): boolean {
    const lost = this.#lost;
    return lost !== undefined && lost.commands > 0 && lost.firstOffset <= lost.divergedAt;
  }

  /** The size of the ledgers that wait in memory for the disk. */
  get heldBytes(): number {
    return this.#unsavedFiles.sizeBytes + (this.#unsavedText?.length ?? 0);
  }

  get #preparedPath(): string {
    return this.#server.directory.temporaryPath('lostWrites');
  }

  /** Discards the prepared file, because the data is not being replaced after all. */
  cancel(): void {
    this.isDeferred = false;
    this.#unsavedText = undefined;
    if (this.#lost !== undefined && this.#lost.commands > 0) {
      this.#server.platform.disk.unlinkNow(this.#preparedPath);
    }
    this.#lost = undefined;
  }

  /**
   * Gives the prepared file its final name, just before the data set is replaced. Returns an error
   * message if that fails, in which case the data set must not be replaced.
   */
  keep(): string | undefined {
    const lost = this.#lost;
    if (lost === undefined) return undefined;
    const { commands, firstOffset, divergedAt } = lost;
    if (commands > 0) {
      const failed = this.#moveIntoPlace(lost);
      if (failed !== undefined) return failed;
    }
    this.#lost = undefined;
    this.lostCommands += commands;
    this.missingBytes += firstOffset - divergedAt;
    if (firstOffset > divergedAt) {
      this.#warn(
        `Lost writes: ${firstOffset - divergedAt} bytes of the replication stream, starting at ` +
          `offset ${divergedAt}, are no longer in the backlog and cannot be recovered.`,
      );
    }
    return undefined;
  }

  #fromLog(theirs: Lineage | undefined): LostWrites | undefined {
    if (theirs === undefined || !this.#isFromLog || this.#settledOffset !== undefined)
      return undefined;
    const tail = this.#server.aof.log.tail();
    const lost = lostInLog(this.#server.engine.registry, tail, theirs);
    if (lost === undefined && !tail.isWhole) {
      this.#warn(
        'Lost writes: cannot determine from the end of the append-only file whether writes ' +
          'were lost.',
      );
    }
    return lost;
  }

  /** A primary that has synced from this server has the writes that preceded the backlog. */
  #withEarlyWrites(theirs: Lineage | undefined): LostWrites | undefined {
    const { firstWrites, id, startupData } = this.#replication;
    const later = this.#fromBacklog(theirs);
    if (!startupData.isDisplaced || this.#settledOffset !== undefined) return later;
    if (theirs !== undefined && endOf(theirs, id) !== undefined) return later;
    if (firstWrites.early.isIncomplete) {
      this.#warn(
        'Lost writes: any writes between the restart and the first contact with a replica cannot ' +
          'be recovered, because they were too large or the replica came too late.',
      );
    }
    return firstWrites.early.before(later);
  }

  #fromBacklog(theirs: Lineage | undefined): LostWrites | undefined {
    const { history } = this.#replication;
    const shared =
      theirs === undefined
        ? undefined
        : sharedOffset({ ...lineageOf(history), ancestors: [...this.names()] }, theirs);
    const diverged = shared ?? this.ownSince;
    const { backlog } = history;
    if (diverged === undefined || backlog === undefined) return undefined;
    const from = Math.max(diverged, this.#settledOffset ?? 0);
    if (from >= history.offset) return undefined;
    // A replica does not count expiries as writes.
    if (this.ownSince === undefined && from >= history.lastWrite.offset) return undefined;
    if (shared === undefined) {
      this.#warn(
        'Lost writes: the primary does not report the offset at which the replication histories ' +
          'diverged.',
      );
    }
    const idAt = (offset: number): string =>
      this.#names.find((name) => offset <= name.offset)?.id ?? history.id;
    const chooses: Choice = (...written) => !this.#lostSlots.isCleaning(...written);
    const part = { from, idAt, chooses };
    return lostWrites(this.#server.engine.registry, backlog, this.landmarks, part);
  }

  /** Saves the keys of slots that another node has taken over, before the keys are deleted. */
  saveLostSlots(slots: readonly number[], rangesText: string): void {
    const { cluster, engine } = this.#server;
    this.#replication.producer.flush();
    this.#lostSlots.add(slots, this.#replication.history.offset);
    const keys = slots.reduce((sum, slot) => {
      return engine.keyspace.databases.reduce((more, each) => more + each.sizeOfSlot(slot), sum);
    }, 0);
    const what = `${keys} keys of slots ${rangesText}, which another node now owns`;
    this.lostCommands += keys;
    this.#slotFiles.save(slots, keys, (name, failed, isMore) => {
      const where = this.#unsavedFiles.read(name) === undefined ? 'saved in' : 'kept in memory as';
      const outcome = failed === undefined ? `are ${where} ${name}` : `CANNOT BE SAVED: ${failed}`;
      this.#warn(`Lost writes: ${what}, ${outcome}. They are deleted from this node.`);
      // Add only one cluster journal entry per file. An operator may reassign many slots one by
      // one, and those slots share a file.
      if (isMore) return;
      const detail = failed === undefined ? `file=${name}` : `error=${failed}`;
      cluster?.note('writes-lost', `keys=${keys} ${detail}`);
    });
  }

  /** Gives the file its final name. */
  #moveIntoPlace(lost: LostWrites): string | undefined {
    const { commands } = lost;
    const name = this.#nameOf(lost);
    if (this.#unsavedText !== undefined) {
      this.#keepInMemory(name, this.#unsavedText, commands);
      return undefined;
    }
    const failed = this.#server.directory.keep(this.#preparedPath, this.#pathOf(name));
    if (failed !== undefined) {
      this.#stuck(commands, `error=${failed.message}`);
      return `${commands} commands that exist only on this server cannot be saved: ${failed.message}`;
    }
    this.#warn(
      `Lost writes: ${commands} commands that the new primary does not have are saved in ${name}. ` +
        this.#adviceFor(name),
    );
    this.#server.cluster?.note('writes-lost', `commands=${commands} file=${name}`);
    return undefined;
  }

  /** Returns a unique file name, incrementing the timestamp if necessary. */
  #nameOf({ commands, endOffset, firstOffset, divergedAt }: FileSpan): string {
    this.#namedMs = Math.max(this.#server.engine.keyspace.nowMs, this.#namedMs + 1);
    return lostWritesName([this.#namedMs, divergedAt, firstOffset, endOffset, commands]);
  }

  #keepInMemory(name: string, text: string, commands: number): void {
    const state = this.#diskCheck.isPending ? 'not responding' : 'full or not writable';
    this.#unsavedFiles.add(name, text);
    this.#unsavedText = undefined;
    this.#warn(
      `Lost writes: ${commands} commands that the new primary does not have are kept in ` +
        `memory because ${this.#server.directory.path} is ${state}. They ` +
        `may be lost when this server exits. REPLICATION LEDGER ${name} shows them. They are ` +
        'saved as soon as the directory accepts them.',
    );
    this.#server.cluster?.note('writes-lost', `commands=${commands} file=${name} in=memory`);
  }

  /** Called once a second. A failed attempt fills the disk for a moment, so it asks first. */
  tick(): void {
    const { sizeBytes } = this.#unsavedFiles;
    if (sizeBytes === 0 || this.#isAskingForRoom) return;
    this.#isAskingForRoom = true;
    this.#server.directory.budget.request(sizeBytes, (refusal) => {
      this.#isAskingForRoom = false;
      if (refusal === undefined) this.#server.event(() => this.#saveUnsavedFiles());
    });
  }

  /** Makes a last attempt to save the files held in memory. No snapshot needs the space now. */
  exiting(): void {
    this.#saveUnsavedFiles();
    for (const name of this.#unsavedFiles.names) {
      this.#warn(`Lost writes: ${name} could not be saved, and is discarded at this shutdown.`);
    }
  }

  /** Tries to write the files held in memory, in case the directory has become writable. */
  #saveUnsavedFiles(): void {
    if (this.#diskCheck.isPending) return;
    for (const name of this.#unsavedFiles.write(this.#server.directory)) {
      this.#warn(`Lost writes: ${name} has been saved. ${this.#adviceFor(name)}`);
    }
  }

  /** Returns a hint for the log, with the shell command that previews or replays the file. */
  #adviceFor(name: string): string {
    const { link } = this.#replication;
    if (link === undefined) return '';
    const path = this.#pathOf(name);
    const file = /^[\w./@%+:,-]+$/.test(path) ? path : `'${path.replaceAll("'", "'\\''")}'`;
    const { config } = this.#server;
    const password = config.text('masterauth') === '' ? '' : 'REDISCLI_AUTH=PASSWORD ';
    const tls = config.bool('tls-replication') ? ' --tls' : '';
    const to = `${password}redis-cli -h ${link.host} -p ${link.port}${tls}`;
    return link.canReplay
      ? `To see what replaying them would change: ${to} -x REPLICATION PREVIEW < ${file}`
      : `To replay them, overwriting any later writes: ${to} --pipe < ${file}`;
  }

  /** Records a failed save. Of consecutive failures, only the first goes to the cluster journal. */
  #stuck(commands: number, detail: string): void {
    if (this.unsavedCommands === 0) {
      this.#server.cluster?.note('writes-unsaved', `commands=${commands} ${detail}`);
    }
    this.unsavedCommands = commands;
  }

  // Used by REPLICATION LEDGER.

  /** Returns the ledger files, newest first. */
  files(): LedgerFile[] {
    const { disk, host } = this.#server.platform;
    this.#saveUnsavedFiles();
    const names = disk.readDirectoryNow(host.currentDirectory());
    return [...(names instanceof Failure ? [] : names), ...this.#unsavedFiles.names]
      .map(fileOf)
      .filter((file) => file !== undefined)
      .sort((one, other) => other.atMs - one.atMs);
  }

  /** Returns a file's contents, or undefined if it does not exist. */
  read(name: string): string | undefined {
    if (!lostWritesPattern.test(name)) return undefined;
    const unsaved = this.#unsavedFiles.read(name);
    if (unsaved !== undefined) return unsaved;
    const text = this.#server.platform.disk.loadTextNow(this.#pathOf(name));
    return text instanceof Failure ? undefined : text;
  }

  #pathOf(name: string): string {
    return this.#server.directory.pathOf(name);
  }

  #warn(line: string): void {
    this.#server.log.write('warning', line, 'lostWrites');
  }
}

function fileOf(name: string): LedgerFile | undefined {
  const found = lostWritesPattern.exec(name);
  if (found === null) return undefined;
  const [atMs, divergedAt, firstOffset, endOffset, commands] = found.slice(1).map(Number);
  return { name, atMs, divergedAt, firstOffset, endOffset, commands };
}
