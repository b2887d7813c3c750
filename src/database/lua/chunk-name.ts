/**
 * Formats a chunk's name for messages. A name that starts with `@` is a file name. A name that
 * starts with `=` is shown as is, without the `=`. Any other name is the source text of the chunk.
 */

/** The space available for the name in syntax errors and in run-time errors. */
export const nameLengthMax = { syntax: 80, run: 60 } as const;

export function chunkName(name: string, lengthMax: number): string {
  if (name[0] === '=') return name.slice(1, lengthMax);
  if (name[0] === '@') {
    const room = lengthMax - " '...' ".length - 1;
    return name.length - 1 > room ? `...${name.slice(-room)}` : name.slice(1);
  }
  const room = lengthMax - ' [string "..."] '.length - 1;
  const line = name.split(/[\n\r\0]/, 1)[0].slice(0, room);
  const isCut = name.length > line.length && name[line.length] !== '\0';
  return `[string "${line}${isCut ? '...' : ''}"]`;
}
