/**
 * The databases that are open in this thread, by directory or URL. Hot reloading evaluates this
 * module again, so the table is kept where every copy of the module finds it: in a hidden property
 * of a built-in class, which leaves `globalThis` and `process` unchanged.
 */

import { resolve } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { Worker } from 'node:worker_threads';
import { held } from '../../platforms/node/held.ts';
import { warnIfDirectoriesUnsynced } from '../../platforms/node/permissions.ts';
import { refuseBuildOutput } from './build-output.ts';
import { pathOf, prepareDirectory } from './data-directory.ts';
import { OpenDatabase } from './database.ts';
import type { Database } from './index.ts';
import { declarationsOf } from './modules.ts';
import { isServerUrl, needsDirectory, RemoteDatabase } from './remote-database.ts';
import { isOption, type Settings, settingsOf } from './settings.ts';
import { temporaryDirectory } from './temporary-directory.ts';

interface Entry {
  readonly settings: Settings;
  readonly database: OpenDatabase;
  readonly opened: Promise<Database>;
}

/** The number in the name must change whenever `Entry` does. */
const tableKey = Symbol.for('starling.databases.8');

const serversKey = Symbol.for('starling.servers.2');
/** `inline` only asks for speed, so an application need not drop it when it moves to a server. */
const serverOptions = new Set(['inline', 'keepsProcess', 'timeoutMs', 'tls']);

function table<Value = Entry>(key = tableKey as symbol): Map<string, Value> {
  if (!(key in Worker)) Object.defineProperty(Worker, key, { value: new Map() });
  return Reflect.get(Worker, key);
}

export async function openDatabase(path: string | URL, options: object): Promise<Database> {
  if (isServerUrl(path)) return openServer(String(path), options);
  const isMemory = path === ':memory:';
  const given = pathOf(path, 'open');
  const settings = settingsOf(options, isMemory);
  // A tool may be needed to rescue the data.
  if (!isMemory && !settings.isTool && !table().has(resolve(given)))
    refuseBuildOutput(resolve(given));
  const directory = isMemory ? await held(temporaryDirectory()) : prepareDirectory(given, settings);
  if (!isMemory) warnIfDirectoriesUnsynced();
  const entries = table();
  const known = entries.get(directory);
  if (known === undefined) {
    const database: OpenDatabase = new OpenDatabase(directory, settings, () => {
      if (entries.get(directory)?.database === database) entries.delete(directory);
    });
    const opened = held(database.start()).then(() => database);
    entries.set(directory, { settings, database, opened });
    return opened;
  }
  // A new database would follow the server that is stopping, and lose it at once.
  if (known.database.isClosing) {
    await known.database.closed(settings.timeoutMs);
    return openDatabase(directory, options);
  }
  if (known.database.isDeleted) {
    await known.database.abandon();
    return openDatabase(directory, options);
  }
  // Ignoring other options could leave the caller with less durability than it asked for.
  // The copy has this realm's prototype; Jest runs each test file in its own realm.
  const isSame = isDeepStrictEqual({ ...known.settings.directives }, settings.directives);
  const hasOptions = Object.keys(options).length > 0;
  const conflict = `${directory} is already open with other options`;
  if (hasOptions && !isSame) throw new Error(`${conflict}. Close it first, or restart`);
  refuseChanges(options, { was: known.settings, now: settings }, conflict);
  if (hasOptions && declarationsOf(known.settings.modules) !== declarationsOf(settings.modules)) {
    throw new Error(
      `${conflict}: its modules have other commands, declarations or versions. Give every call ` +
        'of open() the same modules. If you have edited one, restart this process',
    );
  }
  known.database.users++;
  const database = await known.opened;
  if (hasOptions) known.database.updateModules(settings.modules);
  return database;
}

/** The options that are no directives, and their settings. */
const ownOptions = {
  inline: 'isInline',
  keepsProcess: 'keepsProcess',
  port: 'port',
  timeoutMs: 'timeoutMs',
} as const;

/** A call that leaves such an option out accepts the value of the first call. */
function refuseChanges(
  options: object,
  { now, was }: Readonly<Record<'was' | 'now', Settings>>,
  conflict: string,
): void {
  for (const [name, setting] of Object.entries(ownOptions)) {
    const given: unknown = Reflect.get(options, name);
    if (given === undefined || given === null || now[setting] === was[setting]) continue;
    throw new Error(`${conflict}: ${name} is ${was[setting]}. Close it first, or restart`);
  }
}

function openServer(url: string, options: object): Promise<Database> {
  for (const [name, value] of Object.entries(options ?? {})) {
    const isGiven = value !== undefined && value !== null && isOption(name);
    if (isGiven && !serverOptions.has(name)) throw needsDirectory(`The option ${name}`);
  }
  const settings = settingsOf(options, false);
  const entries = table<{ database: RemoteDatabase; opened: Promise<Database> }>(serversKey);
  const known = entries.get(url);
  if (known !== undefined && !known.database.isClosing) {
    const { tls } = settings;
    if (tls !== undefined && !isDeepStrictEqual({ ...known.database.settings.tls }, { ...tls }))
      throw new Error('The server is already open with another tls option. Close it first');
    known.database.users++;
    return known.opened;
  }
  const database = new RemoteDatabase(url, settings);
  const opened = database.start().then(() => database);
  entries.set(url, { database, opened });
  return opened;
}
