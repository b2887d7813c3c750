/**
 * The Config section of INFO: how the running server differs from one that would start now, with
 * the same command line and the current files, and what else only the doctor needs to know.
 *
 * (1) It has no values and no error messages, because both can contain passwords.
 */
import { absolutePath } from '../../common/base/paths.ts';
import { isModuleFile } from '../../common/platform/module-loader.ts';
import { Users } from '../../database/engine/acl/users.ts';
import type { Config } from '../../database/engine/config/config.ts';
import { isLoadFailure, type LoadedLines } from '../../database/engine/config/config-file.ts';
import type { InfoField, InfoSection } from '../../database/engine/info/info.ts';
import { rdbVersions } from '../../database/persistence/rdb/types.ts';
import { loadModule } from '../../database/types/module.ts';
import { registeredTypes } from '../../database/types/registry.ts';
import { isSharedDirective } from '../../topologies/raft/settings/shared-directives.ts';
import { requiredVersion } from '../persistence/rdb-format.ts';
import { SaveSpaceMeter } from '../persistence/save-space.ts';
import type { Runtime } from '../runtime.ts';
import type { Server } from '../server.ts';
import { rereadFile } from '../startup-config.ts';

const hourUs = 3_600_000_000;

export function configSection(server: Server): InfoSection {
  const meter = new SaveSpaceMeter(server);
  return {
    names: ['config'],
    title: 'Config',
    shown: 'named',
    fields: () => [
      ['config_memory_limit', server.platform.host.memoryLimitBytes()],
      ['config_stale_sentinel_logins', staleSentinelLogins(server)],
      ['config_last_rewrite_status', server.engine.stats.hasRewriteFailed ? 'err' : 'ok'],
      ['config_recent_output_disconnections', recentOutputDisconnections(server)],
      [
        'config_rdb_version_needed',
        requiredVersion(server.engine.keyspace, false) ?? rdbVersions.redis70,
      ],
      ...spaceFields(meter),
      ...differences(server),
      ...moduleFields(server),
    ],
  };
}

function recentOutputDisconnections({ engine }: Runtime): number {
  const sinceUs = engine.monotonicUs() - hourUs;
  return engine.stats.outputLimitTimesUs.filter((atUs) => atUs >= sinceUs).length;
}

function moduleFields({ engine }: Runtime): InfoField[] {
  const modules = engine.registry.modules.map(({ digest, name }) => `${name}=${digest}`);
  return modules.length === 0 ? [] : [['config_modules', modules.sort().join()]];
}

function spaceFields(meter: SaveSpaceMeter): InfoField[] {
  const space = meter.take();
  if (space === undefined) return [];
  if (space === 'measuring') return [['config_save_measuring', 1]];
  return [
    ['config_save_needed_bytes', space.neededBytes],
    ['config_save_available_bytes', space.availableBytes],
  ];
}

/** A connection outlives its password, so a Sentinel notices the change only when it reconnects. */
function staleSentinelLogins({ config, engine }: Runtime): number {
  const takesCertificates = config.enumeration('tls-auth-clients-user') !== 'off';
  return [...engine.sessions.values()].filter(({ loginDigest, name, user }) => {
    if (!/^sentinel-\w{8}-cmd$/.test(name) || user?.needsNoPassword !== false) return false;
    return loginDigest === '' ? !takesCertificates : !user.passwords.includes(loginDigest);
  }).length;
}

function differences(server: Runtime): InfoField[] {
  const read = server.rereadConfiguration?.();
  if (read === undefined) return [];
  const { config, lines, startDirectory } = read;
  const modules = registeredTypes.flatMap(({ module }) => module ?? []);
  const textOf = (path: string): string | undefined => {
    const file = rereadFile(server.platform.disk, absolutePath(startDirectory, path));
    return 'text' in file ? file.text : undefined;
  };
  const wouldLoad = (line: readonly string[]): boolean =>
    isModuleFile(line[0])
      ? textOf(line[0]) !== undefined
      : loadModule(line, modules, config) === undefined;
  const isValid = !isLoadFailure(lines) && lines.modules.every(wouldLoad);
  const users = isValid ? configuredUsers(server, config, lines) : undefined;
  if (!isValid || users === undefined) return [['config_load_status', 'err']];
  const names = config
    .slots()
    .map(({ name }) => name)
    .filter((name) => settingOf(config, name) !== settingOf(server.config, name))
    .filter((name) => comesFromConfiguration(server, name));
  const files = lines.modules.filter(([path]) => isModuleFile(path)).map(([path]) => textOf(path));
  const loaded = server.engine.registry.modules.flatMap(({ path, text }) => (path ? [text] : []));
  if ([...new Set(files)].join('\0') !== [...new Set(loaded)].join('\0')) names.push('loadmodule');
  // A Raft group has its users in its log.
  const usersDiffer =
    server.raft === undefined && rulesOf(users) !== rulesOf(server.engine.acl.users);
  return [
    ['config_load_status', 'ok'],
    ['config_unsaved_directives', names.join(',')],
    ['config_unsaved_users', Number(usersDiffer)],
  ];
}

/** After CONFIG REWRITE, a save point is in both the file and the command line. */
function settingOf(config: Config, name: string): string {
  const text = config.textOf(name);
  return name === 'save' ? [...new Set(text.match(/\d+ \d+/g))].sort().join() : text;
}

/** False for values that start-up adjusts, takes from elsewhere, or uses only once. */
function comesFromConfiguration({ config, engine, raft }: Runtime, name: string): boolean {
  if (name === 'dir' || name === 'maxclients') return config.changes.has(name);
  if (name === 'replicaof') return raft === undefined && !engine.isClusterMode;
  if (name.startsWith('restore-')) return false;
  if (raft === undefined) return true;
  const isIgnored = ['appendonly', 'save', 'raft-members'].includes(name);
  return !isIgnored && !isSharedDirective(config, name);
}

/** Returns undefined if the users cannot be loaded. */
function configuredUsers(
  { engine, platform }: Runtime,
  config: Config,
  lines: LoadedLines,
): Users | undefined {
  const hasAllChannels = config.enumeration('acl-pubsub-default') === 'allchannels';
  const users = new Users(engine.registry, { hasAllChannels });
  users.setDefaultPassword(config.text('requirepass'));
  const path = config.text('aclfile');
  if (path === '') {
    const isValid =
      lines.roles.every((line) => users.roles.declare(line) === undefined) &&
      lines.users.every((line) => users.load(line) === undefined);
    return isValid ? users : undefined;
  }
  const file = rereadFile(platform.disk, path);
  if ('failure' in file || lines.users.length + lines.roles.length > 0) return undefined;
  const read = users.read(file.text, path);
  if (typeof read === 'string') return undefined;
  users.replaceAll(read);
  return users;
}

function rulesOf({ text }: Users): string {
  return text.replaceAll(' sanitize-payload', '');
}
