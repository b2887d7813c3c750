/** The Server and CPU sections of INFO. */
import type { Config } from '../../database/engine/config/config.ts';
import type { InfoField, InfoSection } from '../../database/engine/info/info.ts';
import { gitDirty, gitSha, starlingVersion } from '../../database/engine/version.ts';
import type { Runtime } from '../runtime.ts';

const daySeconds = 86_400;

export function serverSection(server: Runtime): InfoSection {
  return {
    names: ['server'],
    title: 'Server',
    shown: 'default',
    fields: () => [...identity(server), ...state(server), ...listeners(server)],
  };
}

function identity(server: Runtime): InfoField[] {
  const { config, platform, runId, supervisor } = server;
  const { host } = platform;
  return [
    ['redis_version', config.text('reported-redis-version')],
    ['redis_git_sha1', gitSha],
    ['redis_git_dirty', gitDirty],
    ['redis_build_id', 0],
    ['redis_mode', modeOf(server)],
    ['starling_version', starlingVersion],
    ['node_version', host.runtimeVersion],
    ['os', host.osName],
    ['arch_bits', host.archBits],
    ['monotonic_clock', 'POSIX clock_gettime'],
    ['multiplexing_api', platform.network.backend ?? 'libuv'],
    ['atomicvar_api', 'none'],
    ['gcc_version', '0.0.0'],
    ['process_id', host.pid],
    ['process_supervised', supervisor],
    ['run_id', runId],
    ['tcp_port', config.integer('port') || config.integer('tls-port')],
  ];
}

function modeOf({ config, engine }: Runtime): string {
  if (config.isSentinel) return 'sentinel';
  return engine.isClusterMode ? 'cluster' : 'standalone';
}

function state(server: Runtime): InfoField[] {
  const { config, engine, platform } = server;
  const { nowMs, clock } = engine.keyspace;
  const uptimeSeconds = Math.floor(nowMs / 1000) - Math.floor(server.startedMs / 1000);
  return [
    ['server_time_usec', engine.time.wallUs()],
    ['uptime_in_seconds', uptimeSeconds],
    ['uptime_in_days', Math.floor(uptimeSeconds / daySeconds)],
    ['hz', server.hz],
    ['configured_hz', config.integer('hz')],
    ['lru_clock', clock],
    ['executable', platform.host.scriptPath],
    ['config_file', server.configFile],
    ['io_threads_active', (platform.network.threads ?? []).length > 0 ? 1 : 0],
    ...place(config),
    ...ending(server),
  ];
}

/** Valkey clients use this field to read from a replica in their own zone. */
function place(config: Config): InfoField[] {
  const zone = config.text('availability-zone');
  return zone === '' ? [] : [['availability_zone', zone]];
}

/** Returns a field that is present only while a shutdown is waiting for replicas. */
function ending({ endsInMs }: Runtime): InfoField[] {
  return endsInMs === undefined ? [] : [['shutdown_in_milliseconds', endsInMs]];
}

function listeners({ config, listeners: open }: Runtime): InfoField[] {
  const textOf = (name: string, count: number, port: number): string => {
    const binds = config.binds().slice(0, count);
    const places = binds.map((bind) => `,bind=${bind}`).join('');
    return `name=${name}${places}${port === 0 ? '' : `,port=${port}`}`;
  };
  const tlsCount = open.tlsCount;
  const tcpCount = open.tcpCount - tlsCount;
  const fields: InfoField[] = [];
  if (tcpCount > 0) fields.push(['listener0', textOf('tcp', tcpCount, config.integer('port'))]);
  const path = config.text('unixsocket');
  if (open.hasUnixSocket) fields.push(['listener1', `name=unix,bind=${path}`]);
  if (tlsCount > 0) {
    fields.push(['listener2', textOf('tls', tlsCount, config.integer('tls-port'))]);
  }
  return fields;
}

export function cpuSection({ metrics, platform }: Runtime): InfoSection {
  const seconds = (value: number): string => value.toFixed(6);
  return {
    names: ['cpu'],
    title: 'CPU',
    shown: 'default',
    fields: () => {
      const cpu = platform.host.cpu();
      return [
        ['used_cpu_sys', seconds(cpu.systemSeconds)],
        ['used_cpu_user', seconds(cpu.userSeconds)],
        ['used_cpu_sys_children', seconds(cpu.childrenSystemSeconds)],
        ['used_cpu_user_children', seconds(cpu.childrenUserSeconds)],
        ['used_cpu_sys_main_thread', seconds(cpu.mainThreadSystemSeconds)],
        ['used_cpu_user_main_thread', seconds(cpu.mainThreadUserSeconds)],
        ['used_active_time_main_thread', seconds(metrics.eventUs / 1e6)],
      ];
    },
  };
}
