/** What a restart with the same command line would load, and how the running server differs. */

import { assert } from '../../common/base/assert.ts';
import { isModuleFile } from '../../common/platform/module-loader.ts';
import { subjectOf, Users } from '../../database/engine/acl/users.ts';
import type { Config } from '../../database/engine/config/config.ts';
import { isLoadFailure, type LoadedLines } from '../../database/engine/config/config-file.ts';
import { isExcludedFromRewrite } from '../../database/engine/config/rewrite.ts';
import { loadModule } from '../../database/types/module.ts';
import { registeredTypes } from '../../database/types/registry.ts';
import { isSharedDirective } from '../../topologies/raft/settings/shared-directives.ts';
import { aclFileTooLarge, declareUsers, fitsInHeap } from '../acl-file.ts';
import type { Runtime } from '../runtime.ts';
import type { Reread } from '../startup-config.ts';

export interface NextStart extends Reread {
  readonly lines: LoadedLines;
  readonly users: Users;
}

/** Loads the sources again. `text` replaces the contents of the configuration file. */
export function reread({ rereadConfiguration }: Runtime, text?: string): Reread {
  assert(rereadConfiguration !== undefined, 'config: a running node has its sources');
  return rereadConfiguration(text);
}

export function storedText(node: Runtime, name: string): string | undefined {
  if (node.configFile === '') return undefined;
  const { config, lines } = reread(node);
  return isLoadFailure(lines) ? undefined : config.textOf(name);
}

/** The users are parsed twice, and their lines are kept as words. */
const parsedCopies = 2;
/** A smaller amount always fits, because the heap is never filled completely. */
const uncheckedBytesMax = 1024 * 1024;

/** Returns true if the heap has room for the second copy of all users that `nextStart` makes. */
export function hasRoomForUsers({ engine }: Runtime): boolean {
  const bytes = parsedCopies * engine.acl.users.heapBytes;
  return bytes < uncheckedBytesMax || engine.heapUse.hasRoom(bytes);
}

/** Like `reread`, with the users. Returns the reason if the server would not start. */
export function nextStart(node: Runtime, text?: string): NextStart | string {
  const read = reread(node, text);
  const { config, lines } = read;
  if (isLoadFailure(lines)) return 'log' in lines ? lines.log : lines.reason;
  const modules = registeredTypes.flatMap(({ module }) => module ?? []);
  for (const line of lines.modules.filter(([path]) => !isModuleFile(path))) {
    const wrong = loadModule(line, modules, config);
    if (wrong !== undefined) return wrong;
  }
  if (!fitsInHeap(node.engine.heapUse, read.aclFile)) return aclFileTooLarge;
  const hasAllChannels = config.enumeration('acl-pubsub-default') === 'allchannels';
  const users = new Users(node.engine.registry, { hasAllChannels });
  users.password.set(config.text('requirepass'));
  const declared = declareUsers(users, config, { ...read, lines });
  return 'errors' in declared ? declared.errors[0] : { ...read, lines, users };
}

/** Returns the names of the directives that a restart would change. */
export function unsavedDirectives(node: Runtime, next: Reread): string[] {
  // A `requirepass` that is not in effect is not missed.
  const isDropped =
    node.engine.acl.users.password.isReplaced && next.config.text('requirepass') === '';
  return differingDirectives(node, next)
    .filter((name) => comesFromConfiguration(node, name))
    .filter((name) => name !== 'requirepass' || !isDropped);
}

/** Returns the names of the directives for which the sources give other values. */
export function differingDirectives(node: Runtime, { config }: Reread): string[] {
  // A Raft member starts without save points, whatever its file says.
  const nextOf = (name: string): string =>
    name === 'save' && node.raft !== undefined ? '' : settingOf(config, name);
  return config
    .slots()
    .map(({ name }) => name)
    .filter((name) => nextOf(name) !== settingOf(node.config, name));
}

/** Returns the users and roles that a restart would change, each as `user NAME` or `role NAME`. */
export function unsavedUsers({ engine, raft }: Runtime, { users }: NextStart): string[] {
  // A Raft group has its users in its log.
  if (raft !== undefined) return [];
  const [now, then] = [new Set(engine.acl.users.lines), new Set(users.lines)];
  const differing = [...now, ...then].filter((line) => !now.has(line) || !then.has(line));
  return [...new Set(differing.map(subjectOf))];
}

/** After CONFIG REWRITE, a save point is in both the file and the command line. */
function settingOf(config: Config, name: string): string {
  const text = config.textOf(name);
  return name === 'save' ? [...new Set(text.match(/\d+ \d+/g))].sort().join() : text;
}

/** False for values that start-up adjusts, takes from elsewhere, or uses only once. */
function comesFromConfiguration({ config, raft }: Runtime, name: string): boolean {
  if (
    ['dir', 'dbfilename', 'appenddirname', 'maxclients'].includes(name) &&
    !config.changes.has(name)
  )
    return false;
  if (name.startsWith('restore-') || isExcludedFromRewrite(name, config)) return false;
  if (raft === undefined) return true;
  const isIgnored = ['appendonly', 'raft-members', 'replicaof'].includes(name);
  return !isIgnored && !isSharedDirective(config, name);
}
