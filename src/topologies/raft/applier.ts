/**
 * Keeps the data set in step with the log: loads the snapshot and applies the committed entries.
 *
 *   empty ──▶ loading ──▶ ready ──a rollback, or a snapshot from the leader──▶ loading
 *                └──────────┴──▶ broken ──a snapshot from the leader──▶ loading
 *
 * (1) Only a leader, or a member that was one, has data that is ahead of the commit index. If those
 *     entries are replaced, the member rolls back by loading its snapshot and its log again.
 * (2) A member that cannot read its snapshot or apply an entry asks the leader for a newer
 *     snapshot. It keeps its log, so it can still vote and acknowledge entries.
 * (3) A member that meets an entry of a later release exits. No snapshot could help it.
 */

import { assert } from '../../common/base/assert.ts';
import { Failure } from '../../common/platform/failure.ts';
import type { Session } from '../../database/engine/session.ts';
import { uncounted } from '../../database/engine/stats/uncounted.ts';
import type { RaftMark } from '../../database/persistence/image/format.ts';
import { loadOptions } from '../../database/persistence/load-options.ts';
import type { RdbReaderOptions } from '../../database/persistence/rdb/rdb-reader.ts';
import { RdbLoad } from '../../database/persistence/rdb-load.ts';
import { auxTaker } from '../../database/persistence/rdb-notes.ts';
import { PrimaryStream } from '../replication/replica/stream.ts';
import { primarySession } from '../replication/slot-intake.ts';
import type { Comparison } from './comparison/comparison.ts';
import type { Entry } from './core/protocol.ts';
import { shardSetting } from './host.ts';
import type { LocalMember } from './local-member.ts';
import type { SharedSettings } from './settings/shared-settings.ts';
import { type Changes, changesOf } from './storage/record.ts';
import type { Snapshot } from './storage/snapshot-store.ts';

/** Work is done in slices, so that the member keeps answering the leader and its clients. */
const sliceUs = 5000;
const sliceBytes = 256 * 1024;

export interface ApplierHost extends LocalMember {
  readonly comparison: Pick<Comparison, 'applied' | 'refused'>;
  readonly settings: SharedSettings;
  readonly leader: object | undefined;
}

export class Applier {
  state: 'empty' | 'loading' | 'ready' | 'broken' = 'empty';
  /** The data set holds the entries up to here. */
  appliedIndex = 0;
  /** The last entry that changed the data set, or a later one. */
  dataIndex = 0;
  /** While broken: a snapshot must reach this entry to help. */
  neededIndex = 0;
  /** The number of times that uncommitted changes were rolled back. */
  rollbacks = 0;
  /** The session in which entries run. */
  readonly session: Session;
  readonly #raft: ApplierHost;
  readonly #stream: PrimaryStream;
  /** Counts the loads, so that a slice of an abandoned one does nothing. */
  #loads = 0;
  #isScheduled = false;
  #waiting: { readonly index: number; readonly done: (isCommitted: boolean) => void }[] = [];

