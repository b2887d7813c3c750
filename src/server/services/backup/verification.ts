/**
 * Decides which snapshots are read back after their upload, and what the result means.
 *
 * (1) Only a snapshot that is missing or damaged counts as a failed backup. A snapshot that cannot
 *     be read, for example for lack of permission, is still stored, and uploading it again would
 *     not help.
 * (2) If the data directory cannot hold a copy to load, the checksum is verified instead.
 */

import { type Done, Failure } from '../../../common/platform/failure.ts';
import { isOutOfSpace } from '../../../database/persistence/directory/publish.ts';
import type { BackupHost } from './host.ts';
import { checkStored, damaged, readBack, type StoredSnapshot } from './read-back.ts';
import type { Staging } from './transfer/staging.ts';

/** Objects of these S3 storage classes have to be restored before they can be read. */
const archiveClasses: readonly string[] = ['GLACIER', 'DEEP_ARCHIVE', 'ARCHIVE'];
const lostCodes: readonly string[] = [damaged, 'ENOENT', 'EIO', 'NoSuchKey'];

export class Verification {
  /**
   * The result of the latest verification. It is `skipped` before the first one, and while
   * verification is off or impossible.
   */
  status: 'ok' | 'err' | 'skipped' = 'skipped';
  /** When the latest verified snapshot was started; 0 if none has been verified. */
  verifiedMs = 0;
  readonly #server: BackupHost;
  readonly #staging: Staging;
  #snapshots = 0;

  constructor(server: BackupHost, staging: Staging) {
    this.#staging = staging;
    this.#server = server;
  }

  /**
   * Returns true if the snapshot should be verified. Must be called once for each stored snapshot.
   * It is not readable if it is encrypted.
   */
  isWanted(isReadable: boolean): boolean {
    const { config } = this.#server;
    const every = config.integer('backup-verify-every');
    const isArchived =
      config.text('backup-to').startsWith('s3://') &&
      archiveClasses.includes(config.text('backup-s3-storage-class'));
    if (every > 0 && isReadable && !isArchived) return this.#snapshots++ % every === 0;
    this.status = 'skipped';
    return false;
  }

  /** `done` receives a Failure only for a missing or damaged snapshot; see (1). */
  run(snapshot: StoredSnapshot, startedMs: number, done: Done<undefined>): void {
    const staging = this.#staging;
    const judge: Done<undefined> = (wrong) => {
      this.status = wrong === undefined ? 'ok' : 'err';
      if (wrong === undefined) {
        this.verifiedMs = startedMs;
        done(undefined);
        return;
      }
      if (!lostCodes.includes(wrong.code)) {
        const line = `The backup was stored but could not be verified: ${wrong.message}`;
        this.#server.log.write('warning', line);
        done(undefined);
        return;
      }
      const fail = (): void =>
        done(new Failure(wrong.code, `it can't be read back: ${wrong.message}`));
      // Remove the damaged file, or a restore would choose it.
      if (wrong.code === damaged) snapshot.store.remove(snapshot.directory, snapshot, fail);
      else fail();
    };
    const check = (): void => checkStored(this.#server, snapshot, judge);
    const loaded: Done<undefined> = (wrong) =>
      wrong !== undefined && (staging.isReleased || isOutOfSpace(wrong)) ? check() : judge(wrong);
    const load = (): void => {
      const path = staging.begin(snapshot.sizeBytes);
      readBack(this.#server, { ...snapshot, path }, (wrong) => staging.end(() => loaded(wrong)));
    };
    if (staging.isAvailable) load();
    else staging.canHold(snapshot.sizeBytes, (hasRoom) => (hasRoom ? load() : check()));
  }
}
