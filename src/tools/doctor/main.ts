/** `starling doctor`. Its discovery and rules are in `src/tools/doctor/rules/`. */

import { UsageError } from '../cli/usage-error.ts';
import { addressRows, type CommandLine, inspect, type Result } from '../inspection/command-line.ts';
import { checkMigration } from './migration.ts';
import { linesOf } from './report-text.ts';
import { diagnose } from './rules/diagnosis.ts';
import { type Rule, rules } from './rules/report.ts';
import { survey } from './rules/survey.ts';
import { stallNotes } from './stalls.ts';
import { socketTransport } from './transport.ts';

const description = `\
Finds the deployment of any Starling, Redis or Valkey server or Sentinel. Reports what would
happen if a server or machine failed or restarted now, and how to fix it. Changes nothing.`;

const rows = [
  { names: ['--ignore'], value: 'rule,...', help: 'Do not report these rules.' },
  { names: ['--sentinel'], value: 'name', help: 'Check only this primary of the Sentinels.' },
  ...addressRows,
];

export function main(args: readonly string[]): Promise<number> {
  return inspect({ name: 'doctor', description, passwords: [undefined], rows, run }, args);
}

async function run({ options, targets: [{ address, login }] }: CommandLine): Promise<Result> {
  const ignored = (options.get('--ignore') ?? []).flatMap((list) => list.split(',')).map(ruleNamed);
  const transport = socketTransport(login);
  const found = await survey(transport, address, options.get('--sentinel')?.at(-1));
  const diagnosis = diagnose(found, ignored);
  const migration = await checkMigration(
    transport,
    ignored.includes('migration') ? [] : found.nodes,
  );
  const findings = [...diagnosis.findings, ...migration.findings];
  const notChecked = [...diagnosis.notChecked, ...migration.notChecked];
  const notes = [...(await stallNotes(transport, found.nodes)), ...migration.notes];
  const report = { ...diagnosis, findings, notChecked, notes };
  const isIncomplete = notChecked.some(({ isOptional }) => !isOptional);
  const status = findings.length > 0 ? 'failed' : isIncomplete ? 'incomplete' : 'passed';
  return { status, json: report, lines: linesOf(report, notes) };
}

function ruleNamed(name: string): Rule {
  const rule = rules.find((one) => one === name);
  if (rule === undefined) throw new UsageError(`--ignore takes these rules: ${rules.join(', ')}.`);
  return rule;
}
