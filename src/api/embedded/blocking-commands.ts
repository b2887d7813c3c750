/** Recognizes the commands that may wait forever. */

const pops = /^b(?:[lr]pop|rpoplpush|[lz]mpop|lmovem?|zmove|zpopm(?:ax|in))$/i;
const streamReads = /^xread(?:group)?$/i;

/** Returns true if the command waits until a key has data. */
export function waitsForKey(words: readonly unknown[]): boolean {
  const name = words[0];
  if (!beginsWith(name, 'b') && !beginsWith(name, 'x')) return false;
  return pops.test(name) || (streamReads.test(name) && words.some(isBlockOption));
}

/** Returns true if the command waits for the earlier writes of its own connection. */
export function waitsForWrites([name]: readonly unknown[]): boolean {
  return beginsWith(name, 'w') && /^wait(?:aof)?$/i.test(name);
}

/** Spares most calls the regular expressions. */
function beginsWith(name: unknown, letter: string): name is string {
  return typeof name === 'string' && (name.charCodeAt(0) | 0x20) === letter.charCodeAt(0);
}

/** A key or group with this name matches too. That command only takes the slower way. */
function isBlockOption(word: unknown): boolean {
  const text = word instanceof Uint8Array ? String.fromCharCode(...word.subarray(0, 6)) : word;
  return typeof text === 'string' && /^block$/i.test(text);
}
