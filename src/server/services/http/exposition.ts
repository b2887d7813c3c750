/**
 * The text that Prometheus reads: metric families, each with its help text, type and samples. In
 * OpenMetrics a counter's name must end in `_total`. A counter without that suffix is declared as
 * `unknown` instead of being renamed, so that every metric has the same name in OpenMetrics and in
 * the Prometheus text format.
 *
 * (1) The text is always valid UTF-8, and no series appears twice. This matters because labels can
 *     hold any bytes that a client chose, and Prometheus drops a whole scrape for one invalid line.
 */
import { isUnicode } from '../../../common/base/byte-text.ts';
import { helpOf } from './metric-help.ts';

export type Family = 'gauge' | 'counter' | 'summary' | 'histogram';

export type Labels = Readonly<Record<string, string>>;

interface Lines {
  readonly kind: Family;
  /** Values keyed by series, that is, by the metric name with its labels. */
  readonly samples: Map<string, number>;
}

export class Exposition {
  readonly isOpenMetrics: boolean;
  readonly #families = new Map<string, Lines>();

  constructor(isOpenMetrics: boolean) {
    this.isOpenMetrics = isOpenMetrics;
  }

  add(name: string, kind: Family, value: number, labels: Labels = {}): void {
    this.sample(name, kind, name, value, labels);
  }

  /** Adds a sample whose name differs from its family's, as in a summary or a histogram. */
  sample(family: string, kind: Family, name: string, value: number, labels: Labels): void {
    let lines = this.#families.get(family);
    if (lines === undefined) {
      lines = { kind, samples: new Map() };
      this.#families.set(family, lines);
    }
    const series = name + labelText(labels);
    const earlier = kind === 'counter' ? (lines.samples.get(series) ?? 0) : 0;
    lines.samples.set(series, earlier + value);
  }

  get text(): string {
    const { isOpenMetrics } = this;
    const parts: string[] = [];
    for (const [name, { kind, samples }] of this.#families) {
      const [family, type] = isOpenMetrics && kind === 'counter' ? openCounter(name) : [name, kind];
      parts.push(`# HELP ${family} ${helpOf(name)}\n# TYPE ${family} ${type}\n`);
      for (const [series, value] of samples) parts.push(`${series} ${numberText(value)}\n`);
    }
    if (isOpenMetrics) parts.push('# EOF\n');
    return parts.join('');
  }
}

function openCounter(name: string): readonly [string, string] {
  return name.endsWith('_total') ? [name.slice(0, -'_total'.length), 'counter'] : [name, 'unknown'];
}

function labelText(labels: Labels): string {
  const pairs = Object.entries(labels).map(([name, value]) => `${name}="${escaped(value)}"`);
  return pairs.length === 0 ? '' : `{${pairs.join(',')}}`;
}

function escaped(value: string): string {
  const hex = (byte: string): string => `\\x${byte.charCodeAt(0).toString(16)}`;
  const valid = isUnicode(value) ? value : value.replace(/[\x80-\xff]/g, hex);
  return valid.replaceAll('\\', '\\\\').replaceAll('"', '\\"').replaceAll('\n', '\\n');
}

function numberText(value: number): string {
  if (Number.isFinite(value)) return String(value);
  return Number.isNaN(value) ? 'NaN' : `${value > 0 ? '+' : '-'}Inf`;
}
