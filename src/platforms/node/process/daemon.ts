/**
 * Both sides of `daemonize yes`. Node cannot fork, so the launcher runs its own program again. That
 * takes hundreds of milliseconds where Redis takes a few, and scripts expect a server as soon as
 * the launcher returns. The launcher therefore waits until the daemon reports that it listens.
 *
 * (1) The launcher passes on a request to stop, so that a start that was given up leaves no daemon.
 * (2) The daemon's own children are not daemons. A Sentinel's script may start a server.
 */
import { Failure } from '../../../common/platform/failure.ts';
import type { Host } from '../../../common/platform/host.ts';
import { failureOf } from '../failures.ts';
import { isStandaloneExecutable } from '../standalone-executable.ts';

/** Set in the environment of the daemonized process. */
const daemonVariable = 'STARLING_DAEMON';

/** The daemon's only message. */
interface Report {
  /** Why it is about to exit, if it is. Empty if only its log has the reason. */
  readonly failure?: string;
}

/** Returns true if this process is a daemon, but only on the first call; see (2). */
export function takeDaemonMark(): boolean {
  const isDaemon = process.env[daemonVariable] === '1';
  if (isDaemon) Reflect.deleteProperty(process.env, daemonVariable);
  return isDaemon;
}

export function daemonizer(directory: string): Host['daemonize'] {
  return (input, done) => {
    const [, name, ...args] = process.argv;
    // The standalone executable contains several programs, and argv[0] selects which one runs.
    const [words, asName] = isStandaloneExecutable()
      ? [args, { argv0: name }]
      : [[...process.execArgv, name, ...args], {}];
    const child = process.getBuiltinModule('node:child_process').spawn(process.execPath, words, {
      ...asName,
      cwd: directory,
      detached: true,
      env: { ...process.env, [daemonVariable]: '1' },
      stdio: ['pipe', 'ignore', 'ignore', 'ipc'],
    });
    let reason = '';
    let isStopped = false;
    child.once('error', (error) => done(failureOf(error)));
    child.once('message', ({ failure }: Report) => {
      if (failure !== undefined) reason = failure;
      else if (!isStopped) done(undefined);
    });
    child.once('close', (code, signal) => {
      const end = signal === null ? `exited with code ${code}` : `was terminated by ${signal}`;
      done(new Failure('ECHILD', reason || `The daemon ${end}. Check its log.`));
    });
    for (const signal of ['SIGTERM', 'SIGINT'] as const) {
      process.on(signal, () => {
        isStopped = true;
        child.kill(signal);
      });
    }
    child.stdin?.on('error', () => {}).end(input, 'latin1');
  };
}

/** The launcher may have been killed, which is no reason to stop. */
export function reportToLauncher(failure: Failure | undefined): void {
  const report: Report = failure === undefined ? {} : { failure: failure.message };
  if (process.connected) process.send?.(report, undefined, undefined, () => {});
}
