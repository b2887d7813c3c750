/**
 * Wraps overlong comment lines, which the formatter leaves alone. Only paragraphs with such a line
 * are changed. Diagrams and tables (lines with consecutive spaces or a vertical bar) and code are
 * preserved. `format.ts` applies this to files.
 */
import { limits } from './layers.ts';

/** Matches a line of a block comment or a whole-line comment: indent, marker and text. */
const commentLine = /^(\s*)(\*|\/\/) (\S.*)$/;
const oneLiner = /^(\s*)\/\*\* (.*) \*\/$/;
/** A list item or a tag starts a new paragraph. */
const begins = /^(?:\(\d+\)|[-*] |@)/;
const itemMark = /^(?:\(\d+\)|[-*]) /;
const drawn = /\S {2,}\S|\|/;

interface Paragraph {
  readonly prefix: string;
  readonly texts: string[];
}

export function wrapComments(text: string): string {
  const lines = text.split('\n').flatMap(openOneLiner);
  const wrapped: string[] = [];
  for (let i = 0; i < lines.length;) {
    const paragraph = paragraphAt(lines, i);
    if (paragraph === undefined) {
      wrapped.push(lines[i] ?? '');
      i++;
    } else {
      wrapped.push(...wrapParagraph(paragraph));
      i += paragraph.texts.length;
    }
  }
  return wrapped.join('\n');
}

/** Expands an overlong one-line doc comment into a block. */
function openOneLiner(line: string): string[] {
  const [, indent = '', text = ''] = oneLiner.exec(line) ?? [];
  if (line.length <= limits.lineColumns || text === '') return [line];
  return [`${indent}/**`, `${indent} * ${text}`, `${indent} */`];
}

function paragraphAt(lines: readonly string[], start: number): Paragraph | undefined {
  const [, indent, marker, first] = commentLine.exec(lines[start] ?? '') ?? [];
  if (indent === undefined || marker === undefined || first === undefined) return undefined;
  const prefix = `${indent}${marker} `;
  const texts = [first];
  const next = prefix + hangingIndent(first);
  for (let i = start + 1; i < lines.length; i++) {
    const line = lines[i] ?? '';
    const text = line.startsWith(next) ? line.slice(next.length) : '';
    if (!/^\S/.test(text) || begins.test(text) || drawn.test(text)) break;
    texts.push(text);
  }
  return { prefix, texts };
}

/** Returns the indent for the continuation lines of a list item. */
function hangingIndent(first: string): string {
  return ' '.repeat(itemMark.exec(first)?.[0].length ?? 0);
}

function wrapParagraph({ prefix, texts }: Paragraph): string[] {
  const columns = limits.lineColumns - prefix.length;
  const hanging = hangingIndent(texts[0] ?? '');
  const present = texts.map((text, i) => (i === 0 ? text : hanging + text));
  const isShort = present.every((text) => text.length <= columns);
  if (isShort || drawn.test(texts[0] ?? '')) return present.map((text) => prefix + text);
  const lines: string[] = [];
  let line = '';
  for (const word of texts.join(' ').split(' ')) {
    if (line !== '' && line.length + 1 + word.length > columns) {
      lines.push(line);
      line = hanging + word;
    } else line = line === '' ? word : `${line} ${word}`;
  }
  return [...lines, line].map((each) => prefix + each);
}
