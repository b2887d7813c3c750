/** The doctor's report as text. */

import { listed } from '../../common/replies/units.ts';
import { conclusionOf, eventTitles, type Report } from './rules/report.ts';

const namesMax = 8;

export function linesOf(report: Report, notes: readonly string[]): string[] {
  const { findings, notChecked, now, predictions, summary } = report;
  const paragraphs = [
    [now.text, summary],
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
    [...notes, conclusionOf(report)],
  ];
  return paragraphs.flatMap((lines) => (lines.length === 0 ? [] : ['', ...lines])).slice(1);
}
