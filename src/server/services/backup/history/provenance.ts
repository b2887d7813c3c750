/**
 * Tracks which history the server's data belongs to.
 *
 *   an empty start, a restore                 a new history
 *   a start with data files, a promotion      the same history, unless lease.ts finds a copy
 *   a replica                                 that which its primary announces
 *   a member of a Raft group                  the group's
 *   otherwise                                 see lookup.ts
 *
 *   pending ◀──▶ known ◀──▶ unknown        a known history becomes pending only to branch
 *      └──────────────────────▲
 *
 * (1) A doubt leads to a new history, which can at worst make a restore ask for a choice.
 * (2) Nothing is inferred from the directory's name, place or times.
 */
import { assert } from '../../../../common/base/assert.ts';
import { latin1Bytes } from '../../../../common/base/bytes.ts';
import { sha256Hex } from '../../../../common/base/sha256.ts';
import { Failure } from '../../../../common/platform/failure.ts';
import type { BackupHost } from '../host.ts';
import type { Question } from './lookup.ts';
import {
  beginOriginFile,
  type OriginFile,
  originPath,
  readOriginFile,
  writeOriginFile,
} from './origin-file.ts';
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

/** The history begins when backups are turned on. */
interface Pending {
  readonly is: 'pending';
  readonly beginning: Beginning;
}

interface Known {
  readonly is: 'known';
  readonly origin: Origin;
  /**
   * `begun`: by this run, as a primary. `derived`: from the current replication stream. Both are
   * false starts if the server then learns of an older history of its data.
   */
  readonly source: 'file' | 'begun' | 'derived' | 'told';
}

/** The data has been replaced, or has no history file. */
interface Unknown {
  readonly is: 'unknown';
  readonly former: Known | undefined;
  /** When the destination is searched, unless the primary has announced the history by then. */
  readonly asksAtUs: number;
  /** See `Question`. */
  readonly announced?: string;
  readonly isUnchanged?: boolean;
}

export class Provenance {
  /** See `OriginFile`. */
  tokens: readonly string[] | undefined = [];
  readonly #server: BackupHost;
  #handover: string | undefined;
  #phase: Pending | Known | Unknown;
  /** The replication ID, or the tag of the Raft group, for which the history was settled. */
  #settledFor: string | undefined;
  #keys: number | undefined;
  #file: OriginFile | undefined;
  readonly #informed = new WeakSet<object>();
  #announced: Origin | undefined;
  #announcedUs = 0;
  /** Completes the write of the file that is in the background, if there is one. */
  #finishWrite: (() => void) | undefined;

  constructor(server: BackupHost) {
    const seenMs = server.platform.clock.nowMs();
    this.#server = server;
    this.#phase = { is: 'pending', beginning: { kind: 'empty', parent: none, seenMs } };
  }

  /** Undefined unless the history of the data is known. */
  get origin(): Origin | undefined {
    return this.#phase.is === 'known' ? this.#phase.origin : undefined;
  }

