/**
 * The databases that are open in this thread, by directory. Hot reloading evaluates this module
 * again, so the table is kept where every copy of the module finds it: in a hidden property of a
 * built-in class, which leaves `globalThis` and `process` unchanged.
 */

import { resolve } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { Worker } from 'node:worker_threads';
import { held } from '../../platforms/node/held.ts';
import { warnIfDirectoriesUnsynced } from '../../platforms/node/permissions.ts';
import { refuseBuildOutput } from './build-output.ts';
import { pathOf, prepareDirectory, temporaryDirectory } from './data-directory.ts';
import { OpenDatabase } from './database.ts';
import type { Database } from './index.ts';
import { declarationsOf } from './modules.ts';
import { type Settings, settingsOf } from './settings.ts';

interface Entry {
  readonly settings: Settings;
  readonly database: OpenDatabase;
  readonly opened: Promise<Database>;
}

/** The number in the name must change whenever `Entry` does. */
const tableKey = Symbol.for('starling.databases.7');

function table(): Map<string, Entry> {
  if (!(tableKey in Worker)) Object.defineProperty(Worker, tableKey, { value: new Map() });
  return Reflect.get(Worker, tableKey);
}

export async function openDatabase(path: string | URL, options: object): Promise<Database> {
  const isMemory = path === ':memory:';
  const given = pathOf(path, 'open');
  const settings = settingsOf(options, isMemory);
  // A tool may be needed to rescue the data.
  if (!isMemory && !settings.isTool && !table().has(resolve(given)))
    refuseBuildOutput(resolve(given));
  const directory = isMemory ? temporaryDirectory() : prepareDirectory(given, settings);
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
