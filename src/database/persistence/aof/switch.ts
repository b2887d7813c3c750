/** CONFIG SET appendonly: turns the AOF on and off at run time. */
import type { Failure } from '../../../common/platform/failure.ts';
import type { AppendOnlyLog } from './log.ts';
import type { LogRewrite, RewriteHost } from './rewrite.ts';

export interface SwitchedLog {
  readonly log: AppendOnlyLog;
  readonly rewrite: LogRewrite;
  readonly host: RewriteHost;
}

/** Starts writing the first base file, or schedules that. A failure is also logged. */
export function switchOn(switched: SwitchedLog, isInTransaction: boolean): Failure | undefined {
  const { log, rewrite, host } = switched;
  log.state = 'starting';
  rewrite.failure = undefined;
  rewrite.failuresInARow = 0;
  if (host.bases.isBusy && !rewrite.isRunning) {
    rewrite.isScheduled = true;
    host.log(
      'notice',
      'AOF was enabled but there is already another background operation. An AOF background was ' +
        'scheduled to start when possible.',
    );
  } else if (isInTransaction) {
    // A rewrite that began without the AOF has no incremental file.
    rewrite.cancel();
    rewrite.isScheduled = true;
    host.log(
      'notice',
      'AOF was enabled during a transaction. An AOF background was scheduled to start when ' +
        'possible.',
    );
  } else {
    const failed = beginBase(switched);
    if (failed !== undefined) {
      log.state = 'off';
      return failed;
    }
  }
  log.writer.forgetProblems();
  return undefined;
}

/** Starts writing the first base file, at once or as soon as the running rewrite has stopped. */
function beginBase({ rewrite, host }: SwitchedLog): Failure | undefined {
  if (rewrite.isRunning) {
    host.log(
      'notice',
      'AOF was enabled but there is already an AOF rewriting in background. Stopping background ' +
        'AOF and starting a rewrite now.',
    );
    rewrite.beginAgain();
    return undefined;
  }
  const failed = rewrite.begin();
  if (failed === undefined) return undefined;
  host.log(
    'warning',
    "Redis needs to enable the AOF but can't trigger a background AOF rewrite operation. Check " +
      'the above logs for more info about the error.',
  );
  return failed;
}

/** Writes and syncs everything, then turns the AOF off. */
export function switchOff({ log, rewrite }: SwitchedLog): void {
  log.stop();
  rewrite.isScheduled = false;
  rewrite.cancel();
}
