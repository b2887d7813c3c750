/**
 * Starts and stops a server or a Sentinel that is a guest of another program. The test kit, the
 * lab, `open`, the browser and `starling-backup` differ only in the platform that they pass.
 */
import { unicodeText } from '../common/base/byte-text.ts';
import type { Platform } from '../common/platform/platform.ts';
import type { LaunchOptions } from '../server/launch.ts';
import type { Runtime } from '../server/runtime.ts';
import { Server } from '../server/server.ts';

/** Calls `start` or `startSentinel` with these options. */
export type Begin<Node> = (
  options: Pick<LaunchOptions, 'platform' | 'reportError'>,
  started: (node: Node) => void,
) => void;

export interface LaunchEvents<Node> {
  /** The node accepts clients. */
  started(node: Node): void;
  /** Called just before the node exits, if it has not started or its exit code is not 0. */
  failed(reason: string): void;
}

const warningsMax = 8;
const warningLine = /^\d+:[A-Z] .{24} # (?!WARNING)(.*)/s;
/** These lines only point to the ones before them. */
const summary = /^(?:Terminating server|Fatal error load)/;

/** The reason of a failure is the node's error output, or else its last warnings. */
export function launch<Node>(
  platform: Platform,
  begin: Begin<Node>,
  events: LaunchEvents<Node>,
): void {
  const { host, log } = platform;
  let errorText = '';
  let warnings: readonly string[] = [];
  let hasStarted = false;
  const write = (line: string): void => {
    const warning = warningLine.exec(line)?.[1].trim();
    if (warning !== undefined && !(warnings.length > 0 && summary.test(warning))) {
      warnings = [...warnings, warning].slice(-warningsMax);
    }
    log.write(line);
  };
  const exit = host.exit.bind(host);
  host.exit = (code) => {
    const reason = errorText.trim() || warnings.slice(hasStarted ? -2 : 0).join(' ');
    if (code !== 0 || !hasStarted) {
      events.failed(unicodeText(reason) || `it exited with code ${code}`);
    }
    exit(code);
  };
  const options = {
    platform: { ...platform, log: { toFile: (path: string) => log.toFile(path), write } },
    reportError: (text: string, reason = text): void => {
      errorText += reason;
    },
  };
  begin(options, (node) => {
    hasStarted = true;
    warnings = [];
    events.started(node);
  });
}

/**
 * Shuts the server down as SHUTDOWN does, so that acknowledged writes reach its files. Does not
 * wait for replicas.
 */
export function shutDown(node: Server, failed: () => void): void {
  node.event(() => {
    node.shutdown.abort();
    node.shutdown.run({ force: true, nosave: false, now: true, save: false }, failed);
  });
}

/** Closes the connections of a node that stops abruptly. */
export function closeConnections(node: Runtime): void {
  node.event(() => {
    node.clients.closeAll();
    node.http?.service.close();
    if (node instanceof Server) {
      node.replication.link?.drop();
      node.cluster?.bus.closeAll();
    }
  });
}
