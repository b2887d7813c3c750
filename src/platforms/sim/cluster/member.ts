/** A node of a simulated cluster. */

import type { Platform } from '../../../common/platform/platform.ts';
import type { Server } from '../../../server/server.ts';
import type { Cluster } from '../../../topologies/cluster/cluster.ts';
import { ServerMember } from '../harness/member.ts';
import type { Machine } from '../machine.ts';
import type { ClusterScenario } from './scenario.ts';

export type NodeSettings = Pick<
  ClusterScenario,
  'appendsAlways' | 'nodeTimeoutMs' | 'syncReplicas'
>;

export class ClusterMember extends ServerMember {
  /** True if the node's data survives a restart. */
  readonly keepsData: boolean;
  /** If set, the next start uses this as its nodes.conf. */
  nodesFile: string | undefined;

  /** `more` are further command-line arguments, which take precedence. */
  constructor(
    machine: Machine,
    { appendsAlways, nodeTimeoutMs, syncReplicas }: NodeSettings,
    more: readonly string[] = [],
  ) {
    super(machine, [
      ...['--cluster-enabled', 'yes', '--cluster-node-timeout', String(nodeTimeoutMs)],
      ...['--save', '', '--repl-diskless-sync-delay', '0', '--repl-timeout', '6'],
      ...['--appendonly', appendsAlways ? 'yes' : 'no', '--appendfsync', 'always'],
      ...['--repl-sync-replicas', String(syncReplicas)],
      ...more,
    ]);
    this.keepsData = appendsAlways;
  }

  /** The node's ID, or undefined while it is down. */
  get id(): string | undefined {
    return this.cluster?.myself.id;
  }

  get cluster(): Cluster | undefined {
    return this.server?.cluster?.cluster;
  }

  protected override launch(platform: Platform, started: (server: Server) => void): void {
    if (this.nodesFile !== undefined) platform.disk.replaceTextNow('/nodes.conf', this.nodesFile);
    this.nodesFile = undefined;
    super.launch(platform, started);
  }

  /** Calls `work` with the cluster state machine inside a server event, unless the node is down. */
  order(work: (cluster: Cluster) => void): void {
    const mode = this.server?.cluster;
    if (mode !== undefined) this.server?.event(() => mode.run(() => work(mode.cluster)));
  }
}
