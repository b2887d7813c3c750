/** What the maintenance simulation needs from a topology. */
import type { Member, ServerMember } from '../harness/member.ts';
import type { World } from '../world.ts';
import type { MaintenanceScenario } from './scenario.ts';

/**
 * An operator's command, as `recipient: words`. The recipient is `subject` (the server under
 * maintenance), `primary` or `sentinel`. The words `$subject` and `$primary` stand for the names of
 * those servers, and `SIGTERM` for the signal. A server that exits is started again.
 */
export type Order = `${'subject' | 'primary' | 'sentinel'}: ${string}`;

export interface DeploymentKind {
  /** Orders that change roles or stop a server. A round has at most one, so none may lose data. */
  readonly majorOrders: readonly Order[];
  readonly minorOrders: readonly Order[];
  create(scenario: MaintenanceScenario): Deployment;
}

export interface Deployment {
  readonly world: World;
  /** All members, including those that do not hold the clients' data. */
  readonly members: readonly Member[];
  /** The servers that hold the clients' data. The last one joins only when `join` is called. */
  readonly servers: readonly ServerMember[];
  /** The server that currently accepts writes, if any. */
  readonly primary: ServerMember | undefined;
  start(): void;
  join(): void;
  /** Deletes the data of a server that is down. Its configuration stays. */
  erase(server: ServerMember): void;
  /** The name by which commands refer to the server. */
  nameOf(server: ServerMember): string;
  /** Returns why these servers are not in sync and at rest, or undefined if they are. */
  problem(servers: readonly ServerMember[]): string | undefined;
  /** Does what the manual tells an operator to do about a known fault, if that has occurred. */
  repair?(): void;
  /** Sends a request to a Sentinel. */
  askSentinel?(words: readonly string[]): void;
}

/** The minor orders of all topologies with asynchronous replication. */
export const commonOrders: readonly Order[] = [
  ...(['subject: BGSAVE', 'subject: BGREWRITEAOF', 'subject: CLIENT KILL TYPE master'] as const),
  ...(['primary: BGSAVE', 'primary: BGREWRITEAOF', 'primary: CLIENT KILL TYPE replica'] as const),
  'subject: CLIENT PAUSE 500 WRITE',
];

/** The directives of those topologies. Loading, saving and syncing take long enough to be hit. */
export function directivesOf(scenario: MaintenanceScenario): (readonly [string, string])[] {
  const { hasAof, isDiskless, syncDelaySeconds } = scenario;
  return [
    ['appendonly', hasAof ? 'yes' : 'no'],
    ['appendfsync', 'always'],
    ['save', scenario.environment?.savesOften ? '1 1' : '3600 1'],
    ['repl-backlog-size', '16384'],
    ['repl-diskless-sync', isDiskless ? 'yes' : 'no'],
    ['repl-diskless-sync-delay', String(syncDelaySeconds)],
    ['shutdown-timeout', '1'],
    ['rdb-key-save-delay', '30000'],
    // In an AOF, the delay applies to each command.
    ['key-load-delay', hasAof ? '1000' : '30000'],
    ['loading-process-events-interval-bytes', '1024'],
  ];
}

export function argsOf(scenario: MaintenanceScenario): string[] {
  return directivesOf(scenario).flatMap(([name, value]) => [`--${name}`, value]);
}

export function eraseDataFiles({ machine: { disk } }: ServerMember): void {
  const logFiles = disk.readDirectory('/appendonlydir');
  for (const name of Array.isArray(logFiles) ? logFiles : []) disk.unlink(`/appendonlydir/${name}`);
  disk.unlink('/dump.rdb');
}

export function primaryAmong(servers: readonly ServerMember[]): ServerMember | undefined {
  return servers.find(({ server }) => server?.replication.isReplica === false);
}

/** Returns a problem unless there is one primary, and all other servers are connected replicas. */
export function replicationProblem(servers: readonly ServerMember[]): string | undefined {
  const primary = primaryAmong(servers);
  if (primary === undefined) return 'there is no primary';
  for (const member of servers) {
    const { name, server } = member;
    if (server === undefined) return `${name} is down`;
    const { handover, link } = server.replication;
    if (!handover.failover.isIdle) return `${name} is failing over`;
    if (member !== primary && link?.state !== 'connected') return `${name} has no link`;
    if (server.aof.log.state === 'starting') return `${name} has no AOF yet`;
  }
  return undefined;
}
