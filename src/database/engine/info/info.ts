/**
 * Builds the INFO reply: sections of `name:value` lines. Each component supplies its own section;
 * this file selects the requested sections and joins them.
 *
 *   # Server\r\n
 *   redis_version:8.8.0\r\n
 *   …
 *   \r\n                      between two sections
 *   # Clients\r\n
 */
import { asciiLower } from '../../../common/base/ascii.ts';

export interface InfoSection {
  /** The lower-case names that select this section. */
  readonly names: readonly string[];
  readonly title: string;
  /**
   * Determines which requests include the section. Plain INFO includes the `default` sections, and
   * `INFO all` adds the `all` sections. A `named` section appears only when requested by name.
   */
  readonly shown: 'default' | 'all' | 'named';
  readonly fields: () => readonly InfoField[];
}

export type InfoField = readonly [name: string, value: string | number];

/**
 * `words` are the requested section names, which are case-insensitive. An empty list selects the
 * default sections.
 */
export function infoText(sections: readonly InfoSection[], words: readonly string[]): string {
  return selected(sections, words).map(sectionText).join('\r\n');
}

function selected(sections: readonly InfoSection[], words: readonly string[]): InfoSection[] {
  if (words.length === 0) return sections.filter(({ shown }) => shown === 'default');
  const asked = new Set(words.map(asciiLower));
  const isAll = asked.has('all') || asked.has('everything');
  return sections.filter(({ names, shown }) => {
    if (names.some((name) => asked.has(name))) return true;
    if (shown === 'named') return false;
    return isAll || (shown === 'default' && asked.has('default'));
  });
}

/** A section as it was last formatted. */
interface Formatted {
  fields: readonly InfoField[];
  readonly lines: string[];
  text: string;
}

const formatted = new WeakMap<InfoSection, Formatted>();

/**
 * Formatting takes a third of INFO's time, and few values change between two calls. All values are
 * read each time, and a line is reused only if its name and value are the same.
 */
function sectionText(section: InfoSection): string {
  const fields = section.fields();
  const latest = formatted.get(section) ?? { fields: [], lines: [], text: '' };
  if (latest.text === '') formatted.set(section, latest);
  const { fields: before, lines } = latest;
  let isSame = latest.text !== '' && fields.length === before.length;
  for (let i = 0; i < fields.length; i++) {
    const field = fields[i];
    if (i < before.length && field[0] === before[i][0] && field[1] === before[i][1]) continue;
    // Unlike concatenation, `join` returns a flat string, which is cheap to copy again.
    lines[i] = [field[0], ':', field[1], '\r\n'].join('');
    isSame = false;
  }
  if (isSame) return latest.text;
  lines.length = fields.length;
  latest.fields = fields.slice();
  latest.text = `# ${section.title}\r\n${lines.join('')}`;
  return latest.text;
}

const unit = 1024;
const units = ['', 'K', 'M', 'G', 'T', 'P'];

/** Formats a byte count for humans: `512B`, `1.50K`, `2.00G`. */
export function humanBytes(bytes: number): string {
  if (bytes < unit) return `${bytes}B`;
  let power = 0;
  let value = bytes;
  while (value >= unit && power < units.length - 1) {
    value /= unit;
    power++;
  }
  return `${value.toFixed(2)}${units[power]}`;
}

/** Formats a percentage with two decimals. */
export function percent(part: number, whole: number): string {
  return (whole === 0 ? 0 : (part * 100) / whole).toFixed(2);
}

/** Formats a ratio with two decimals; 0 if the divisor is 0. */
export function ratio(part: number, whole: number): string {
  return (whole === 0 ? 0 : part / whole).toFixed(2);
}
