/**
 * The command line and the exit codes of `starling doctor` and `starling compare`.
 *
 * (1) No message quotes a URL or an option's value, because it may contain a password.
 */
import { byteText } from '../../base/byte-text.ts';
import { cliVariable } from '../cli/exact-words.ts';
import { Exit, print, printError } from '../cli/output.ts';
import { UsageError } from '../cli/usage-error.ts';
import type { Login } from '../client/login.ts';
import { defaultTlsOptions, type TlsOptions, tlsRows } from '../client/tls-options.ts';
import { parseUri } from '../client/uri.ts';
import { optionHint } from '../option-hint.ts';

export interface OptionRow {
  readonly names: readonly string[];
  /** Undefined if the option takes no value. */
  readonly value?: string;
  readonly help: string;
}

export interface Target {
  readonly address: string;
  readonly login: Login;
  readonly database?: number | undefined;
}

export interface CommandLine {
  readonly targets: readonly Target[];
  /** The values of each option that was given. */
  readonly options: ReadonlyMap<string, readonly string[]>;
}

const exitCodes = { passed: 0, failed: 1, error: 2, incomplete: 3 } as const;

export interface Result {
  readonly status: 'passed' | 'failed' | 'incomplete';
  readonly json: object;
  readonly lines: readonly string[];
}

export interface Inspection {
  readonly name: string;
  readonly description: string;
  /** For each URL, a password that takes precedence over REDISCLI_AUTH. */
  readonly passwords: readonly (string | undefined)[];
  readonly rows: readonly OptionRow[];
  run(commandLine: CommandLine): Promise<Result>;
}

const commonRows: readonly OptionRow[] = [
  { names: ['--json'], help: 'Print the result as JSON.' },
  { names: ['--user'], value: 'name', help: 'ACL user, if the URL names none.' },
  ...tlsRows,
];

/** Returns the exit code. The arguments hold one character per byte. */
export async function inspect(tool: Inspection, args: readonly string[]): Promise<number> {
  const isJson = args.includes('--json');
  try {
    if (args.includes('--help') || args.includes('-h')) {
      print(usageOf(tool));
      return 0;
    }
    const { json, lines, status } = await tool.run(parse(tool, args));
    const text = isJson ? JSON.stringify({ status, ...json }) : lines.map(printable).join('\n');
    print(byteText(`${text}\n`));
    return exitCodes[status];
  } catch (error) {
    if (error instanceof Exit) return error.code;
    if (!(error instanceof Error || error instanceof UsageError)) throw error;
    if (isJson) print(byteText(`${JSON.stringify({ status: 'error', error: error.message })}\n`));
    else printError(byteText(`starling ${tool.name}: ${printable(error.message)}`));
    return exitCodes.error;
  }
}

/** Keeps text from a server from controlling the terminal. */
function printable(line: string): string {
  return line.replace(/\p{Cc}/gu, ' ');
}

function usageOf({ description, name, passwords, rows }: Inspection): string {
  const options = [...rows, ...commonRows].map(
    ({ help, names, value }) => `  ${`${names[0]} ${value ? `<${value}>` : ''}`.padEnd(27)}${help}`,
  );
  return `Usage: starling ${name}${' URL'.repeat(passwords.length)} [OPTIONS]

${description}

A URL is redis://[[USER]:PASSWORD@]HOST[:PORT], rediss://... for TLS, or HOST:PORT.
The password can also be in REDISCLI_AUTH, and that of the Sentinels in STARLING_SENTINEL_AUTH.

${options.join('\n')}

Exit codes: 0 nothing found, 1 something found, 2 error, 3 nothing found but not all checked.
`;
}

function parse({ passwords, rows: own }: Inspection, args: readonly string[]): CommandLine {
  const rows = [...own, ...commonRows];
  const options = new Map<string, string[]>();
  const urls: string[] = [];
  const tls = defaultTlsOptions();
  for (let at = 0; at < args.length; at++) {
    const word = args[at];
    if (!word.startsWith('-')) {
      urls.push(word);
      continue;
    }
    const row = rows.find(({ names }) => names.includes(word));
    if (row === undefined) {
      throw new UsageError(
        `Unknown option ${/^--[\w-]*|^-.?/.exec(word)}.${optionHint(word, rows)}`,
      );
    }
    const value = row.value === undefined ? '' : args.at(++at);
    if (value === undefined) throw new UsageError(`${word} needs a value.`);
    options.set(word, [...(options.get(word) ?? []), value]);
    tlsRows.find((one) => one === row)?.apply({ tls }, value);
  }
  if (urls.length !== passwords.length) {
    throw new UsageError(
      `Expected ${passwords.length === 1 ? 'one URL' : 'two URLs'}. See --help.`,
    );
  }
  const user = options.get('--user')?.at(-1);
  const targets = urls.map((url, i) =>
    targetOf(url, { user, password: passwords[i] ?? cliVariable('AUTH'), tls }),
  );
  return { targets, options };
}

function targetOf(url: string, { password, tls, user }: Login & { tls: TlsOptions }): Target {
  if (/^(?:[./]|unix:)/.test(url)) {
    throw new UsageError(
      'Invalid URL. Use redis://HOST:PORT. For an embedded database, set its port option.',
    );
  }
  const parsed = parseUri(url.includes('://') ? url : `redis://${url}`);
  const { database, host = '', port = 6379 } = parsed;
  if (!/^[\w.:%-]+$/.test(host) || port < 1 || port > 65_535 || /@.*@/.test(url)) {
    throw new UsageError('Invalid URL. Use redis://HOST:PORT, and percent-encode any password.');
  }
  const login = {
    user: parsed.user || user,
    password: parsed.password ?? password,
    tls: { ...tls, isOn: tls.isOn || parsed.tls === true },
  };
  return { address: `${host}:${port}`, login, database };
}
