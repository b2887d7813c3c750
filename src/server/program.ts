/** Command-line options that do not start a server: version, usage and system checks. */

import type { Host } from '../common/platform/host.ts';
import { gitDirty, gitSha, redisVersion, starlingVersion } from '../database/engine/version.ts';
import type { LaunchOptions } from './launch.ts';
import { checkReport } from './system-checks.ts';

/** The text for standard output and standard error, and the exit code. */
export interface ProgramAnswer {
  readonly output: string;
  readonly complaint: string;
  readonly code: 0 | 1;
}

const usage = `Usage: starling-server [/path/to/redis.conf] [options] [-]
       starling-server - (read config from stdin)
       starling-server -v or --version
       starling-server -h or --help
       starling-server --check-system
       starling-server /path/to/redis.conf [options] --check-config
       starling-server /path/to/sentinel.conf --sentinel

Any configuration directive can be given as an option, prefixed with two dashes. Options override
the configuration file.

Examples:
       starling-server (with the default configuration)
       echo 'maxmemory 128mb' | starling-server -
       starling-server /etc/redis/6379.conf
       starling-server --port 7777 --save "" --loglevel verbose
       starling-server /etc/redis/6379.conf --port 7777 -
`;

/**
 * If the arguments are an option that does not start a server, prints the result, exits and returns
 * true.
 */
export function isAnswered({ args, reportError, platform }: LaunchOptions): boolean {
  const answer = answerArguments(args, platform.host);
  if (answer === undefined) return false;
  if (answer.output !== '') platform.log.write(answer.output);
  reportError(answer.complaint);
  platform.host.exit(answer.code);
  return true;
}

/** Returns undefined if the arguments ask for a server to be started. */
export function answerArguments(args: readonly string[], host: Host): ProgramAnswer | undefined {
  switch (args[0]) {
    case '-v':
    case '--version':
      return { output: versionLine(host), complaint: '', code: 0 };
    case '-h':
    case '--help':
      return { output: '', complaint: usage, code: 1 };
    case '--check-system': {
      const { isGood, text } = checkReport(host);
      return { output: text, complaint: '', code: isGood ? 0 : 1 };
    }
    case '--test-memory':
      return { output: '', complaint: memoryAnswer(args), code: 1 };
    default:
      return undefined;
  }
}

/** Tools parse the version from this line, so all but the last field use Redis's format. */
function versionLine({ archBits }: Host): string {
  return (
    `Redis server v=${redisVersion} sha=${gitSha}:${gitDirty} malloc=starling-arena ` +
    `bits=${archBits} build=0 starling=${starlingVersion}`
  );
}

function memoryAnswer(args: readonly string[]): string {
  if (args.length !== 2) {
    return (
      'Please specify the amount of memory to test in megabytes.\n' +
      'Example: ./redis-server --test-memory 4096\n\n'
    );
  }
  return 'The memory test is not supported. Use memtester instead.\n';
}
