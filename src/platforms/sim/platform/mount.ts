/** A simulated network file system for backups, which can be slow or stop responding. */
import { assert } from '../../../common/base/assert.ts';
import { DiskMount } from '../../../common/platform/disk-mount.ts';
import { Failure, failure } from '../../../common/platform/failure.ts';
import type { Mount } from '../../../common/platform/mount.ts';
import type { Platform } from '../../../common/platform/platform.ts';
import { FaultyDisk } from './faulty-disk.ts';

export class SimMount {
  /** Added to each call. If it is infinite, calls never complete. */
  delayMs = 0;
  /** The number of names in all directories that have been read so far. */
  listedNames = 0;
  readonly #root: string;

  constructor(root: string) {
    this.#root = root;
  }

  /** Returns a platform on which any access to the directory, except through `mount`, is a bug. */
  attach(platform: Platform): Platform {
    const { clock, disk } = platform;
    const files = new DiskMount(
      new FaultyDisk(disk, (call, path): undefined => {
        const names = call === 'readDirectory' ? disk.readDirectoryNow(path) : [];
        if (!(names instanceof Failure)) this.listedNames += names.length;
      }),
    );
    const delayed = new Set<{ readonly done: (failed: Failure) => void }>();
    const mount: Mount = {
      call: (name, request, listener) => {
        delayed.add(listener);
        if (this.delayMs === Number.POSITIVE_INFINITY) return;
        clock.after(this.delayMs, () => {
          if (delayed.delete(listener)) files.call(name, request, listener);
        });
      },
      reset(done) {
        for (const listener of delayed) clock.soon(() => listener.done(failure('ECANCELED')));
        delayed.clear();
        if (done !== undefined) clock.soon(done);
      },
    };
    disk.mkdirNow(this.#root);
    const guarded = new FaultyDisk(disk, (_call, path): undefined => {
      assert(!path.startsWith(this.#root), 'sim mount: the server uses only Mount for it');
    });
    return { ...platform, disk: guarded, mount };
  }
}
