/** Finds the listeners that could not be opened, for `--check-config`, which opens none. */
import { isWindowsPath } from '../../common/base/paths.ts';
import type { Disk } from '../../common/platform/disk.ts';
import { Failure } from '../../common/platform/failure.ts';
import type { Config } from '../../database/engine/config/config.ts';
import { modeOf } from '../../database/engine/config/mode.ts';
import { busPort } from '../../topologies/cluster/settings.ts';
import { missingDirectory } from '../startup-config.ts';
import { fatal } from '../steps.ts';

export const noListener = 'Configured to not listen anywhere, exiting.';

const portMax = 65_535;

export function checkListeners(config: Config, disk: Disk): Failure | undefined {
  const path = config.text('unixsocket');
  const hasPort = config.integer('port') !== 0 || config.integer('tls-port') !== 0;
  const hasTcp = hasPort && config.binds().length > 0;
  if (!hasTcp && path === '') return fatal(noListener);
  // On Windows, the path only names a pipe.
  const hasFile = path !== '' && !isWindowsPath(config.directory());
  const wrong = hasFile ? socketError(disk, path) : undefined;
  return wrong === undefined
    ? checkPorts(config)
    : fatal(`Failed opening Unix socket ${path}: ${wrong}`);
}

function socketError(disk: Disk, path: string): string | undefined {
  const found = disk.statNow(path);
  if (found instanceof Failure) return missingDirectory(disk, path);
  return found.kind === 'directory' ? 'Is a directory' : undefined;
}

function checkPorts(config: Config): Failure | undefined {
  const { hasClusterBus, isRaft } = modeOf(config);
  const httpHost = config.text('http-bind');
  const sharesAddress = config.binds().some((bind) => {
    const host = bind.replace(/^-/, '');
    return host === httpHost || [host, httpHost].some((one) => one === '*' || one === '0.0.0.0');
  });
  const ports = Object.entries({
    port: config.integer('port'),
    'tls-port': config.integer('tls-port'),
    'cluster-port': hasClusterBus ? busPort(config) : 0,
    'raft-sentinel-port': isRaft ? config.integer('raft-sentinel-port') : 0,
    'http-port': sharesAddress ? config.integer('http-port') : 0,
  });
  const names = new Map<number, string>();
  for (const [name, port] of ports) {
    if (port > portMax) return fatal(`${name} would be ${port}, but the maximum is ${portMax}.`);
    if (names.has(port)) return fatal(`${names.get(port)} and ${name} are both ${port}.`);
    if (port !== 0) names.set(port, name);
  }
  return undefined;
}
