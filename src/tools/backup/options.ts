/** Parses the command line of `starling-backup`. All values hold one character per byte. */
import { isChangeId } from '../../server/services/backup/change-search.ts';
import { UsageError } from '../cli/usage-error.ts';
import { refusal } from '../client/refusal.ts';
import { checkedTlsRows, type TlsOptions } from '../client/tls-options.ts';
import { type ParsedOptions, parseToolOptions } from '../parse-options.ts';

const commands = ['run', 'now', 'list', 'changes', 'check', 'choose', 'restore'] as const;
type Command = (typeof commands)[number];

/** An empty string means that the option was not given. */
export interface Options {
  readonly command: Command;
  readonly destination: string;
  /** With `--into`, all operands: one destination, or RDB files. */
  readonly sources: readonly string[];
  /** The directory to restore to. */
  readonly directory: string;
  readonly from: readonly string[];
  readonly name: string;
  /** Configuration directives for the replicas that `starling-backup run` starts. */
  readonly directives: Readonly<Record<string, string>>;
  readonly to: string;
  readonly before: string;
  readonly since: string;
  readonly identity: string;
  readonly into: string;
  readonly keys: readonly string[];
  readonly patterns: readonly string[];
  readonly database: number | undefined;
  readonly shard: string;
  /** The number of changes to list. */
  readonly limit: number;
  readonly replaces: boolean;
  readonly keepsExpired: boolean;
  readonly isDryRun: boolean;
  readonly allowsGaps: boolean;
  readonly user: string;
  readonly sentinelGroup: string;
  readonly tls: TlsOptions;
}

const switches = ['--replace', '--keep-expired', '--dry-run', '--allow-gaps', '--json'];
/** Options of `restore` that have no meaning without `--into`. */
const intoOptions = [
  '--only',
  '--match',
  '--db',
  '--shard',
  '--replace',
  '--keep-expired',
  '--dry-run',
];
/** `list` and `check` accept the options of a restore, and ignore those that they do not need. */
const readOptions = [
  '--identity',
  '--json',
  '--allow-gaps',
  '--to',
  '--before',
  '--into',
  '--user',
];
const optionsOf: Readonly<Record<Command, readonly string[]>> = {
  run: ['--from', '--to', '--name', '--user', '--sentinel'],
  now: ['--user', '--sentinel', '--json'],
  list: readOptions,
  changes: ['--only', '--match', '--db', '--to', '--since', '--limit', '--identity', '--json'],
  check: readOptions,
  choose: ['--json'],
  restore: [...readOptions, ...intoOptions, '--since', '--sentinel'],
};
const defaultLimit = '20';
const directivePattern =
  /^--(?:backup-(?!to$|name$)[a-z0-9-]+|rdb-[a-z]+-(?:check|limit)|http-port|http-bind|loglevel)$/;

/** Throws a Failure for a command line that is not valid. */
export function parseOptions([first, ...args]: readonly string[]): Options {
  const command = commands.find((name) => name === first);
  if (command === undefined) throw misuse(`Unknown command '${first}'`);
  const { operands, tls, values } = splitWords(command, args);
  const last = (name: string): string => values.get(name)?.at(-1) ?? '';
  checkOperands(command, operands, values);
  const database = last('--db');
  if (!/^\d{0,9}$/.test(database)) throw misuse(`Invalid database number '${database}'`);
  const limit = last('--limit') || defaultLimit;
  if (!/^[1-9]\d{0,4}$/.test(limit)) throw misuse('--limit must be between 1 and 99999');
  const directives = [...values.keys()].filter((name) => directivePattern.test(name));
  return {
    command,
    destination: command === 'run' ? last('--to') : operands[0],
    sources: values.has('--into') ? operands : operands.slice(0, 1),
    directory: operands[1] ?? '',
    from: command === 'now' ? operands : (values.get('--from') ?? []),
    name: last('--name'),
    directives: Object.fromEntries(directives.map((name) => [name.slice(2), last(name)])),
    to: last('--to'),
    before: last('--before'),
    since: last('--since'),
    identity: last('--identity'),
    into: last('--into'),
    keys: values.get('--only') ?? [],
    patterns: values.get('--match') ?? [],
    database: database === '' ? undefined : Number(database),
    shard: last('--shard'),
    limit: Number(limit),
    replaces: values.has('--replace'),
    keepsExpired: values.has('--keep-expired'),
    isDryRun: values.has('--dry-run'),
    allowsGaps: values.has('--allow-gaps'),
    user: last('--user'),
    sentinelGroup: last('--sentinel'),
    tls,
  };
}

function splitWords(command: Command, args: readonly string[]): ParsedOptions {
  const given = command === 'run' ? args.map((word) => word.split('=', 1)[0]) : [];
  const rows = [...optionsOf[command], ...given.filter((name) => directivePattern.test(name))].map(
    (name) => ({ names: [name], value: switches.includes(name) ? undefined : 'value' }),
  );
  let parsed: ParsedOptions;
  try {
    parsed = parseToolOptions(args, rows);
  } catch (error) {
    throw error instanceof UsageError ? misuse(error.message) : error;
  }
  const { tls, values } = parsed;
  // An unset shell variable, as in `--to "$TIME"`, would silently select the latest data.
  for (const { names, value } of [...rows, ...checkedTlsRows]) {
    if (value === undefined || names[0] === '--only' || !values.get(names[0])?.includes(''))
      continue;
    throw misuse(`Option ${names[0]} requires a value.`);
  }
  if (tls.key !== '' && tls.certificate === '') {
    throw misuse(
      '--key is the private key for TLS and requires --cert. To restore one key, use --only',
    );
  }
  return parsed;
}

function checkOperands(
  command: Command,
  operands: readonly string[],
  values: ParsedOptions['values'],
): void {
  const isInto = values.has('--into');
  const count = command === 'run' ? 0 : command === 'restore' && !isInto ? 2 : 1;
  const takesFiles = command === 'restore' && isInto;
  if (operands.length > count && !takesFiles)
    throw misuse(`Unexpected argument '${operands[count]}'`);
  if (command === 'run') {
    if (!values.has('--from') || !values.has('--to')) throw misuse('run requires --from and --to');
    return;
  }
  if (operands.length === 0) {
    throw misuse(`${command} requires ${command === 'now' ? 'a URL' : 'a destination'}`);
  }
  if (command === 'changes') return;
  const before = values.get('--before')?.at(-1);
  if (values.has('--since') && (before === undefined || isChangeId(before))) {
    throw misuse('--since requires --before COMMAND');
  }
  const intoOption = intoOptions.find((name) => values.has(name));
  if (intoOption !== undefined && !isInto) throw misuse(`${intoOption} requires --into`);
  if (operands.length < count) throw misuse('restore requires a directory or --into');
  const keyOption = ['--db', '--shard', '--replace'].find((name) => values.has(name));
  if (keyOption !== undefined && !values.has('--only') && !values.has('--match')) {
    throw misuse(`${keyOption} requires --only or --match. Use --match '*' to select all keys`);
  }
}

function misuse(message: string): unknown {
  return refusal(`${message}\nRun starling-backup --help for usage.`);
}
