/** Finds the existing keys that a request declares it may write, before it runs. */
import { type Command, commandFlags } from '../command.ts';
import type { Engine } from '../engine.ts';
import { findKeys, KeyPositions, type Request } from '../registry/key-specs.ts';
import type { Session } from '../session.ts';

/** The records of the keys, or `all` for a command on whole databases. */
export type WrittenKeys = readonly number[] | 'all';

const databaseCommands = new Set(['flushall', 'flushdb', 'swapdb']);
const positions = new KeyPositions();

export function mayWriteKeys({ flags, group, isWrite, name }: Command): boolean {
  return (
    isWrite || name === 'exec' || (group === 'scripting' && (flags & commandFlags.readonly) === 0)
  );
}

export function writtenKeys(
  { keyspace }: Engine,
  { database, transaction }: Session,
  request: Request & { readonly command: Command },
): WrittenKeys {
  const queue = request.command.name === 'exec' ? transaction?.queue : undefined;
  const db = keyspace.databases[database];
  const refs: number[] = [];
  for (let i = 0; i < (queue?.length ?? 1); i++) {
    const part = queue?.at(i) ?? request;
    const { bounds, bytes, command } = part;
    if (databaseCommands.has(command.name)) return 'all';
    if (!mayWriteKeys(command)) continue;
    findKeys(command, part, positions);
    for (let k = 0; k < positions.count; k++) {
      const at = 2 * positions.indexes[k];
      const ref = db.find(bytes, bounds[at], bounds[at + 1]);
      if (ref !== 0) refs.push(ref);
    }
  }
  return refs;
}
