/**
 * Keeps a guest, which is a server inside an application, from affecting the application's process.
 * A guest handles no signals, uses no standard streams, and changes no setting of the process.
 */

import { randomBytes } from 'node:crypto';
import { failure } from '../common/platform/failure.ts';
import type { Host } from '../common/platform/host.ts';
import type { Log } from '../common/platform/log.ts';
import type { Platform } from '../common/platform/platform.ts';
import { suggestCollection, withoutAborting } from '../platforms/node/garbage-collector.ts';
import { nodePlatform } from '../platforms/node/platform.ts';
import type { WorkingDirectory } from '../platforms/node/working-directory.ts';

export interface GuestOptions {
  readonly directory: WorkingDirectory;
  /** True if the guest's timers, sockets and threads keep its thread alive. */
  readonly keepsProcess: boolean;
  /** `process` if the guest has a thread of its own. */
  readonly sharing: 'process' | 'heap';
  /** Receives each line, after it was written to the `logfile` if one is configured. */
  readonly log: (line: string, isInFile: boolean) => void;
  /** Stops only the guest. */
  readonly exit: (code: number) => void;
}

export function guestPlatform(options: GuestOptions): Platform {
  const real = nodePlatform(options.directory, options.keepsProcess);
  return {
    ...real,
    beacon: options.sharing === 'heap' ? undefined : real.beacon,
    log: guestLog(real.log, options.log),
    host: guestHost(real.host, options),
  };
}

function guestHost(real: Host, { exit, sharing }: GuestOptions): Host {
  return {
    ...real,
    sharing,
    releaseMemory: (trims) => withoutAborting(() => real.releaseMemory(trims)),
    releaseMemorySoon: sharing === 'heap' ? suggestCollection : real.releaseMemorySoon,
    args: [],
    // Guests share a PID, also across threads, and can share a directory.
    fileMark: `${real.pid}-${randomBytes(4).toString('hex')}`,
    // Warnings about kernel settings are for operators, and reading the settings is slow.
    kernelSetting: () => undefined,
    isTerminal: false,
    isDaemon: false,
    readInputNow: () => '',
    setOomScoreAdj: () => undefined,
    setUmask: () => 0,
    setTitle: () => {},
    daemonize: (_input, done) => done(failure('EPERM')),
    suspend: () => {},
    onSignal: () => {},
    // An exception on the application's thread is the application's to handle.
    onCrash: sharing === 'heap' ? () => {} : real.onCrash,
    exit,
  };
}

function guestLog(real: Log, logged: GuestOptions['log']): Log {
  let isInFile = false;
  return {
    toFile(path) {
      const failed = real.toFile(path);
      if (failed === undefined) isInFile = path !== '';
      return failed;
    },
    write(line) {
      if (isInFile) real.write(line);
      logged(line, isInFile);
    },
  };
}