  /** The history that was known last. */
  get #latest(): Known | undefined {
    const phase = this.#phase;
    if (phase.is === 'pending') return undefined;
    return phase.is === 'known' ? phase : phase.former;
  }

  /** True if the data is that of the server's last run, and may be in the same history. */
  get mayContinue(): boolean {
    return this.#phase.is === 'unknown' || this.#latest?.source === 'file';
  }

  // Start-up.

  /** Called if the directory has no data files, before anything is restored. */
  startedEmpty(): void {
    const { config, platform } = this.#server;
    if (!(platform.disk.statNow(this.#path) instanceof Failure))
      platform.disk.unlinkNow(this.#path);
    if (config.text('restore-from') === '') this.beginIfOn();
  }

  /** Called if the server is going to load its data files. */
  loading(): void {
    const file = this.recorded;
    this.#file = file;
    if (file === undefined) this.#phase = { is: 'unknown', former: undefined, asksAtUs: 0 };
    else if (file.isPending) this.#phase = { is: 'pending', beginning: file.origin };
    else {
      this.#phase = { is: 'known', origin: file.origin, source: 'file' };
      this.tokens = file.tokens;
    }
    this.beginIfOn();
  }

  restoring(beginning: Beginning): void {
    assert(this.#server.engine.isLoading, 'backup: a restore precedes the first client');
    this.#phase = { is: 'pending', beginning };
    this.#begin();
  }

  /** What the directory says about its data. */
  get recorded(): OriginFile | undefined {
    return readOriginFile(this.#server.platform.disk, this.#path);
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
    return beginningText(this.#phase.is === 'pending' ? this.#phase.beginning : continued);
  }

  beginIfOn(): void {
    if (this.#server.config.text('backup-to') !== '') this.#begin();
  }

  #begin(): void {
    const { config, engine, platform } = this.#server;
    if (engine.mode.isRaft || this.#phase.is !== 'pending') return;
    const { beginning } = this.#phase;
    const seed = `${this.#server.randomId()} ${platform.clock.nowMs()} ${beginning.parent}`;
    const origin = { ...beginning, id: sha256Hex(latin1Bytes(seed)).slice(0, idDigits) };
    const source = config.replicaOf() === undefined ? 'begun' : 'told';
    this.#phase = { is: 'known', origin, source };
    this.tokens = [];
    this.#save();
  }

  // While the server runs.

  /** Begins a history for data that another server has continued since `seenMs`. */
  branch(seenMs = this.#file?.writtenMs ?? 0): void {
    const { origin } = this;
    assert(origin !== undefined, 'backup: only a known history branches');
    assert(!this.#server.engine.mode.isRaft, 'backup: a group has one history');
    this.#phase = { is: 'pending', beginning: { kind: 'copied', parent: origin.id, seenMs } };
    this.#begin();
  }

  /**
   * Records that one of these tokens is that of the last signal. The signal may be stored once
   * `done` is called. The server has clients by then, so the fsyncs run in the background.
   */
  signalling(tokens: readonly string[], done: () => void): void {
    assert(tokens.length > 0, 'backup: a signal has a token');
    const { clock, disk } = this.#server.platform;
    this.tokens = tokens;
    const file = this.#nextFile();
    const publication = file && beginOriginFile(disk, this.#path, file);
    if (publication === undefined || publication instanceof Failure) {
      done();
      return;
    }
    this.#finishWrite = () => {
      this.#finishWrite = undefined;
      publication.finishNow();
      clock.soon(done);
    };
    publication.finish(
      (work) => this.#server.event(work),
      () => {
        this.#finishWrite = undefined;
        done();
      },
    );
  }

  /** See `OriginFile`. Writes are paused or refused, so the fsyncs delay none of them. */
  recordHandover(handover: string | undefined): void {
    if (handover === this.#handover) return;
    this.#handover = handover;
    this.#save();
  }

  /** Called on each tick while the server has data, also if backups are off. */
  tick(isOn: boolean): void {
    const { engine, replication } = this.#server;
    if (engine.mode.isRaft) {
      this.tokens = undefined;
      this.#followGroup();
      if (isOn) this.#announce();
      return;
    }
    const { history, id, link, replicas } = replication;
    if (link?.state === 'connected' && id !== this.#settledFor) {
      if (history.secondId !== this.#settledFor) this.#unsettle(announcedWithinUs);
      this.#settledFor = id;
    } else if (link === undefined) this.#settledFor = id;
    if (!isOn) return;
    this.#begin();
    if (this.#phase.is !== 'known') return;
    if (this.tokens !== undefined && (link !== undefined || replicas.count > 0)) {
      this.tokens = undefined;
      this.#save();
    }
    if (link === undefined || link.state === 'connected')
      this.#keys = engine.keyspace.databases.reduce((sum, { size }) => sum + size, 0);
    this.#announce();
  }

  #unsettle(waitUs: number, more?: Pick<Unknown, 'announced' | 'isUnchanged'>): void {
    const asksAtUs = this.#server.engine.monotonicUs() + waitUs;
    const latest = this.#latest;
    // A history that was derived from an earlier stream was no false start.
    const former = latest?.source === 'derived' ? { ...latest, source: 'told' as const } : latest;
    this.#phase = { is: 'unknown', former, asksAtUs, ...more };
  }

  #followGroup(): void {
    const group = this.#server.raft?.settings.backup.origin;
    if (group?.tag === this.#settledFor && group !== undefined) return;
    this.#settledFor = group?.tag;
    this.#unsettle(0);
    const origin = group && parseOrigin(`${group.tag}_${group.source}`);
    if (origin !== undefined) this.#settle(origin, 'told');
  }

  /** What to look up in the destination, or undefined if it is too early for that. */
  get question(): Question | undefined {
    const { engine, replication } = this.#server;
    const { link } = replication;
    const phase = this.#phase;
    if (phase.is !== 'unknown' || engine.monotonicUs() < phase.asksAtUs) return undefined;
    if (engine.mode.isRaft ? this.#settledFor === undefined : link && link.state !== 'connected')
      return undefined;
    const { announced, former, isUnchanged = false } = phase;
    return { former: former && { id: former.origin.id, keys: this.#keys }, announced, isUnchanged };
  }

  /** Changes whenever an answer to an earlier `question` becomes obsolete. */
  get epoch(): string {
    const phase = this.#phase;
    return `${phase.is === 'unknown' ? phase.asksAtUs : phase.is} ${this.#server.replication.id}`;
  }

  /** Takes the answer to `question`. Returns what `#settle` does. */
  answer(origin: Origin): boolean {
    assert(this.#phase.is === 'unknown', 'backup: only an unknown history is looked up');
    const { id, isReplica } = this.#server.replication;
    return this.#settle(origin, isReplica && id.startsWith(origin.id) ? 'derived' : 'told');
  }

  /**
   * Returns true if the former history was a false start: a replica derived it before its primary's
   * announcement arrived, or the server began it as a primary and has joined an older history.
   */
  #settle(origin: Origin, source: 'derived' | 'told'): boolean {
    const former = this.#latest;
    if (former?.origin.id === origin.id) {
      this.#phase = former;
      return false;
    }
    this.#phase = { is: 'known', origin, source };
    // Other servers may have signalled for this history.
    this.tokens = undefined;
    if (this.#server.config.text('backup-to') !== '' || this.#file !== undefined) this.#save();
    if (former === undefined || origin.parent === former.origin.id) return false;
    const isOlder = origin.seenMs < former.origin.seenMs;
    return former.source === 'derived' || (former.source === 'begun' && isOlder);
  }

  /** Handles the primary's announcement. Returns what `#settle` does. */
  applyMark(text: string): boolean {
    const { engine, replication } = this.#server;
    const { history, id, isReplica } = replication;
    const origin = parseOrigin(text);
    if (origin === undefined || !isReplica || engine.isLoading) return false;
    const phase = this.#phase;
    const isSameData =
      phase.is !== 'unknown' && [id, history.secondId].includes(this.#settledFor ?? '');
    this.#settledFor = id;
    if (origin.kind !== 'data' || origin.id === this.#latest?.origin.id) {
      if (!isSameData) this.#unsettle(0);
      return this.#settle(origin, 'told');
    }
    // This replica's directory may know more about the data than the primary's does.
    if (phase.is !== 'unknown' || phase.announced !== origin.id)
      this.#unsettle(0, { announced: origin.id, isUnchanged: isSameData });
    return false;
  }

  #announce(): void {
    const { engine, replication } = this.#server;
    const { origin } = this;
    if (origin === undefined) return;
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
  #save(): void {
    const file = this.#nextFile();
    if (file !== undefined) writeOriginFile(this.#server.platform.disk, this.#path, file);
  }

  /** Returns what to write, after the previous write has ended. */
  #nextFile(): Omit<OriginFile, 'isPending'> | undefined {
    const { engine, platform } = this.#server;
    const { origin, tokens } = this;
    if (origin === undefined || engine.mode.isRaft) return undefined;
    this.#finishWrite?.();
    return { origin, tokens, handover: this.#handover, writtenMs: platform.clock.nowMs() };
  }

  get #path(): string {
    const { config, directory } = this.#server;
    return originPath(directory.path, config.text('dbfilename'));
  }
}
