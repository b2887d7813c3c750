/** CONFIG SET appendonly: turns the AOF on and off at run time. */
import type { AppendOnlyLog } from './log.ts';
import type { LogRewrite, RewriteHost } from './rewrite.ts';

export interface SwitchedLog {
  readonly log: AppendOnlyLog;
  readonly rewrite: LogRewrite;
  readonly host: RewriteHost;
}

/**
 * Starts writing the first base file, or schedules the write for later. Logs the error and returns
 * false on failure.
 */
export function switchOn(switched: SwitchedLog, isInTransaction: boolean): boolean {
  const { log, rewrite, host } = switched;
  log.state = 'starting';
  if (host.bases.isBusy && !rewrite.isRunning) {
    rewrite.isScheduled = true;
    host.log(
      'notice',
      'AOF was enabled but there is already another background operation. An AOF background was ' +
        'scheduled to start when possible.',
    );
  } else if (isInTransaction) {
    rewrite.isScheduled = true;
    host.log(
      'notice',
      'AOF was enabled during a transaction. An AOF background was scheduled to start when ' +
        'possible.',
    );
  } else if (!beginBase(switched)) {
    log.state = 'off';
    return false;
  }
  log.writer.forgetProblems();
  return true;
}

/**
 * Starts writing the first base file. Returns true if the write has started, or if it will start as
 * soon as the running rewrite has stopped.
 */
function beginBase({ rewrite, host }: SwitchedLog): boolean {
  if (rewrite.isRunning) {
    host.log(
      'notice',
      'AOF was enabled but there is already an AOF rewriting in background. Stopping background ' +
        'AOF and starting a rewrite now.',
    );
    rewrite.beginAgain();
    return true;
  }
  if (rewrite.begin()) return true;
  host.log(
    'warning',
    "Redis needs to enable the AOF but can't trigger a background AOF rewrite operation. Check " +
      'the above logs for more info about the error.',
  );
  return false;
}

/** Writes and syncs everything, then turns the AOF off. */
export function switchOff({ log, rewrite }: SwitchedLog): void {
  log.stop();
  rewrite.isScheduled = false;
  rewrite.cancel();
}
