/** Text, hex and JSON views of a string value. */

export const stringPageBytes = 32_768;
/** A character that begins on a page has at most this many bytes on the next one. */
export const overhangBytes = 3;
const columns = 16;

/**
 * Returns the characters that begin on a page. `bytes` are the page, which begins at `start`, and
 * its overhang.
 */
export function textPage(bytes: string, start: number): string {
  const boundary = (at: number): number =>
    at + (/^[\x80-\xbf]*/.exec(bytes.slice(at, at + overhangBytes))?.[0].length ?? 0);
  return bytes.slice(start === 0 ? 0 : boundary(0), boundary(stringPageBytes));
}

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
