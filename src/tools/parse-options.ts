/**
 * Parses the command lines of the tools that need not match a program of Redis.
 *
 * (1) No message quotes an option's value, because it may be a password.
 */
import { parseArgs } from 'node:util';
import { UsageError } from './cli/usage-error.ts';
import { checkedTlsRows, defaultTlsOptions, type TlsOptions } from './client/tls-options.ts';
import { optionHint, type Row } from './option-hint.ts';

export interface ParsedOptions {
  readonly operands: string[];
  /** The values of each option, by its name with dashes. An option without a value has ''. */
  readonly values: ReadonlyMap<string, readonly string[]>;
  readonly tls: TlsOptions;
}

/** Accepts the options of `own`, and those for TLS. Throws a `UsageError` for any other. */
export function parseToolOptions(args: readonly string[], own: readonly Row[]): ParsedOptions {
  const rows = [...own, ...checkedTlsRows];
  const types = rows.flatMap(({ names, value }) =>
    names.map((name) => [name.replace(/^--?/, ''), { type: value ? 'string' : 'boolean' }]),
  );
  const { positionals, tokens } = parseArgs({
    args: [...args],
    options: Object.fromEntries(types),
    strict: false,
    tokens: true,
  });
  const values = new Map<string, string[]>();
  const tls = defaultTlsOptions();
  for (const token of tokens) {
    if (token.kind !== 'option') continue;
    const { rawName: name, value } = token;
    const row = rows.find(({ names }) => names.includes(name));
    if (row === undefined) throw new UsageError(`Unknown option ${name}.${optionHint(name, rows)}`);
    if ((row.value === undefined) !== (value === undefined)) {
      throw new UsageError(`Option ${name} ${row.value ? 'requires a value' : 'takes no value'}.`);
    }
    values.set(name, [...(values.get(name) ?? []), value ?? '']);
    checkedTlsRows.find((one) => one === row)?.apply({ tls }, value ?? '');
  }
  return { operands: positionals, values, tls };
}
