/**
 * A Raft group's claim to its backup directory. The leader stores the group's settings there
 * whenever they change, and the latest such file names the group that the backup belongs to.
 *
 * (1) No member writes to, or prunes, the backup of another group. A group takes a backup over only
 *     if it was restored from it, or recovered from that group.
 * (2) A backup without such files is from a standalone server or an earlier release. Only a group
 *     that began with data continues it.
 * (3) Only committed settings are stored, and they precede the first snapshot. So does the file
 *     that names a shard's cluster.
 */

import { Failure } from '../../../common/platform/failure.ts';
import { backupFiles } from './catalog.ts';
import {
  clusterFileName,
  encodeSettings,
  type SettingsFile,
  settingsFiles,
  settingsName,
} from './group-files.ts';
import type { BackedUpGroup, BackupHost, GroupOrigin } from './host.ts';
import { changesUpTo, hasSnapshot, listSome, nameFrom } from './listing.ts';
import { listOutline } from './pruning/outline.ts';
import type { StoredFile } from './store.ts';
import type { Target } from './target.ts';

const listPeriodUs = 60_000_000;
const retryUs = 5_000_000;
const uploadPeriodUs = 1_000_000;
/** Each listing goes this far back, for files that arrived late or are dated by a slow clock. */
const overlapMs = 120_000;
/** With an hourly schedule, a listing this far back reaches a snapshot. */
const recentMs = 70 * 60_000;

export class GroupClaim {
  /** `unknown` until the directory has been listed. */
  verdict: 'unknown' | 'allowed' | 'refused' = 'unknown';
  /** The group's tag at the last tick. */
  tag: string;
  readonly #server: BackupHost;
  readonly #target: Target;
  #latest: SettingsFile | undefined;
  #firstSnapshotMs: number | undefined;
  /** The `revision` of the settings that this member last stored. */
  #stored: string | undefined;
  #storedCluster: string | undefined;
  #failure: string | undefined;
  #isBusy = false;
  #listedMs = 0;
  #listAtUs = 0;
  #uploadAtUs = 0;

  constructor(server: BackupHost, target: Target, tag: string) {
    this.tag = tag;
    this.#server = server;
    this.#target = target;
  }

  /** True if snapshots may be taken; see (3). */
  get isStored(): boolean {
    return this.#stored !== undefined;
  }

  get error(): string | undefined {
    if (this.verdict !== 'refused') return this.#failure;
    return (
      `${this.#target.directory} holds the backup of another group or server. Set another ` +
      'backup-name, or found the group with restore-from'
    );
  }

  tick(group: BackedUpGroup, origin: GroupOrigin): void {
    const { engine, replication } = this.#server;
    const nowUs = engine.monotonicUs();
    this.tag = origin.tag;
    if (this.#isBusy) return;
    if (nowUs >= this.#listAtUs) this.#list(origin);
    else if (this.verdict === 'allowed' && replication.role.is === 'leader') {
      const cluster = this.#server.shard?.backup.cluster;
      if (nowUs < this.#uploadAtUs) return;
      if (cluster !== undefined && cluster !== this.#storedCluster) this.#uploadCluster(cluster);
      else if (group.revision !== this.#stored || this.#latest?.group === origin.source)
        this.#upload(group, origin);
    } else this.#failure = this.verdict === 'unknown' ? this.#failure : undefined;
  }

  #list(origin: GroupOrigin): void {
    const { engine, log } = this.#server;
    const { nowMs } = engine.keyspace;
    // The other group's files may have been moved away since a refusal.
    const isWhole = this.verdict !== 'allowed';
    const listed = (stored: readonly StoredFile[] | Failure): void => {
      const before = this.verdict;
      const isRetried = stored instanceof Failure && before === 'unknown';
      this.#isBusy = false;
      this.#listAtUs = engine.monotonicUs() + (isRetried ? retryUs : listPeriodUs);
      if (before === 'unknown') this.#report(stored instanceof Failure ? stored : undefined);
      if (stored instanceof Failure) return;
      this.#listedMs = nowMs;
      this.#learn(stored, isWhole);
      this.verdict = this.#isAllowed(origin) ? 'allowed' : 'refused';
      if (this.verdict !== 'refused' || before === 'refused') return;
      this.#stored = undefined;
      log.write('warning', `Backup refused: ${this.error}`);
    };
    this.#isBusy = true;
    const after = nameFrom(isWhole ? nowMs - recentMs : this.#listedMs - overlapMs);
    listSome(this.#target, { after, except: changesUpTo() }, (stored) => {
      if (!isWhole || stored instanceof Failure) listed(stored);
      // With these files, the older ones cannot change the verdict.
      else if (hasSnapshot(stored) && settingsFiles(stored).length > 0) listed(stored);
      else listOutline(this.#target, nowMs - overlapMs, listed);
    });
  }

  #learn(stored: readonly StoredFile[], isWhole: boolean): void {
    const latest = settingsFiles(stored).at(-1);
    const firstMs = backupFiles(stored).find(({ is }) => is === 'snapshot')?.atMs;
    if (isWhole || (latest?.atMs ?? 0) > (this.#latest?.atMs ?? 0)) this.#latest = latest;
    this.#firstSnapshotMs = isWhole ? firstMs : (this.#firstSnapshotMs ?? firstMs);
  }

  #isAllowed({ foundedMs, source, tag }: GroupOrigin): boolean {
    if (this.#firstSnapshotMs === undefined) return true;
    if (this.#latest !== undefined) return [tag, source].includes(this.#latest.group);
    return source !== 'empty' || this.#firstSnapshotMs >= foundedMs;
  }

  #upload(group: BackedUpGroup, { tag }: GroupOrigin): void {
    const { engine } = this.#server;
    const { directory, store } = this.#target;
    const { revision, settingsText } = group;
    const latest = this.#latest;
    // Neither a slow clock nor RAFT RECOVER may make this file look older than the latest.
    const atMs = Math.max(engine.keyspace.nowMs, (latest?.atMs ?? 0) + 1);
    const file = {
      atMs,
      group: tag,
      term: Math.max(group.term, latest?.group === tag ? latest.term : 0),
    };
    const name = settingsName(file);
    const stored = (failed: Failure | undefined): void => {
      this.#isBusy = false;
      this.#uploadAtUs = engine.monotonicUs() + (failed === undefined ? uploadPeriodUs : retryUs);
      this.#report(failed);
      if (failed !== undefined) return;
      this.#stored = revision;
      this.#latest = { ...file, name, sizeBytes: 0 };
    };
    this.#isBusy = true;
    engine.gates.raft?.whenCommitted((isCommitted) => {
      if (isCommitted) store.put(directory, name, encodeSettings(name, settingsText), stored);
      else this.#isBusy = false;
    });
  }

  #uploadCluster(cluster: string): void {
    const { directory, store } = this.#target;
    this.#isBusy = true;
    store.put(directory, clusterFileName(cluster), new Uint8Array(0), (failed) => {
      this.#isBusy = false;
      this.#report(failed);
      if (failed === undefined) this.#storedCluster = cluster;
      else this.#uploadAtUs = this.#server.engine.monotonicUs() + retryUs;
    });
  }

  #report(failed: Failure | undefined): void {
    if (failed !== undefined && this.#failure === undefined) {
      this.#server.log.write('warning', `Backup failed: ${failed.message}`, 'saveFailure');
    }
    this.#failure = failed?.message;
  }
}
