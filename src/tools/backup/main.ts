/**
 * `starling-backup`: makes, lists, checks and restores backups. `usage.ts` describes the command
 * line.
 */

import { Failure } from '../../common/platform/failure.ts';
import type { Platform } from '../../common/platform/platform.ts';
import { targetSecond } from '../../server/services/backup/target-time.ts';
import { Exit, printError } from '../cli/output.ts';
import { answersQuestion } from '../cli/usage.ts';
import { UsageError } from '../cli/usage-error.ts';
import { refusal, required } from '../client/refusal.ts';
import { changes } from './changes.ts';
import { check } from './check.ts';
import { choose } from './choose.ts';
import type { StartServer } from './context.ts';
import { list } from './list.ts';
import { now } from './now.ts';
import { parseOptions } from './options.ts';
import { Report } from './report.ts';
import { restore } from './restore.ts';
import { run } from './run.ts';
import { usage } from './usage.ts';

/** Returns the exit code. The arguments hold one character per byte. */
export async function main(
  platform: Platform,
  args: readonly string[],
  startServer: StartServer,
): Promise<number> {
  if (args.length === 0) {
    printError(usage.trimEnd());
    return 1;
  }
  if (args.slice(0, 2).some((word) => answersQuestion('starling-backup', usage, word))) return 0;
  const report = new Report(args.includes('--json'));
  try {
    const options = parseOptions(args);
    const command = { changes, check, choose, list, now, restore, run }[options.command];
    const sinceSecond = required(targetSecond(platform.clock, options.since));
    if (options.since !== '' && sinceSecond === undefined)
      throw refusal('--since needs a time in the past');
    return await command({ platform, options, report, sinceSecond, startServer });
  } catch (error) {
    if (error instanceof Exit) return error.code;
    if (error instanceof Failure || error instanceof UsageError) {
      return report.finish({}, error.message);
    }
    throw error;
  }
}
