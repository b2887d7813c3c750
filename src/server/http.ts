/**
 * Connects the HTTP service and its routes to a node, which is a data server or a Sentinel. New
 * routes are registered here.
 */

import { ClientConnection } from './clients/connection.ts';
import { ownPort, peersUseTls } from './clients/tls.ts';
import type { Runtime } from './runtime.ts';
import { Console } from './services/console/console.ts';
import type { ConsoleHost } from './services/console/host.ts';
import type { Subject } from './services/console/subject.ts';
import type { Monitored } from './services/http/host.ts';
import { HttpService } from './services/http/http-service.ts';
import { MonitoringRoutes } from './services/http/monitoring.ts';
import { eventsOf } from './services/journal/events.ts';
import { RestRoutes } from './services/rest/routes.ts';

/**
 * The state that a node exposes to health probes, Prometheus and the web console. Data servers and
 * Sentinels each provide their own view.
 */
export interface NodeView extends Monitored {
  readonly subject: Subject;
}

export interface NodeHttp {
  readonly service: HttpService;
  readonly console: Console;
}

export function createHttp(node: Runtime, view: NodeView): NodeHttp {
  const host = consoleHost(node);
  const console = new Console(host, view.subject);
  const monitoring = new MonitoringRoutes(node, view);
  const routes = [console, new RestRoutes(host, monitoring), monitoring];
  return { console, service: new HttpService(node, routes) };
}

export function consoleHost(node: Runtime): ConsoleHost {
  return {
    platform: node.platform,
    config: node.config,
    engine: node.engine,
    accept(connection) {
      node.clients.accept(connection);
      const { handler } = connection;
      return handler instanceof ClientConnection ? handler.session : undefined;
    },
    ownPort: () => ownPort(node.config),
    peersUseTls: () => peersUseTls(node.config),
    commandsPerSecond: () => node.metrics.commandsPerSecond.value,
    events: (journal, query) => eventsOf(node, journal, query),
  };
}
