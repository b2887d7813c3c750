/**
 * Handles an error reply that is addressed to the primary, a replica or the AOF loader. None of
 * these clients reads replies. Such an error means that the data has diverged or is about to. The
 * error is logged and counted in INFO. Depending on `propagation-error-behavior`, it is also fatal.
 */
import { Bug } from '../../common/base/assert.ts';
import { redacted } from '../../common/base/redacted.ts';
import type { Engine } from './engine.ts';

type UnexpectedErrorEngine = Pick<Engine, 'config' | 'hidesUserData' | 'log' | 'stats'>;

export interface UnexpectedError {
  /** The sender and recipient of the error, as Redis's log message names them. */
  readonly from: 'master' | 'replica' | 'server';
  readonly to: 'master' | 'replica' | 'AOF-loading-client';
  /** Includes the error code but not the leading '-'. */
  readonly text: string;
  /** The command name, or `<unknown>`. */
  readonly command: string;
}

export function logUnexpectedError(
  engine: UnexpectedErrorEngine,
  { command, from, text, to }: UnexpectedError,
): void {
  engine.stats.unexpectedErrors++;
  const shown = loggedError(engine, text);
  engine.log(
    'warning',
    `== CRITICAL == This ${from} is sending an error to its ${to}: '-${shown}' after processing ` +
      `the command '${command}'`,
  );
  if (!panics(engine, to)) return;
  const reason =
    `This ${from} panicked sending an error to its ${to} after processing the command ` +
    `'${command}'`;
  for (const line of guruLines(reason)) engine.log('warning', line);
  throw new Bug(reason);
}

/** Returns an error reply for the log. The text after the error code may quote arguments. */
export function loggedError({ hidesUserData }: UnexpectedErrorEngine, text: string): string {
  return hidesUserData ? `${text.split(' ', 1)[0]} ${redacted}` : text;
}

function panics({ config }: UnexpectedErrorEngine, to: UnexpectedError['to']): boolean {
  const behavior = config.enumeration('propagation-error-behavior');
  if (to === 'AOF-loading-client') return behavior === 'panic';
  const isStrict = behavior === 'panic' || behavior === 'panic-on-replicas';
  return to === 'master' && isStrict && config.bool('replica-read-only');
}

/** Returns the log lines by which tools recognise a panic. */
export function guruLines(reason: string): string[] {
  return [
    '------------------------------------------------',
    '!!! Software Failure. Press left mouse button to continue',
    `Guru Meditation: ${reason}`,
  ];
}
