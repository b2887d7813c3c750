/**
 * Implements `rdb-del-sync-files`: deletes the RDB files left by replication if the server has
 * persistence disabled.
 */
import type { ReplicationHost } from './host.ts';

export class SyncFile {
  readonly #server: ReplicationHost;
  /** True if a file written for replicas is waiting to be deleted. */
  #isThere = false;

  constructor(server: ReplicationHost) {
    this.#server = server;
  }

  /** Called when a file is written for replicas. If the directive is off, the file is kept. */
  begins(): void {
    this.#isThere = this.#isWanted;
  }

  /** Called once a second. `isInUse` is true while replicas wait for or receive the file. */
  tick(isInUse: boolean): void {
    if (!this.#isWanted) this.#isThere = false;
    if (!this.#isThere || isInUse || !this.#keepsNothing) return;
    this.#isThere = false;
    this.#remove('Removing the RDB file used to feed replicas in a persistence-less instance');
  }

  /** Called after the primary's file has been loaded. */
  received(): void {
    if (!this.#isWanted || !this.#keepsNothing) return;
    this.#remove(
      'Removing the RDB file obtained from the master. This replica has persistence disabled',
    );
  }

  get #isWanted(): boolean {
    return this.#server.config.bool('rdb-del-sync-files');
  }

  get #keepsNothing(): boolean {
    const { config } = this.#server;
    return config.savePoints().length === 0 && !config.bool('appendonly');
  }

  #remove(line: string): void {
    const { directory, log } = this.#server;
    log.write('notice', line);
    directory.disk.unlink(directory.rdbPath, () => {});
  }
}
