/** Parses the reply to CLIENT LIST. */

export type ClientRow = ReadonlyMap<string, string>;

/** Splitting at spaces is safe, because the server rejects client names that contain spaces. */
export function readClients(text: string): ClientRow[] {
  const lines = text.split('\n').filter((line) => line !== '');
  return lines.map(
    (line) =>
      new Map(
        line.split(' ').map((part): [string, string] => {
          const sign = part.indexOf('=');
          return [part.slice(0, sign), part.slice(sign + 1)];
        }),
      ),
  );
}
