/**
 * Database permissions, as in Valkey 9.1. A command needs access to the databases that it names. A
 * command that can use keys also needs access to the current database. A few commands, such as
 * FLUSHALL, need access to all databases.
 */
import { parseSafeInteger } from '../../../common/base/number.ts';
import { aclCategories, type Command } from '../command.ts';
import { argumentIs, mayHaveKeys, type Request } from '../registry/key-specs.ts';

/** The database information that a permission check needs. One object is reused for all checks. */
export interface DatabaseContext {
  /** The session's selected database. */
  current: number;
  /** The number of databases. */
  count: number;
}

const keyCategories = aclCategories.keyspace | aclCategories.read | aclCategories.write;
const needAll: ReadonlySet<string> = new Set([
  'flushall',
  'cluster|flushslot',
  'cluster|migrateslots',
  'cluster|cancelslotmigrations',
]);

/**
 * Returns the index of the argument that names a forbidden database. Returns 0 if the command as a
 * whole is denied, and -1 if it is allowed.
 */
export function deniedDatabaseAt(
  allowed: ReadonlySet<number>,
  command: Command,
  request: Request,
  { count, current }: DatabaseContext,
): number {
  if (needAll.has(command.name)) {
    for (let i = 0; i < count; i++) if (!allowed.has(i)) return 0;
    return -1;
  }
  const named = namedAt(command, request);
  const areGood = named.every((at) => {
    const database = databaseAt(request, at);
    return database >= 0 && database < count;
  });
  // Invalid database numbers are not denied here, because the command itself rejects them.
  const denied = areGood ? named.find((at) => !allowed.has(databaseAt(request, at))) : undefined;
  if (denied !== undefined) return denied;
  const usesCurrent =
    named.length > 0 ? mayHaveKeys(command) : (command.categories & keyCategories) !== 0;
  return (usesCurrent || mayHaveKeys(command)) && !allowed.has(current) ? 0 : -1;
}

/** Returns the database that COPY or MOVE writes, if the request names one. */
export function destinationDatabase(command: Command, request: Request): number | undefined {
  const at = command.keySpecs.length > 0 ? namedAt(command, request).at(-1) : undefined;
  return at === undefined ? undefined : databaseAt(request, at);
}

/** Returns the indexes of the arguments that name databases. */
function namedAt({ name }: Command, request: Request): number[] {
  const { count } = request;
  if (name === 'select' && count > 1) return [1];
  if (name === 'swapdb' && count > 2) return [1, 2];
  if (name === 'move' && count > 2) return [2];
  if (name !== 'copy') return [];
  const found: number[] = [];
  for (let i = 3; i + 1 < count; i++) if (argumentIs(request, i, 'db')) found.push(++i);
  return found;
}

function databaseAt({ bounds, bytes }: Request, index: number): number {
  return parseSafeInteger(bytes, bounds[2 * index], bounds[2 * index + 1]);
}

/** Parses a list such as `1,2,3`. Returns the kind of error if it is invalid. */
export function parseDatabases(text: string): Set<number> | 'syntax' | 'database' {
  const words = text.split(',');
  if (!words.every((word) => /^[ \t]*[+-]?\d+$/.test(word))) return 'syntax';
  const numbers = words.map(Number);
  if (numbers.some((number) => number < 0 || number >= 2 ** 31)) return 'database';
  return new Set(numbers.sort((one, other) => one - other));
}
