/** Assembles the real platform for Node.js. */

import { stat } from 'node:fs';
import { compileFunction } from 'node:vm';
import type { Platform } from '../../common/platform/platform.ts';
import { useFallbackLoader } from '../../database/lua/code-loader.ts';
import { nodeEncryption } from './age.ts';
import { findBucket } from './aws/lookup.ts';
import { NodeBeacon } from './beacon/beacon.ts';
import { nodeClock } from './clock.ts';
import { nodeDisk } from './disk.ts';
import { attemptVoid } from './failures.ts';
import { heldFiles, noHeldFiles } from './held-files.ts';
import { nodeHost } from './host.ts';
import { nodeHttp } from './http/server.ts';
import { buildId } from './job-code.ts';
import { nodeLocks } from './locks/locks.ts';
import { nodeLog } from './log.ts';
import * as deferredLoader from './module-loader.ts';
import { NodeMount } from './mount/mount.ts';
import { installNativeCopy } from './native-copy.ts';
import { nodeNetwork } from './network/network.ts';
import { findSocketInternals, type SocketInternals } from './network/socket-internals.ts';
import type { Tls } from './network/tls.ts';
import { nodePackageFiles } from './package-files.ts';
import { nodeRandom } from './random.ts';
import { nodeThreads } from './threads.ts';
import { Turn } from './turn.ts';
import { nodeWeb } from './web.ts';
import { onWindows, processDirectory, type WorkingDirectory } from './working-directory.ts';

/**
 * Node's internal socket API and its buffers. All servers of the process can share them, because
 * each read or send completes before the next one starts.
 */
let internals: SocketInternals | undefined;

/**
 * `directory` is the base of relative paths. With `keepsProcess`, timers, sockets and threads keep
 * the process alive.
 */
export function nodePlatform(
  directory: WorkingDirectory = processDirectory,
  keepsProcess = true,
): Platform {
  if (internals === undefined) {
    // Start libuv's thread pool early. If the system permits no threads, starting the pool aborts
    // the process. That should happen before there is data to lose.
    attemptVoid(() => stat('.', () => {}));
    installNativeCopy();
    useFallbackLoader(compileFunction);
    internals = findSocketInternals();
  }
  const turn = new Turn();
  const clock = nodeClock(turn, keepsProcess);
  const beacon = new NodeBeacon();
  const disk = nodeDisk(directory, onWindows ? heldFiles(clock) : noHeldFiles);
  let tls: Tls | undefined;
  const secured = (settings: Tls): void => {
    tls = settings;
    beacon.secure(settings);
  };
  return {
    clock,
    network: nodeNetwork(internals, { directory, keepsProcess, turn, secured }),
    http: nodeHttp({ keepsProcess, tls: () => tls }),
    disk,
    mount: new NodeMount(disk),
    locks: nodeLocks(directory),
    random: nodeRandom(),
    threads: nodeThreads({ keepsProcess }),
    log: nodeLog(directory),
    host: nodeHost(directory),
    beacon,
    web: { ...nodeWeb, findBucket },
    loadModule: (path) => deferredLoader.nodeModuleLoader(path),
    warn: (message) => process.emitWarning(message, 'StarlingWarning'),
    encryption: nodeEncryption,
    buildId,
    packageFiles: nodePackageFiles,
  };
}
