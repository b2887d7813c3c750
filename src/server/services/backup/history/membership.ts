/**
 * A server's membership in one of the histories of its backup directory. The server lists only the
 * files of its own history, so it never stands by for, continues or prunes another.
 *
 * (1) The records are listed again whenever a listing has a file of an unknown server or group.
 * (2) Retention also covers the histories that this one has replaced, but only after a week, in
 *     which their servers could have returned.
 */
import { latin1Bytes } from '../../../../common/base/bytes.ts';
import { dayMs } from '../../../../common/base/calendar.ts';
import { crc16 } from '../../../../common/base/crc16.ts';
import { type Done, Failure, failure } from '../../../../common/platform/failure.ts';
import { forEachParallel } from '../../../../common/platform/parallel.ts';
import type { BackupHost } from '../host.ts';
import { type BackupDirectory, listSome } from '../listing.ts';
import { type Scan, type StoredFile, unsorted } from '../store.ts';
import {
  type HistoryRecord,
  idDigits,
  none,
  type Origin,
  Records,
  recordName,
  recordRange,
  shardDigits,
  streamOf,
  unrecorded,
} from './records.ts';
import { HistoryTree } from './tree.ts';

export const writerDigits = 4;
const inheritedAfterMs = 7 * dayMs;
const streamsMax = 10_000;

export class Membership {
  /** Undefined until `join`. */
  origin: Origin | undefined;
  /** The server's group at that time. A replica can change shards before it changes histories. */
  group = none;
  records = new Records([]);
  /** The first digits of this server's stream IDs. They are fixed by the first call of `enter`. */
  writer = '';
  readonly #server: BackupHost;
  readonly #where: BackupDirectory;
  /** Distinguishes this server from the others of its history, also after a restart. */
  readonly #identity: string;
  #isListed = false;
  /** The name of this server's latest record, while that is known to be stored. */
  #entered: string | undefined;
  /** The streams and groups that had no record, although they had files. */
  readonly #unrecorded = new Set<string>();
  /** See (2). */
  #inherited: ReadonlySet<string> = new Set();
  #inheritedMs = Number.NEGATIVE_INFINITY;

  constructor(server: BackupHost, where: BackupDirectory, identity: string) {
    this.#server = server;
    this.#where = where;
    this.#identity = identity;
  }

