/**
 * The Config section of INFO: how the running server differs from one that would start now, with
 * the same command line and the current files, and what else only the doctor needs to know.
 *
 * (1) It has no values and no error messages, because both can contain passwords.
 */
import { absolutePath } from '../../common/base/paths.ts';
import { isModuleFile } from '../../common/platform/module-loader.ts';
import type { InfoField, InfoSection } from '../../database/engine/info/info.ts';
import { rdbVersions } from '../../database/persistence/rdb/types.ts';
import {
  hasRoomForUsers,
  nextStart,
  unsavedDirectives,
  unsavedUsers,
} from '../config/next-start.ts';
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
  if (!hasRoomForUsers(server)) return [];
  const next = nextStart(server);
  if (typeof next === 'string') return [['config_load_status', 'err']];
  const texts = next.lines.modules
    .filter(([path]) => isModuleFile(path))
    .map(([path]) => rereadFile(server.platform.disk, absolutePath(next.startDirectory, path)))
    .map((file) => ('text' in file ? file.text : undefined));
  if (texts.includes(undefined)) return [['config_load_status', 'err']];
  const names = unsavedDirectives(server, next);
  const loaded = server.engine.registry.modules.flatMap(({ path, text }) => (path ? [text] : []));
  if ([...new Set(texts)].join('\0') !== [...new Set(loaded)].join('\0')) names.push('loadmodule');
  return [
    ['config_load_status', 'ok'],
    ['config_unsaved_directives', names.join(',')],
    ['config_unsaved_users', Number(unsavedUsers(server, next).length > 0)],
  ];
}
