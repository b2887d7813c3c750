/** Finds the keys that a request declares it may write, before it runs. */
import type { Database } from '../../keyspace/database.ts';
import { type Command, commandFlags } from '../command.ts';
import type { Engine } from '../engine.ts';
import { findKeys, KeyPositions } from '../registry/key-specs.ts';
import type { Session } from '../session.ts';

/** A number for each key, or `all` for a command on whole databases. */
export type WrittenKeys = readonly number[] | 'all';

export type NumberOfKey = (db: Database, bytes: Uint8Array, start: number, end: number) => number;

const databaseCommands = new Set(['flushall', 'flushdb', 'swapdb']);
const positions = new KeyPositions();

export function mayWriteKeys({ flags, group, isWrite, name }: Command): boolean {
  return (
    isWrite || name === 'exec' || (group === 'scripting' && (flags & commandFlags.readonly) === 0)
  );
}

/** Returns true if other clients could miss the command's effect: it may write or publish. */
export function mayChangeData(command: Command): boolean {
  return mayWriteKeys(command) || (command.flags & commandFlags.mayReplicate) !== 0;
}

/** Returns the keys of the request in the context. */
export function writtenKeys(
  { context: { args }, keyspace }: Engine,
  { database, transaction }: Session,
  command: Command,
  numberOf: NumberOfKey,
): WrittenKeys {
  const queue = command.name === 'exec' ? transaction?.queue : undefined;
  const db = keyspace.databases[database];
  const keys: number[] = [];
  for (let i = 0; i < (queue?.length ?? 1); i++) {
    const part = queue?.at(i) ?? {
      command,
      bytes: args.bytes,
      bounds: args.bounds,
      count: args.count,
    };
    const { bounds, bytes } = part;
    if (databaseCommands.has(part.command.name)) return 'all';
    if (!mayWriteKeys(part.command)) continue;
    findKeys(part.command, part, positions);
    for (let k = 0; k < positions.count; k++) {
      const at = 2 * positions.indexes[k];
      keys.push(numberOf(db, bytes, bounds[at], bounds[at + 1]));
    }
  }
  return keys;
}
