/** Implements `Shell` on `node:child_process`. */
import type { ExecException } from 'node:child_process';
import { unicodeText } from '../../common/base/byte-text.ts';
import { Failure } from '../../common/platform/failure.ts';
import type { Shell } from '../../common/platform/shell.ts';
import { builtin } from './builtin.ts';
import { attempt, failureOf } from './failures.ts';

const outputBytesMax = 64 * 1024;
const runMsMax = 60_000;

export const nodeShell: Shell = {
  output(command, done) {
    const options = {
      encoding: 'latin1',
      maxBuffer: outputBytesMax,
      timeout: runMsMax,
      killSignal: 'SIGKILL',
      windowsHide: true,
    } as const;
    const child = attempt(() =>
      builtin('node:child_process').exec(unicodeText(command), options, (error, output) =>
        done(error === null ? output : commandFailure(error)),
      ),
    );
    if (child instanceof Failure) setImmediate(done, child);
    else child.stdin?.end();
  },
};

/** Converts the error without using Node's message, which quotes the command's standard error. */
function commandFailure(error: ExecException): Failure {
  if (typeof error.code === 'string') return failureOf(error);
  if (error.killed === true) return new Failure('ETIMEDOUT', `timed out after ${runMsMax} ms`);
  return new Failure('ECHILD', `exited with ${error.signal ?? `status ${error.code}`}`);
}
