/**
 * What a group needs from the place where its nodes run. Each topology is written once against this
 * interface. `live/` implements it with real sockets, and `lab/` in the simulator.
 */

import type { SentinelNode } from '../../../server/sentinel/node.ts';
import type { Server } from '../../../server/server.ts';
import type { RunningNode, RunningServer, StartServerOptions, TestClock } from '../index.ts';
import type { ResettableNode } from './group-reset.ts';

export type Directives = NonNullable<StartServerOptions['directives']>;

export interface Endpoint {
  readonly host: string;
  readonly port: number;
}

export interface GroupNode extends RunningNode, ResettableNode {
  /** True if the node is running and accepts clients. */
  readonly isStarted: boolean;
  restart(): Promise<void>;
  clearLog(): void;
}

export interface GroupServer extends GroupNode, RunningServer {
  readonly server: Server;
  readonly password: string | undefined;
  restart(): Promise<void>;
  /** Restores data, settings, users and statistics. */
  resetData(): Promise<void>;
}

export interface GroupSentinel extends GroupNode {
  readonly server: SentinelNode;
}

export interface ServerSpec {
  readonly at: Endpoint;
  readonly directives: Directives;
  /** The replication ID. A primary and replicas that share it need no full sync. */
  readonly historyId?: string;
  /** For a cluster node, the contents of nodes.conf and the port of the cluster bus. */
  readonly cluster?: { readonly nodesText: string; readonly busPort: number };
}

export interface SentinelSpec {
  readonly at: Endpoint;
  /** The lines of sentinel.conf. */
  readonly lines: readonly string[];
}

/** The nodes on one side of a partition. `clients` stands for every peer that is not a node. */
export type Ends = readonly (GroupNode | 'clients')[];

export const portMax = 65_535;
export const busPortDistance = 10_000;

export interface GroupHost {
  readonly clock: TestClock;
  /** All nodes that have been started: the servers, then the Sentinels. */
  readonly members: readonly GroupNode[];

  /** Returns an ID of 40 hexadecimal digits. */
  newId(kind: string, number: number): string;
  /** Reserves addresses for nodes that are started next. */
  addresses(kind: 'node' | 'sentinel', count: number): Promise<readonly Endpoint[]>;
  clusterAddresses(count: number): Promise<readonly (Endpoint & { readonly busPort: number })[]>;
  startServers(specs: readonly ServerSpec[]): Promise<readonly GroupServer[]>;
  startSentinels(specs: readonly SentinelSpec[]): Promise<readonly GroupSentinel[]>;
  /** Closes the nodes, and takes them off `members`. */
  discard(nodes: readonly GroupNode[]): Promise<void>;
  /** Returns an address that passes each new connection to the node that `choose` returns. */
  openLoadBalancer(choose: () => Endpoint): Promise<Endpoint>;

  cut(near: Ends, far: Ends): void;
  heal(near: Ends, far: Ends): void;
  healAll(): void;

  /** How long a wait lasts by default. */
  readonly waitMsDefault: number;
  /**
   * Lets time pass until the condition holds, or resolves to false after `msMax`. `describe`
   * explains the wait if the host itself ends it.
   */
  until(isTrue: () => boolean, msMax: number, describe?: () => string): Promise<boolean>;
  /** Runs `restore`, which needs time to pass, and resets the clock. */
  resetTime(restore: () => Promise<void>): Promise<void>;

  journal(): string;
  clearJournal(): void;
  close(): Promise<void>;
}
