/** The doctor's report as text. */
import { eventTitles, type Report } from '../../doctor/report.ts';
import { counted, listed } from '../../replies/units.ts';

const namesMax = 8;

export function linesOf(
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
