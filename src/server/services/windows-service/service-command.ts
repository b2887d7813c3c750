/**
 * Parses the service options, which are the same as in the Windows versions of Redis:
 *
 *   --service-install redis.windows.conf --loglevel verbose
 *   --service-start --service-name cache
 *
 * The first argument selects the action. The other arguments, except `--service-name`, are passed
 * to the server.
 */
const actions = ['install', 'uninstall', 'start', 'stop', 'run'] as const;

export interface ServiceCommand {
  readonly action: (typeof actions)[number];
  readonly name: string;
  /** The server's arguments. */
  readonly args: readonly string[];
}

const nameDefault = 'Redis';
const nameLengthMax = 80;
/** Characters that are not allowed in the names of files and pipes. */
const forbidden = /[\\/:*?"<>|]/;

/**
 * Returns the parsed command, or an error message if it is invalid. Returns undefined if the
 * arguments are not a service command.
 */
export function parseServiceCommand(args: readonly string[]): ServiceCommand | string | undefined {
  const action = actions.find((known) => args[0] === `--service-${known}`);
  if (action === undefined) return undefined;
  const rest = args.slice(1);
  let name: string | undefined = nameDefault;
  const at = rest.indexOf('--service-name');
  if (at >= 0) [, name] = rest.splice(at, 2);
  if (name === undefined || name === '' || name.length > nameLengthMax || forbidden.test(name)) {
    return (
      `--service-name requires a name of at most ${nameLengthMax} characters, ` +
      'without any of \\ / : * ? " < > |'
    );
  }
  return { action, name, args: rest };
}
