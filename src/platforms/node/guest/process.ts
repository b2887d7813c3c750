/**
 * Keeps a guest, which is a server inside an application, from affecting the application's process.
 * A guest handles no signals, uses no standard streams, and changes no setting of the process.
 */
import { randomBytes } from 'node:crypto';
import { failure } from '../../../common/platform/failure.ts';
import type { Host } from '../../../common/platform/host.ts';
import type { Log } from '../../../common/platform/log.ts';
import { suggestCollection } from '../garbage-collector.ts';

/** `exit` stops only the guest. */
export function guestHost(
  real: Host,
  sharing: 'process' | 'heap',
  exit: (code: number) => void,
): Host {
  return {
    ...real,
    sharing,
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
    onCrash: () => {},
    exit,
  };
}

/** Passes each line to `logged`, after writing it to the `logfile` if one is configured. */
export function guestLog(real: Log, logged: (line: string, isInFile: boolean) => void): Log {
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
