/** The owner of a member's directory: its state file, its snapshots and its log. */

import type { Disk } from '../../../common/platform/disk.ts';
import { Failure } from '../../../common/platform/failure.ts';
import type { HardState } from '../core/protocol.ts';
import { noBase, RaftLog } from './log.ts';
import type { LogFilesHost } from './log-files.ts';
import { recoverLog } from './recovery.ts';
import { firstIndexOf, segmentName } from './segment.ts';
import { SnapshotStore } from './snapshot-store.ts';
import { loadState, type MemberState, type StoredState, saveState } from './state-file.ts';

export interface StorageHost extends LogFilesHost {
  newId(): string;
  /** Called when a damaged file cannot be kept. */
  readonly reportLoss: (text: string) => void;
  log(level: 'notice' | 'warning', text: string): void;
}

interface Files {
  readonly store: SnapshotStore;
  readonly log: RaftLog;
  readonly commitIndex: number;
}

/** A user who can read the group's key can act as a member. */
const privateMode = 0o700;
const corrupt = "the file 'snapshot' is corrupt; the files are kept with the suffix .damaged";
/** Follows a group's first snapshot. */
const firstSegment = segmentName(2);
const abstains = 'This member will not vote until it has caught up.';

export class Storage {
  readonly state: MemberState;
  readonly log: RaftLog;
  readonly snapshots: SnapshotStore;
  /** What the directory held at start-up. The consensus core has the current values. */
  readonly recovered: { readonly hardState: HardState; readonly commitIndex: number };
  /** The error of the latest attempt to save the state, if it failed. */
  unsaved: Failure | undefined;
  readonly #host: StorageHost;

  constructor(host: StorageHost, stored: StoredState, { commitIndex, log, store }: Files) {
    const { integrity, term, votedFor, ...own } = stored;
    this.#host = host;
    this.state = own;
    this.log = log;
    this.snapshots = store;
    this.recovered = { hardState: { term, votedFor, integrity }, commitIndex };
  }

  /** A founder calls this before it saves its state, or a crash would look like a lost log. */
  createFirstSegment(): Failure | undefined {
    const { directory, disk } = this.#host;
    const file = disk.openNow(`${directory}/${firstSegment}`, 'append');
    if (file instanceof Failure) return file;
    const failed = file.syncNow();
    file.closeNow();
    return failed ?? disk.syncDirectoryNow(directory);
  }

  /** Returns false, and does not make the change, if the state could not be saved. */
  save(hardState: HardState, change?: Partial<MemberState>): boolean {
    const host = this.#host;
    const failed = saveState(host.disk, host.directory, { ...this.state, ...change, ...hardState });
    if (failed !== undefined && this.unsaved === undefined) {
      host.log('warning', `Can't save the Raft state: ${failed.message}`);
    }
    if (failed === undefined) Object.assign(this.state, change);
    this.unsaved = failed;
    return failed === undefined;
  }
}

/** The caller has locked the directory. */
export function openStorage(host: StorageHost): Storage | Failure {
  const { directory, disk, reportLoss } = host;
  const store = new SnapshotStore(disk, directory);
  const state = create(disk, directory) ?? loadState(disk, directory);
  if (state instanceof Failure) return state;
  if (state === undefined) return openEmpty(host, store);
  const unopened = store.open();
  if (unopened instanceof Failure) return unopened;
  const base = store.current ?? noBase;
  const log = new RaftLog(host, base);
  const damaged = (why: string): Failure | undefined => {
    const cause = unopened === 'corrupt' ? corrupt : why;
    host.log('warning', `The Raft log is damaged: ${cause}. ${abstains}`);
    state.integrity = 'damaged';
    return saveState(disk, directory, state);
  };
  const notice = (text: string): void => host.log('notice', text);
  const wasDamaged = state.integrity === 'damaged';
  const recovery = { disk, directory, damaged, notice, reportLoss, wasDamaged };
  const commitIndex = recoverLog(recovery, log, base);
  if (commitIndex instanceof Failure) return commitIndex;
  if (base === noBase && state.integrity !== 'damaged') damaged('its snapshot is missing');
  const unmoved = unopened === 'corrupt' ? store.setAside() : undefined;
  if (unmoved !== undefined) return unmoved;
  if (state.integrity === 'sound' && log.files.segments.length === 0) {
    host.log('warning', `The Raft directory has no log file. ${abstains}`);
    state.integrity = 'unverified';
  }
  // If its state could not be saved, a member may have stored entries of a later term.
  if (state.term < log.lastTerm) Object.assign(state, { term: log.lastTerm, votedFor: state.id });
  return new Storage(host, state, { store, log, commitIndex });
}

function create(disk: Disk, directory: string): Failure | undefined {
  const failed = disk.mkdirNow(directory, privateMode);
  if (failed === undefined) return disk.syncDirectoryNow(`${directory}/..`);
  return failed.code === 'EEXIST' ? undefined : failed;
}

function openEmpty(host: StorageHost, store: SnapshotStore): Storage | Failure {
  const { directory, disk } = host;
  const names = disk.readDirectoryNow(directory);
  if (names instanceof Failure) return names;
  const segments = names.filter((name) => firstIndexOf(name) !== undefined);
  if (segments.length > 0 && !(segments.length === 1 && removesUnusedSegment(host))) {
    return new Failure('ENOENT', `${directory} has a log, but its state file is missing`);
  }
  // A snapshot without a state file is from an attempt to found a group that did not finish.
  disk.unlinkNow(store.pathOf('snapshot'));
  const failed = store.open();
  if (failed instanceof Failure) return failed;
  const hardState = { term: 0, votedFor: '', integrity: 'sound' } as const;
  const state = { id: host.newId(), group: '', key: '', configured: {}, ...hardState };
  return new Storage(host, state, { store, log: new RaftLog(host, noBase), commitIndex: 0 });
}

/** Returns true if it has deleted the empty file of `createFirstSegment`. */
function removesUnusedSegment({ directory, disk }: StorageHost): boolean {
  const path = `${directory}/${firstSegment}`;
  const stat = disk.statNow(path);
  return !(stat instanceof Failure) && stat.sizeBytes === 0 && disk.unlinkNow(path) === undefined;
}
