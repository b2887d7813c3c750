/** Hex and JSON views of a string value. */

const columns = 16;

/** Returns a hex dump: the offset, the bytes in hexadecimal, and their ASCII characters. */
export function hexLines(bytes: string, start: number): string[] {
  const lines: string[] = [];
  for (let at = 0; at < bytes.length; at += columns) {
    const part = bytes.slice(at, at + columns);
    const hex = [...part].map((byte) => byte.charCodeAt(0).toString(16).padStart(2, '0'));
    const left = hex.slice(0, 8).join(' ').padEnd(23);
    const right = hex.slice(8).join(' ').padEnd(23);
    const offset = (start + at).toString(16).padStart(8, '0');
    lines.push(`${offset}  ${left}  ${right}  ${part.replace(/[^\x20-\x7e]/g, '·')}`);
  }
  return lines;
}

const tokens = /"(?:[^"\\]|\\.)*"|[{}[\],:]|[^\s{}[\],:"]+/g;

/**
 * Indents a JSON object or array, or returns undefined for other text. Only whitespace between
 * tokens changes, so numbers keep all their digits.
 */
export function indentedJson(text: string): string | undefined {
  if (!/^\s*[{[]/.test(text)) return undefined;
  try {
    JSON.parse(text);
  } catch {
    return undefined;
  }
  let depth = 0;
  let out = '';
  let before = '';
  const line = (): string => `\n${'  '.repeat(depth)}`;
  for (const [token] of text.matchAll(tokens)) {
    const isEnd = token === '}' || token === ']';
    if (isEnd) depth--;
    const isAfterStart = before === '{' || before === '[';
    if ((isAfterStart && !isEnd) || (isEnd && !isAfterStart) || before === ',') out += line();
    out += token === ':' ? ': ' : token;
    if (token === '{' || token === '[') depth++;
    before = token;
  }
  return out;
}