  constructor(raft: ApplierHost) {
    const { batch, engine, log, replication } = raft.host;
    const session = primarySession(raft.host);
    session.isCounted = false;
    this.#raft = raft;
    this.session = session;
    this.#stream = new PrimaryStream(engine, session, batch, {
      knowsOriginalNames: true,
      applied(bytes, start, end) {
        replication.database = session.database;
        replication.applied(bytes, start, end);
      },
      reportError: (line) => log.write('warning', line),
    });
  }

  /** True if the data set is complete and holds nothing that is uncommitted. */
  get isReadable(): boolean {
    return this.state === 'ready' && this.dataIndex <= this.#raft.consensus.commitIndex;
  }

  /** Called by the leader for an entry whose commands it has run. */
  executed(index: number): void {
    assert(index >= this.appliedIndex, 'raft: only a reload takes the data set back');
    assert(index <= this.#raft.log.lastIndex, 'raft: only entries of the log are executed');
    this.appliedIndex = index;
    this.dataIndex = index;
  }

  /** Calls `done` when the entries up to `index` are committed, or when the data is replaced. */
  whenCommitted(index: number, done: (isCommitted: boolean) => void): void {
    if (index <= this.#raft.consensus.commitIndex) done(true);
    else this.#waiting.push({ index, done });
  }

  /** Applies the entries that have been committed. */
  advance(): void {
    const { consensus, host, log, settings } = this.#raft;
    const { commitIndex } = consensus;
    if (this.state !== 'empty') this.#check(commitIndex, settings.committed(commitIndex));
    if (this.#waiting.length > 0) this.#notify(({ index }) => index <= commitIndex, true);
    if (this.state !== 'ready' || this.#isScheduled) return;
    const untilUs = this.appliedIndex < commitIndex ? host.engine.monotonicUs() + sliceUs : 0;
    while (this.appliedIndex < commitIndex) {
      // A slow read-only script, or the final save, must see no changes.
      if (host.engine.gates.busy !== undefined && this.#raft.leader === undefined) return;
      if (consensus.leadership === undefined && host.writePace.holds(this.#wake)) break;
      const entries = log.entries(this.appliedIndex + 1, sliceBytes);
      if (entries.length === 0) {
        this.#fail(this.appliedIndex + 1, 'the entry cannot be read');
        return;
      }
      for (const entry of entries) {
        if (entry.index <= commitIndex && !this.#apply(entry)) return;
      }
      if (this.appliedIndex < commitIndex && host.engine.monotonicUs() >= untilUs) {
        this.#continueSoon();
        break;
      }
    }
    if (this.appliedIndex >= commitIndex) this.syncSettings();
    this.#publishOffset();
  }

  /** Brings the server's settings up to date, and undoes the changes that are in no entry. */
  syncSettings(): void {
    this.#check(this.appliedIndex, this.#raft.settings.sync());
  }

  /** Fails the entry if there is an error. Returns false in that case. */
  #check(index: number, error: string | undefined): boolean {
    if (error !== undefined) this.#fail(index, error);
    return error === undefined;
  }

  /** Lets ordinary replicas have the committed part of the stream. */
  #publishOffset(): void {
    const { consensus, host, log } = this.#raft;
    const { history, replicas } = host.replication;
    const offset = this.isReadable ? undefined : (log.offsetAt(consensus.commitIndex) ?? 0);
    const committed = offset ?? log.offsetAt(this.appliedIndex) ?? history.offset;
    if (committed <= history.committedOffset) return;
    history.committedOffset = committed;
    for (const { connection } of replicas.all()) connection.wake();
  }

  #apply(entry: Entry): boolean {
    const { comparison, consensus, settings } = this.#raft;
    assert(this.state === 'ready', 'raft: entries are applied to a complete data set');
    assert(entry.index === this.appliedIndex + 1, 'raft: entries are applied once, in order');
    assert(entry.index <= consensus.commitIndex, 'raft: only committed entries are applied');
    if (entry.kind === 'unknown') return this.#stop(entry.index, 'its kind');
    if (entry.kind === 'data') {
      assert(this.#raft.leader === undefined, 'raft: a leader has run its own entries');
      const changes = changesOf(entry);
      const unknown = settings.unknownIn(changes.settings);
      if (unknown !== undefined) return this.#stop(entry.index, unknown);
      const error = uncounted(this.#raft.host.engine, () => this.#run(changes, entry.offset));
      const { refusal } = this.#stream;
      if (!this.#check(entry.index, error)) {
        if (refusal !== undefined) comparison.refused(entry.index, refusal);
        return false;
      }
      settings.record(changes.settings);
      this.dataIndex = entry.index;
    }
    this.appliedIndex = entry.index;
    comparison.applied();
    return this.state === 'ready';
  }

  /** Runs the commands, with each directive changed where the leader changed it. */
  #run({ settings, stream }: Changes, endOffset: number): string | undefined {
    const { replication } = this.#raft.host;
    const invalid = 'the replication stream is invalid';
    let at = 0;
    for (let i = 0; i < settings.length || at < stream.length;) {
      const first = i;
      const offset = settings[first]?.[2] ?? endOffset;
      const end = stream.length - (endOffset - offset);
      while (i < settings.length && (settings[i][2] ?? endOffset) === offset) i++;
      if (end < at || end > stream.length) return invalid;
      if (!replication.applyStream(this.#stream, stream, at, end)) {
        return this.#stream.refusal?.text ?? invalid;
      }
      at = end;
      const error = i > first && this.#raft.settings.setDirectives(settings.slice(first, i));
      if (typeof error === 'string') return error;
    }
    return replication.offset === endOffset ? undefined : invalid;
  }

  /** See (3). */
  #stop(index: number, what: string): false {
    const { log, platform } = this.#raft.host;
    this.state = 'broken';
    const problem = `This release does not understand entry ${index} of the Raft log (${what})`;
    const needsCluster = 'This Raft group is a shard, so its members need cluster-enabled yes';
    const text = what === `'${shardSetting}'` ? needsCluster : `${problem}. Upgrade Starling`;
    log.write('warning', `${text}. Exiting.`);
    platform.host.exit(1);
    return false;
  }

  readonly #wake = (): void => this.#raft.event(() => {});

  #continueSoon(): void {
    const loads = this.#loads;
    this.#isScheduled = true;
    this.#raft.host.platform.clock.soon(() => {
      if (loads !== this.#loads) return;
      this.#isScheduled = false;
      this.#wake();
    });
  }

  #fail(index: number, why: string): void {
    this.#raft.host.log.write('warning', `Can't apply the Raft log at entry ${index}: ${why}`);
    this.giveUp(index);
  }

  /** Stops using the data set until the leader has sent a snapshot that reaches `index`. */
  giveUp(index: number): void {
    const { host } = this.#raft;
    this.#discard();
    this.state = 'broken';
    this.neededIndex = index;
    host.log.write('warning', 'This member needs a new snapshot from the leader');
    this.#raft.failLeader('its data set is incomplete');
  }

  #notify(isDue: (waiter: { readonly index: number }) => boolean, isCommitted: boolean): void {
    const due = this.#waiting.filter(isDue);
    this.#waiting = this.#waiting.filter((waiter) => !due.includes(waiter));
    for (const { done } of due) done(isCommitted);
  }

  // Loading.

  /** Called when the entries from `index` on have been replaced. */
  truncated(index: number): void {
    if (this.state !== 'ready') return;
    if (index <= this.dataIndex) this.rollBack();
    else this.appliedIndex = Math.min(this.appliedIndex, index - 1);
    assert(this.dataIndex < index, 'raft: the changes of a replaced entry are rolled back');
  }

  rollBack(): void {
    this.rollbacks++;
    this.#raft.host.log.write('notice', 'Discarding changes that the group did not commit', 'sync');
    this.load();
  }

  /** Declares the current data set to be the snapshot. Only the founder of a group does this. */
  adopt(snapshot: Pick<Snapshot, 'database' | 'index' | 'offset' | 'settings'>): void {
    const { host, settings, state } = this.#raft;
    const { database, index, offset } = snapshot;
    const isFounding = this.state === 'empty';
    host.loading.end();
    host.images.start();
    host.replication.adopt(state.group, offset, database);
    host.replication.history.committedOffset = offset;
    this.session.database = database;
    this.state = 'ready';
    this.executed(index);
    if (isFounding) this.#check(index, settings.reset(snapshot.settings));
  }

  /** Gives up the data set, and everything that was being made from it. */
  #discard(): void {
    const { backups, engine, loading, replication, saving, scripting, snapshots } = this.#raft.host;
    this.#loads++;
    this.#isScheduled = false;
    scripting.runner.abort();
    this.#stream.forget();
    this.#notify(() => true, false);
    replication.replicas.disconnectAll();
    saving.cancel();
    this.#raft.host.images.release();
    snapshots.cancel();
    backups.interrupt('the data set was replaced');
    if (!engine.isLoading) loading.begin(0);
  }

  /**
   * Loads the restart image, if it stands for a committed entry of this log, or else the snapshot.
   * The member is then in the same state as after applying the entries up to that one.
   */
  start(): void {
    const { consensus, host, log, settings, state, storage } = this.#raft;
    const snapshot = storage.snapshots.current as Snapshot;
    const loads = ++this.#loads;
    const accepts = ({ mark }: { readonly mark: RaftMark }): boolean => {
      const { group, index, term } = mark;
      const isInLog =
        group === state.group && index >= snapshot.index && log.termAt(index) === term;
      const isCommitted = isInLog && index <= consensus.commitIndex;
      if (!isCommitted || settings.unknownIn(mark.settings, true) !== undefined) return false;
      return settings.reset(mark.settings) === undefined;
    };
    this.state = 'loading';
    const isAbandoned = (): boolean => loads !== this.#loads;
    host.images.loadForRaft({ options: this.#loadOptions, accepts, isAbandoned }, (mark) => {
      if (mark === undefined) this.load();
      else this.#raft.event(() => this.adopt(mark));
    });
  }

  /** The position of the data, for a restart image. All changes must be in the log. */
  get mark(): RaftMark {
    const { host, log, settings, state } = this.#raft;
    const { database, offset } = host.replication;
    const index = this.appliedIndex;
    const values = settings.all.map(([name, value]) => [name, value!] as const);
    return {
      group: state.group,
      index,
      term: log.termAt(index)!,
      offset,
      database,
      settings: values,
    };
  }

  get #loadOptions(): RdbReaderOptions {
    const { host } = this.#raft;
    return {
      ...loadOptions(host),
      // The member wrote this file itself, from data that fitted.
      expansionBytes: Number.MAX_SAFE_INTEGER,
      checksSum: true,
      aux: auxTaker(() => {}, host.loading, host.engine.keyspace.nowMs),
    };
  }

  /** Replaces the data set with the current snapshot. */
  load(): void {
    const { host, settings, storage } = this.#raft;
    const { engine, loading, platform, scripting } = host;
    const snapshot = storage.snapshots.current as Snapshot;
    const { keyspace } = engine;
    const unknown = settings.unknownIn(snapshot.settings, true);
    if (unknown !== undefined) {
      this.#stop(snapshot.index, unknown);
      return;
    }
    this.#discard();
    this.state = 'loading';
    this.appliedIndex = 0;
    this.dataIndex = 0;
    keyspace.emptyAll(true);
    scripting.functions.clear();
    // Directives also decide how the snapshot's values are stored and indexed.
    if (!this.#check(snapshot.index, settings.reset(snapshot.settings))) return;
    const path = storage.snapshots.pathOf(snapshot.name);
    const load = RdbLoad.open(platform.disk, path, this.#loadOptions);
    if (load instanceof Failure) {
      this.#fail(snapshot.index, `${snapshot.name}: ${load.message}`);
      return;
    }
    loading.begin(load.totalBytes);
    this.#loadSlice(load, snapshot, this.#loads);
  }

  #loadSlice(load: RdbLoad, snapshot: Snapshot, loads: number): void {
    const { loading, log, platform } = this.#raft.host;
    const outcome = load.step(sliceBytes);
    loading.loadedBytes = load.reader.position;
    loading.keysLoaded = load.reader.keysLoaded;
    if (outcome === 'failed') {
      this.#fail(snapshot.index, `${snapshot.name}: ${load.errorLines.join('; ')}`);
    } else if (outcome === 'done') {
      log.write('notice', `Loaded the Raft snapshot at entry ${snapshot.index}`, 'sync');
      this.adopt(snapshot);
    } else {
      platform.clock.soon(() => {
        if (loads === this.#loads) this.#raft.event(() => this.#loadSlice(load, snapshot, loads));
        else load.abandon();
      });
    }
  }
}
