/**
 * Finds the keys that a request declares it may write, before it runs. A script or a module's
 * command can write others too, so this decides only the order of commands that wait. The nested
 * commands that do the writing name their own keys.
 */
import { type Command, commandFlags } from '../command.ts';
import type { Engine } from '../engine.ts';
import { findKeys, KeyPositions, keyFlags, type Request } from '../registry/key-specs.ts';
import type { Session } from '../session.ts';

/** A number for each key, or `all` for a command on whole databases. */
export type WrittenKeys = readonly number[] | 'all';

export type NumberOfKey = (bytes: Uint8Array, start: number, end: number) => number;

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

/** Like `keysOfRequest`, but for EXEC it returns the keys of the client's transaction. */
export function writtenKeys(
  { transaction }: Session,
  command: Command,
  request: Request,
  numberOf: NumberOfKey,
): WrittenKeys {
  const queue = command.name === 'exec' ? transaction?.queue : undefined;
  if (queue === undefined) return keysOfRequest(command, request, numberOf);
  const keys = queue.commands.map((queued, i) => keysOfRequest(queued, queue.at(i), numberOf));
  return keys.includes('all') ? 'all' : (keys as number[][]).flat();
}

export function keysOfRequest(
  command: Command,
  request: Request,
  numberOf: NumberOfKey,
): WrittenKeys {
  if (databaseCommands.has(command.name)) return 'all';
  const keys: number[] = [];
  if (!mayWriteKeys(command)) return keys;
  const { bounds, bytes } = request;
  findKeys(command, request, positions);
  for (let k = 0; k < positions.count; k++) {
    const at = 2 * positions.indexes[k];
    keys.push(numberOf(bytes, bounds[at], bounds[at + 1]));
  }
  return keys;
}

/**
 * Returns true if the request in the context is a blocking command that has nothing to take, such
 * as BLMOVE from an empty list. It writes nothing yet, and if it waited it would lose its deadline
 * and its place among the blocked clients.
 */
export function findsNoData(
  engine: Pick<Engine, 'context' | 'keyspace'>,
  session: Session,
  command: Command,
): boolean {
  if ((command.flags & commandFlags.blocking) === 0) return false;
  const { args } = engine.context;
  const db = engine.keyspace.databases[session.database];
  findKeys(command, args, positions);
  for (let i = 0; i < positions.count; i++) {
    const at = positions.indexes[i];
    const isSource = (positions.flags[i] & keyFlags.insert) === 0;
    if (isSource && db.find(args.bytes, args.start(at), args.end(at)) !== 0) return false;
  }
  return true;
}
