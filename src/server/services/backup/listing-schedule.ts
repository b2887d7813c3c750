/**
 * Decides when to list the destination. If several servers share a directory, only one uploads the
 * change log. The others use the listing to check that the uploads continue.
 *
 * (1) A directory can only be read whole, so routine listings become rarer as it grows. Those on
 *     which a takeover or the repair of a gap depends do not.
 */
import type { BackupHost } from './host.ts';
import { overdueAfterMs, successorMs, type Target } from './target.ts';

const listingIntervalUs = 60_000_000;
/** The interval after a listing has shown that the store lacks some changes. */
const recheckIntervalUs = 10_000_000;
/** See (1). Routine listings read 1,000 names per second on average. */
const restUsPerName = 1000;
/** Two servers that start to upload at once have noticed each other after this long. */
const settledUs = 300_000_000;

export class ListingSchedule {
  readonly #server: BackupHost;
  /** The state of the link to the primary and the number of replicas that make backups. */
  #roles = '';
  #rolesChangedUs = 0;
  #stream: string | undefined;
  #streamChangedUs = 0;

  constructor(server: BackupHost) {
    this.#server = server;
  }

  /** Records the time when the link state or the number of replicas that make backups changes. */
  noteRoles(backupReplicas: number): void {
    const { engine, replication } = this.#server;
    const roles = `${replication.link?.state ?? replication.role.is} ${backupReplicas}`;
    if (roles !== this.#roles) this.#rolesChangedUs = engine.monotonicUs();
    this.#roles = roles;
  }

  /** Returns true if a destination that has been listed before should be listed again. */
  isDue(target: Target, ownStream: string | undefined, lacksChanges: boolean): boolean {
    const { config, engine, replication } = this.#server;
    const { listedUs = 0 } = target;
    const nowUs = engine.monotonicUs();
    if (ownStream !== this.#stream) this.#streamChangedUs = nowUs;
    this.#stream = ownStream;
    const isSettled = nowUs - Math.max(this.#rolesChangedUs, this.#streamChangedUs) > settledUs;
    const restUs =
      isSettled && !lacksChanges ? restUsPerName * (target.store.namesPerScan ?? 0) : 0;
    if (nowUs - listedUs < restUs) {
      if (ownStream !== undefined && !target.isHandedOver(ownStream)) return false;
      // A follower takes over by an election, but must find a gap while it buffers those changes.
      if (replication.role.is === 'follower') return nowUs - listedUs > listingIntervalUs;
    }
    if (nowUs - listedUs > (lacksChanges ? recheckIntervalUs : listingIntervalUs)) return true;
    // After a role change, the uploading server may be gone. List the destination again when enough
    // time has passed for a successor's files to appear.
    const takeoverMs = overdueAfterMs(config.integer('backup-changes-every')) + successorMs;
    const takenOverUs = this.#rolesChangedUs + takeoverMs * 1000;
    if (nowUs > takenOverUs && listedUs <= takenOverUs) return true;
    return target.isInDoubt(engine.keyspace.nowMs, ownStream);
  }
}
