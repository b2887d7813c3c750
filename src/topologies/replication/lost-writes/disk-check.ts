/**
 * Finds out in the background whether the disk responds, before the main thread waits for it. In
 * Redis, a diskless load does not use the disk, so a stalled disk must not stop it here either.
 */
import { probeDisk, stalledDiskSeconds } from '../../../database/persistence/aof/disk-probe.ts';
import type { ReplicationHost } from '../host.ts';

export class DiskCheck {
  /** True until the disk has responded, even after the timeout. */
  isPending = false;
  readonly #server: ReplicationHost;
  #finish: (() => void) | undefined;

  constructor(server: ReplicationHost) {
    this.#server = server;
  }

  /** Calls `done` after the response or the timeout. Returns a function that cancels that. */
  run(done: () => void): () => void {
    const { directory, platform } = this.#server;
    const timer = platform.clock.after(1000 * stalledDiskSeconds, () => this.#finish?.());
    const cancel = (): void => {
      timer.cancel();
      this.#finish = undefined;
    };
    this.#finish = () => {
      cancel();
      this.#server.event(done);
    };
    if (this.isPending) return cancel;
    this.isPending = true;
    probeDisk(platform.disk, directory.temporaryPath('probe'), () => {
      this.isPending = false;
      this.#finish?.();
    });
    return cancel;
  }
}
