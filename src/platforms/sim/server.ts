/** Starts the production server code on a simulated platform. */
import type { Platform } from '../../common/platform/platform.ts';
import type { Server } from '../../server/server.ts';
import { start } from '../../server/startup.ts';
import { serverPort } from './simulation.ts';

/** Calls `started` once the server accepts clients. `more` adds command-line arguments. */
export function startServer(
  platform: Platform,
  started: (server: Server) => void = () => {},
  more: readonly string[] = [],
): void {
  start({
    platform,
    args: [
      ...['--bind', '0.0.0.0', '--port', String(serverPort), '--protected-mode', 'no'],
      ...['--enable-debug-command', 'yes', '--appendonly', 'no'],
      ...more,
    ],
    reportError: (text) => platform.log.write(text),
    started,
  });
}
