/**
 * Joins arguments into a Windows command line, following the Microsoft C runtime's parsing rules: a
 * backslash is literal unless it precedes a quotation mark.
 */
export function commandLine(words: readonly string[]): string {
  return words.map(quoted).join(' ');
}

function quoted(word: string): string {
  if (word !== '' && !/[ \t\r\n"]/.test(word)) return word;
  const inside = word.replace(/(\\*)("|$)/g, (_, slashes, mark) => {
    return slashes + slashes + (mark === '' ? '' : '\\"');
  });
  return `"${inside}"`;
}
