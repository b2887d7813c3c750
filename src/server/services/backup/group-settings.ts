/**
 * Stores a Raft group's users and shared directives in its backup whenever they change.
 *
 * (1) Only committed settings are stored, and they precede the first snapshot. So does the file
 *     that names a shard's cluster.
 */

import { Failure } from '../../../common/platform/failure.ts';
import { clusterFileName, encodeSettings, settingsName } from './group-files.ts';
import type { BackedUpGroup, BackupHost } from './host.ts';
import { listSome } from './listing.ts';
import type { Target } from './target.ts';

const retryUs = 5_000_000;
const uploadPeriodUs = 1_000_000;

export class GroupSettings {
  /** Why the leader's latest upload failed, if it did. */
  error: string | undefined;
  readonly #server: BackupHost;
  readonly #target: Target;
  /** The `revision` of the settings that this member last stored. */
  #stored: string | undefined;
  #storedMs = 0;
  #storedCluster: string | undefined;
  #isBusy = false;
  #uploadAtUs = 0;

  constructor(server: BackupHost, target: Target) {
    this.#server = server;
    this.#target = target;
  }

  /** True if snapshots may be taken; see (1). */
  get isStored(): boolean {
    return this.#stored !== undefined;
  }

  tick(group: BackedUpGroup, tag: string): void {
    const { engine, replication, shard } = this.#server;
    const { history } = this.#target;
    const cluster = shard?.backup.cluster;
    if (replication.role.is !== 'leader') this.error = undefined;
    else if (this.#isBusy || engine.monotonicUs() < this.#uploadAtUs) return;
    else if (!history.isEntered) history.enter(this.#attempt(() => {}));
    else if (cluster !== undefined && cluster !== this.#storedCluster) this.#uploadCluster(cluster);
    else if (group.revision !== this.#stored) this.#upload(group, tag);
  }

  #upload({ revision, settingsText, term }: BackedUpGroup, tag: string): void {
    const { engine } = this.#server;
    const { directory, history, store } = this.#target;
    // A slow clock must not make this file look older than those of the history's parent.
    const formerMs = Math.max(this.#storedMs, history.origin?.seenMs ?? 0);
    const atMs = Math.max(engine.keyspace.nowMs, formerMs + 1);
    const name = settingsName({ atMs, group: tag, term });
    const stored = this.#attempt(() => {
      this.#uploadAtUs = engine.monotonicUs() + uploadPeriodUs;
      this.#stored = revision;
      this.#storedMs = atMs;
    });
    engine.gates.raft?.whenCommitted((isCommitted) => {
      if (isCommitted) store.put(directory, name, encodeSettings(name, settingsText), stored);
      else this.#isBusy = false;
    });
  }

  /** Each leader does this, and a bucket may refuse to overwrite the file. */
  #uploadCluster(cluster: string): void {
    const { directory, store } = this.#target;
    const name = clusterFileName(cluster);
    const stored = this.#attempt(() => {
      this.#storedCluster = cluster;
    });
    listSome({ directory, store }, { after: name.slice(0, -1), before: `${name}~` }, (files) => {
      if (files instanceof Failure) stored(files);
      else if (files.some((file) => file.name === name)) stored(undefined);
      else store.put(directory, name, new Uint8Array(0), stored);
    });
  }

  /** Begins an upload, and returns the function that ends it. */
  #attempt(succeeded: () => void): (failed: Failure | undefined) => void {
    const { engine, log } = this.#server;
    this.#isBusy = true;
    return (failed) => {
      this.#isBusy = false;
      if (failed === undefined) succeeded();
      else this.#uploadAtUs = engine.monotonicUs() + retryUs;
      if (failed !== undefined && this.error === undefined)
        log.write('warning', `Backup failed: ${failed.message}`, 'saveFailure');
      this.error = failed?.message;
    };
  }
}
