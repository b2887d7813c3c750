/**
 * The interfaces to everything outside the server. Only `node/` (real) and `sim/` (deterministic
 * simulator) implement them. Both must pass the conformance suites in this directory, such as
 * `clock.conformance.ts`.
 *
 * Every operation that can take time completes by callback, and a callback never runs inside the
 * call that started the operation. There are no promises, so no other code can run between checking
 * a condition and acting on it.
 */

import type { Beacon } from './beacon.ts';
import type { Clock } from './clock.ts';
import type { Disk } from './disk.ts';
import type { Encryption } from './encryption.ts';
import type { Host } from './host.ts';
import type { Http } from './http.ts';
import type { Locks } from './locks.ts';
import type { Log } from './log.ts';
import type { ModuleLoader } from './module-loader.ts';
import type { Mount } from './mount.ts';
import type { Network } from './network.ts';
import type { PackageFiles } from './package-files.ts';
import type { Random } from './random.ts';
import type { Threads } from './threads.ts';
import type { Web } from './web.ts';

export interface Platform {
  readonly clock: Clock;
  readonly network: Network;
  readonly disk: Disk;
  /** Reaches backup directories. If it is absent, `disk` does. */
  readonly mount?: Mount | undefined;
  readonly locks: Locks;
  readonly random: Random;
  readonly threads: Threads;
  readonly log: Log;
  readonly host: Host;
  /** Absent if the other servers share this one's event loop, as in the test kit. */
  readonly beacon?: Beacon | undefined;
  /** `web` and `encryption` are used only for backups. Simulator tests supply their own. */
  readonly web?: Web;
  readonly encryption?: Encryption;
  /** Serves `http-port`. The simulator has none: its tests call the routes directly. */
  readonly http?: Http;
  readonly loadModule?: ModuleLoader;
  /** Warns a module's author, who may not see the log of an embedded server. */
  readonly warn?: (message: string) => void;
  /**
   * Identifies the running code, which alone can read its restart images. Without an ID, none are
   * used.
   */
  readonly buildId?: (() => string | undefined) | undefined;
  /** Used only by the console. */
  readonly packageFiles?: PackageFiles;
}
