/**
 * The room in the data directory for the local copy of a snapshot. The copy is an optional file: it
 * is given up when the AOF or the Raft log needs the space.
 */

import { Failure } from '../../../../common/platform/failure.ts';
import { temporaryName } from '../../../../database/persistence/directory/names.ts';
import { pathIn } from '../../../../database/persistence/rdb-file.ts';
import type { BackupHost } from '../host.ts';

/** After a failure to write the copy, the directory counts as full for this long. */
const avoidedUs = 86_400_000_000;

export class Staging {
  /** An estimate while the copy exists, and otherwise 0. */
  sizeBytes = 0;
  /** True if the latest copy was given up. */
  isReleased = false;
  readonly name: string;
  readonly #server: BackupHost;
  #path = '';
  #hasRoom = true;
  #avoidedUntilUs = 0;
  #isHolder = false;

  constructor(server: BackupHost) {
    this.#server = server;
    this.name = temporaryName('backup', server.platform.host.fileMark);
  }

  get isAvailable(): boolean {
    return this.#hasRoom && this.#server.engine.monotonicUs() >= this.#avoidedUntilUs;
  }

  /** Updates `isAvailable`. It must precede a snapshot. */
  measure(done: () => void): void {
    this.canHold(this.#server.engine.keyspace.arena.usedBytes, (hasRoom) => {
      this.#hasRoom = hasRoom;
      done();
    });
  }

  /** Finds out whether a copy of this size can be written, and leaves room for a save. */
  canHold(sizeBytes: number, end: (hasRoom: boolean) => void): void {
    const { directory, platform } = this.#server;
    const { disk, host } = platform;
    directory.budget.requestFree(2 * sizeBytes, (refused) => {
      if (refused !== undefined || this.#isHolder) {
        end(refused === undefined);
        return;
      }
      // The directory of a server without persistence may be read-only.
      const path = pathIn(host.currentDirectory(), this.name);
      disk.open(path, 'write', (file) => {
        if (file instanceof Failure) end(false);
        else file.close(() => disk.unlink(path, () => end(true)));
      });
    });
  }

  /** Returns the path for a new copy. */
  begin(sizeBytes = this.#server.engine.keyspace.arena.usedBytes): string {
    const { directory, platform } = this.#server;
    if (!this.#isHolder) directory.budget.addHolder(this);
    this.#isHolder = true;
    this.isReleased = false;
    this.sizeBytes = Math.max(1, sizeBytes);
    this.#path = pathIn(platform.host.currentDirectory(), this.name);
    return this.#path;
  }

  end(done: () => void): void {
    this.sizeBytes = 0;
    this.#server.platform.disk.unlink(this.#path, done);
  }

  avoid(): void {
    this.#avoidedUntilUs = this.#server.engine.monotonicUs() + avoidedUs;
  }

  release(): void {
    const { platform, snapshots } = this.#server;
    if (this.sizeBytes === 0) return;
    this.sizeBytes = 0;
    this.isReleased = true;
    if (snapshots.running === 'backup') snapshots.cancel();
    platform.disk.unlinkNow(this.#path);
  }
}
