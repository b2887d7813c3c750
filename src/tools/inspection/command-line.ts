/**
 * The command line and the exit codes of `starling doctor` and `starling compare`.
 *
 * (1) No message quotes a URL or an option's value, because it may contain a password.
 */

import { byteText } from '../../common/base/byte-text.ts';
import { Failure } from '../../common/platform/failure.ts';
import { cliVariable } from '../cli/exact-words.ts';
import { Exit, print, printError } from '../cli/output.ts';
import { answersQuestion } from '../cli/usage.ts';
import { UsageError } from '../cli/usage-error.ts';
import { addressText } from '../client/address.ts';
import { type Defaults, parseEndpoint } from '../client/endpoint.ts';
import type { Login } from '../client/login.ts';
import { checkedTlsRows } from '../client/tls-options.ts';
import { parseToolOptions } from '../parse-options.ts';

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

/** For a tool that takes one URL. */
export const addressRows: readonly OptionRow[] = [
  { names: ['-h'], value: 'host', help: 'Host, instead of a URL.' },
  { names: ['-p'], value: 'port', help: 'Port, instead of a URL.' },
  { names: ['-s'], value: 'socket', help: 'Unix socket, instead of a URL.' },
];

const commonRows: readonly OptionRow[] = [
  { names: ['--json'], help: 'Print the result as JSON.' },
  { names: ['--user'], value: 'name', help: 'ACL user, if the URL names none.' },
];

/** Returns the exit code. The arguments hold one character per byte. */
export async function inspect(tool: Inspection, args: readonly string[]): Promise<number> {
  const isJson = args.includes('--json');
  try {
    // In redis-cli, `-h` with a value names the host.
    const words = args.filter(
      (word, i) =>
        word.startsWith('--') ||
        args.length === 1 ||
        (word === '-h' && (args[i + 1] ?? '-').startsWith('-')),
    );
    if (words.some((word) => answersQuestion(`starling-${tool.name}`, usageOf(tool), word)))
      return 0;
    const { json, lines, status } = await tool.run(parse(tool, args));
    const text = isJson ? JSON.stringify({ status, ...json }) : lines.map(printable).join('\n');
    print(byteText(`${text}\n`));
    return exitCodes[status];
  } catch (error) {
    if (error instanceof Exit) return error.code;
    if (!(error instanceof Error || error instanceof UsageError || error instanceof Failure))
      throw error;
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
  const options = [...rows, ...commonRows, ...checkedTlsRows].map(
    ({ help, names, value }) => `  ${`${names[0]} ${value ? `<${value}>` : ''}`.padEnd(27)}${help}`,
  );
  return `Usage: starling ${name}${' URL'.repeat(passwords.length)} [OPTIONS]

${description}

A URL is redis://[[USER]:PASSWORD@]HOST[:PORT], rediss://... for TLS, or HOST:PORT.
It can also be the path of a Unix socket, or the directory of an open embedded database.
The password can also be in REDISCLI_AUTH, and that of the Sentinels in STARLING_SENTINEL_AUTH.

${options.join('\n')}

Exit codes: 0 nothing found, 1 something found, 2 error, 3 nothing found but not all checked.
`;
}

function parse({ passwords, rows: own }: Inspection, args: readonly string[]): CommandLine {
  const { operands: urls, tls, values: options } = parseToolOptions(args, [...own, ...commonRows]);
  urls.push(...urlsOf(options));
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

/** Returns the URL that the options in `addressRows` stand for, if any is given. */
function urlsOf(options: CommandLine['options']): string[] {
  const [host, port, socket] = addressRows.map(({ names }) => options.get(names[0])?.at(-1));
  if (socket !== undefined) return [`unix://${socket}`];
  return (host ?? port) === undefined ? [] : [`${host ?? '127.0.0.1'}:${port ?? 6379}`];
}

function targetOf(url: string, defaults: Defaults): Target {
  const { address, database, login } = parseEndpoint(url, defaults);
  const password = login.user ? (login.password ?? '') : login.password || undefined;
  return { address: addressText(address), database, login: { ...login, password } };
}
