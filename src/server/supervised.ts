/**
 * Process supervision. Under Upstart, the process signals that it is ready by suspending itself,
 * and Upstart then resumes it. systemd expects notifications on a Unix datagram socket. Node cannot
 * send to such a socket, so the server runs `systemd-notify` (docs/decisions/services.md).
 */

import { Failure } from '../common/platform/failure.ts';
import type { Host } from '../common/platform/host.ts';
import type { Config } from '../database/engine/config/config.ts';
import type { LogLines } from './log-lines.ts';

export type Supervisor = 'upstart' | 'systemd' | 'no';

/** Returns the active supervisor. A supervised server does not daemonize. */
export function superviseBy(config: Config, host: Host, log: LogLines): Supervisor {
  switch (supervisorOf(config, host)) {
    case 'upstart':
      return upstart(host, log);
    case 'systemd':
      return systemd(host, log);
    default:
      return 'no';
  }
}

/** Lets `systemctl start` return, and the units that are ordered after this one start. */
export function notifySystemd(host: Host, log: LogLines): void {
  host.runProgram(['systemd-notify', '--ready', '--status=Ready to accept connections'], (end) => {
    if (!(end instanceof Failure) && end.code === 0 && end.signal === 0) return;
    const reason =
      end instanceof Failure ? end.message : `status ${end.code}, signal ${end.signal}`;
    log.write(
      'warning',
      `Failed to report readiness with systemd-notify (${reason}). ` +
        'Allow the unit to run that program, or use Type=exec.',
    );
  });
}

function supervisorOf(config: Config, host: Host): string {
  const mode = config.enumeration('supervised');
  if (mode !== 'auto') return mode;
  if (host.environment('UPSTART_JOB') !== undefined) return 'upstart';
  return host.environment('NOTIFY_SOCKET') === undefined ? 'no' : 'systemd';
}

function systemd(host: Host, log: LogLines): Supervisor {
  if (host.environment('NOTIFY_SOCKET') === undefined) {
    log.write('warning', 'systemd supervision error: NOTIFY_SOCKET not found!');
    return 'no';
  }
  log.write(
    'notice',
    'Supervised by systemd. Please make sure you set appropriate values for TimeoutStartSec and ' +
      'TimeoutStopSec in your service unit.',
  );
  log.write('notice', 'systemd sees that Starling is ready only if the unit has NotifyAccess=all.');
  return 'systemd';
}

function upstart(host: Host, log: LogLines): Supervisor {
  if (host.environment('UPSTART_JOB') === undefined) {
    log.write('warning', 'upstart supervision requested, but UPSTART_JOB not found!');
    return 'no';
  }
  log.write('notice', 'supervised by upstart, will stop to signal readiness.');
  host.suspend();
  return 'upstart';
}