  /** Only the first call has an effect. */
  join(origin: Origin): void {
    if (this.origin !== undefined) return;
    this.origin = origin;
    this.group = groupOf(this.#server);
  }

  /** True if the server may store files. */
  get isEntered(): boolean {
    return this.#entered !== undefined && this.#entered === this.#recordName();
  }

  get isListed(): boolean {
    return this.#isListed;
  }

  /** True if an operator has chosen another history. */
  get isRejected(): boolean {
    return this.origin !== undefined && this.records.isRejected(this.origin.id);
  }

  list(done: Done<undefined>): void {
    const entered = this.#entered;
    listSome(this.#where, recordRange, (stored) => {
      if (stored instanceof Failure) {
        done(stored);
        return;
      }
      // A lifecycle rule or an operator can delete a record.
      const isLost = !stored.some(({ name }) => name === entered);
      if (isLost && entered === this.#entered) this.#entered = undefined;
      this.records = new Records(stored);
      this.#isListed = true;
      done(undefined);
    });
  }

  /** Leaves out the files of other histories. */
  select(files: readonly StoredFile[], done: Done<readonly StoredFile[]>): void {
    this.#select(files, new Set(), done);
  }

  selectPrunable(files: readonly StoredFile[], done: Done<readonly StoredFile[]>): void {
    this.#select(files, this.#inherited, done);
  }

  #select(
    files: readonly StoredFile[],
    others: ReadonlySet<string>,
    done: Done<readonly StoredFile[]>,
  ): void {
    const isOther = (name: string): boolean => others.has(this.records.ownerOf(name) ?? '');
    const isUnknown = (file: StoredFile): boolean =>
      this.records.ownerOf(file.name) === unrecorded.id &&
      !this.#unrecorded.has(streamOf(file.name));
    const filter = (): void => done(files.filter(({ name }) => this.owns(name) || isOther(name)));
    if (this.#isListed && !files.some(isUnknown)) filter();
    else {
      this.list((failed) => {
        if (failed !== undefined) {
          done(failed);
          return;
        }
        if (this.#unrecorded.size > streamsMax) this.#unrecorded.clear();
        for (const file of files.filter(isUnknown)) this.#unrecorded.add(streamOf(file.name));
        filter();
      });
    }
  }

  owns(name: string): boolean {
    return (this.records.ownerOf(name) ?? this.origin?.id) === this.origin?.id;
  }

  /** Returns true for a stream of this server, in this run or an earlier one. */
  isOwn(stream: string): boolean {
    return stream.startsWith(this.writer || this.#freeWriter());
  }

  /** Stores this server's record, unless the directory has it. */
  enter(done: Done<undefined>): void {
    const put = (): void => {
      this.writer ||= this.#freeWriter();
      const name = this.#recordName();
      const stored: Done<undefined> = (failed) => {
        // The record may have been stored nevertheless, and a bucket may refuse to overwrite it.
        if (failed !== undefined) this.#isListed = false;
        else {
          const files = [...this.records.files];
          if (!files.some((file) => file.name === name)) files.push({ name, sizeBytes: 0 });
          this.records = new Records(files);
          this.#entered = name;
        }
        done(failed);
      };
      if (this.records.all.some(({ file }) => file.name === name)) stored(undefined);
      else this.#put(name, stored);
    };
    if (this.#isListed) put();
    else this.list((failed) => (failed === undefined ? put() : done(failed)));
  }

  /** Says that this history was a false start, and that its server has joined `joined`. */
  withdraw(joined: Origin, done: Done<undefined>): void {
    if (this.writer !== '')
      this.#put(this.#recordName({ kind: 'withdrawn', parent: joined.id }), done);
  }

  #put(name: string, done: Done<undefined>): void {
    this.#where.store.put(this.#where.directory, name, new Uint8Array(0), done);
  }

  #recordName(changes?: Partial<HistoryRecord>): string {
    const { platform, replication } = this.#server;
    // Nothing looks for the ID of a server that is alone, which is new at each start.
    const isAlone = replication.role.is === 'primary' && replication.replicas.count === 0;
    return recordName({
      ...(this.origin ?? unrecorded),
      writer: this.writer,
      replicationId: isAlone ? none : replication.id.slice(0, idDigits),
      group: this.group,
      host: platform.host.hostname,
      ...changes,
    });
  }

  #freeWriter(): string {
    const { id } = this.origin ?? unrecorded;
    // Without a salt, the server recognizes the files that it stored before it had records.
    for (let salt = id === unrecorded.id ? '' : id; ; salt += '+') {
      const bytes = latin1Bytes(this.#identity + salt);
      const number = crc16(bytes, 0, bytes.length);
      const writer = number.toString(16).padStart(writerDigits, '0');
      if (number !== 0 && (this.records.ofWriter(writer) ?? id) === id) return writer;
    }
  }

  /** See (2). */
  preparePruning(nowMs: number, done: Done<undefined>): void {
    this.list((unlisted) => {
      const known = new HistoryTree(this.records);
      const own = known.find(this.origin?.id ?? '');
      const isOld = ({ parent, seenMs }: Origin): boolean =>
        parent !== none && seenMs < nowMs - inheritedAfterMs;
      const isDue = Math.abs(nowMs - this.#inheritedMs) > dayMs;
      if (unlisted || !own || !isDue || !known.lineage(own).some(isOld)) {
        done(unlisted);
        return;
      }
      this.#inherited = new Set();
      this.survey((tree) => {
        if (tree instanceof Failure) {
          done(tree);
          return;
        }
        const line = tree.succession(tree.find(own.id) ?? own);
        const former = line.filter((_, i) => i > 0 && isOld(line[i - 1]));
        this.#inherited = new Set(former.map(({ id }) => id));
        this.#inheritedMs = nowMs;
        const isWhole = line.length === tree.lineage(line[0]).length;
        const gone = isWhole
          ? former.slice(former.findLastIndex(({ lastMs }) => lastMs > 0) + 1)
          : [];
        this.#removeRecords(gone, done);
      });
    });
  }

  /** Reads the whole directory, with bounded memory. */
  survey(done: Done<HistoryTree>, isWanted = (): boolean => true): void {
    const tree = new HistoryTree(this.records);
    const visit: Scan['visit'] = (files, next) => {
      tree.add(files);
      next(isWanted() ? undefined : failure('ECANCELED'));
    };
    this.#where.store.scan(this.#where.directory, { after: '', visit }, (failed) =>
      failed === unsorted ? this.survey(done, isWanted) : done(failed ?? tree),
    );
  }

  #removeRecords(histories: readonly Origin[], done: Done<undefined>): void {
    const { directory, store } = this.#where;
    const ids = new Set(histories.map(({ id }) => id));
    const files = this.records.all.filter(({ id }) => ids.has(id));
    forEachParallel(
      files,
      { atOnce: 1, run: ({ file }, next) => store.remove(directory, file, next) },
      done,
    );
  }
}

export function groupOf({ cluster, raft }: BackupHost): string {
  const shardId = cluster?.cluster.myself.shardId.slice(0, shardDigits);
  return raft?.settings.backup.origin?.tag ?? shardId ?? none;
}
