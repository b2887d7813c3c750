/** `starling doctor`. Its discovery and rules are in `console/model/doctor/`. */
import { diagnose } from '../../console/model/doctor/diagnosis.ts';
import { eventTitles, type Report, type Rule, rules } from '../../console/model/doctor/report.ts';
import { survey } from '../../console/model/doctor/survey.ts';
import { listed } from '../../console/model/topology-findings.ts';
import { counted } from '../../console/model/units.ts';
import { UsageError } from '../cli/usage-error.ts';
import { type CommandLine, inspect, type Result } from '../inspection/command-line.ts';
import { checkMigration } from './migration.ts';
import { socketTransport } from './transport.ts';

const description = `\
Finds the deployment of any Starling, Redis or Valkey server or Sentinel. Reports what would
happen if a server or machine failed or restarted now, and how to fix it. Changes nothing.`;

const rows = [{ names: ['--ignore'], value: 'rule,...', help: 'Do not report these rules.' }];
const namesMax = 8;

export function main(args: readonly string[]): Promise<number> {
  return inspect({ name: 'doctor', description, passwords: [undefined], rows, run }, args);
}

async function run({ options, targets: [{ address, login }] }: CommandLine): Promise<Result> {
  const ignored = (options.get('--ignore') ?? []).flatMap((list) => list.split(',')).map(ruleNamed);
  const transport = socketTransport(login);
  const found = await survey(transport, address);
  const diagnosis = diagnose(found, ignored);
  const migration = await checkMigration(
    transport,
    ignored.includes('migration') ? [] : found.nodes,
  );
  const findings = [...diagnosis.findings, ...migration.findings];
  const notChecked = [...diagnosis.notChecked, ...migration.notChecked];
  const report = { ...diagnosis, findings, notChecked, notes: migration.notes };
  const status = findings.length > 0 ? 'failed' : notChecked.length > 0 ? 'incomplete' : 'passed';
  return { status, json: report, lines: linesOf(report, migration.notes) };
}

function ruleNamed(name: string): Rule {
  const rule = rules.find((one) => one === name);
  if (rule === undefined) throw new UsageError(`--ignore takes these rules: ${rules.join(', ')}.`);
  return rule;
}

function linesOf(
  { findings, notChecked, predictions, summary }: Report,
  notes: readonly string[],
): string[] {
  const problems = findings.filter(({ level }) => level === 'bad').length;
  const total =
    findings.length > 0
      ? `${counted(problems, 'problem')}, ${counted(findings.length - problems, 'warning')}.`
      : `No problems found${notChecked.length > 0 ? ', but not everything was checked' : ''}.`;
  const paragraphs = [
    [summary],
    ...Object.entries(eventTitles).map(([event, title]) => [
      `${title}:`,
      ...predictions
        .filter((one) => one.event === event)
        .map(({ subjects, text }) => `  ${listed(subjects, namesMax)}: ${text}`),
    ]),
    findings.flatMap(({ fix, level, nodes, rule, text }) => [
      `${level === 'bad' ? 'PROBLEM' : 'WARNING'} [${rule}] ${listed(nodes, namesMax)}`,
      `  ${text}`,
      `  Fix: ${fix}`,
    ]),
    notChecked.flatMap(({ nodes, reason, rules: names }) => [
      `NOT CHECKED [${names.join(', ') || 'all rules'}] ${listed(nodes, namesMax)}`,
      `  ${reason}`,
    ]),
    [...notes, total],
  ];
  return paragraphs.flatMap((lines) => (lines.length === 0 ? [] : ['', ...lines])).slice(1);
}
