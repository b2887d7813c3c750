/** Parses the reply to CLIENT LIST, and finds the client of a slow command in it. */
import type { SlowCommand } from './slow-log.ts';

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

export type Sender = Pick<SlowCommand, 'address' | 'atMs' | 'client'>;

/** The slow log's times and the clients' ages are whole seconds. */
const roundingMs = 2000;

/**
 * Returns the clients that can have sent a command. The slow log has no client ID, a later client
 * may have the same port, and all clients of a Unix socket have the same address.
 */
export function sendersOf(rows: readonly ClientRow[], sender: Sender, nowMs: number): ClientRow[] {
  const isLater = (row: ClientRow): boolean =>
    nowMs - 1000 * Number(row.get('age')) > sender.atMs + roundingMs;
  const found = rows.filter((row) => row.get('addr') === sender.address && !isLater(row));
  const named = found.filter((row) => row.get('name') === sender.client);
  // A client may have changed its name since.
  return named.length > 0 || sender.address.endsWith(':0') ? named : found;
}
