/** A node of a simulated cluster. The same object represents the node across server restarts. */
import type { Cluster } from '../../cluster/cluster.ts';
import type { Server } from '../../server/server.ts';
import type { Machine } from '../machine.ts';
import { startServer } from '../server.ts';
import { SyncRecord } from '../sync-record.ts';
import type { ClusterScenario } from './scenario.ts';

export class ClusterMember {
  readonly index: number;
  readonly machine: Machine;
  /** True if the node's data survives a restart. */
  readonly keepsData: boolean;
  readonly syncRecord: SyncRecord;
  readonly #args: readonly string[];
  #server: Server | undefined;
  #lives = 0;

  constructor(index: number, machine: Machine, scenario: ClusterScenario) {
    const { appendsAlways, nodeTimeoutMs, syncReplicas } = scenario;
    this.index = index;
    this.machine = machine;
    this.syncRecord = new SyncRecord(machine);
    this.keepsData = appendsAlways;
    this.#args = [
      ...['--cluster-enabled', 'yes', '--cluster-node-timeout', String(nodeTimeoutMs)],
      ...['--save', '', '--repl-diskless-sync-delay', '0', '--repl-timeout', '6'],
      ...['--appendonly', appendsAlways ? 'yes' : 'no', '--appendfsync', 'always'],
      ...['--repl-sync-replicas', String(syncReplicas)],
    ];
  }

  get name(): string {
    return this.machine.name;
  }

  /** The server, while it is running and accepting clients. */
  get server(): Server | undefined {
    return this.machine.isRunning ? this.#server : undefined;
  }

  get cluster(): Cluster | undefined {
    return this.server?.cluster?.cluster;
  }

  /** Starts the server. `nodesFile` is its initial nodes.conf. */
  boot(nodesFile = ''): void {
    if (this.machine.isRunning) return;
    this.#server = undefined;
    const life = ++this.#lives;
    const started = (server: Server): void => {
      if (life === this.#lives) this.#server = server;
    };
    const platform = this.machine.boot();
    if (nodesFile !== '') platform.disk.replaceTextNow('/nodes.conf', nodesFile);
    startServer(platform, started, this.#args);
  }

  /**
   * Calls `work` with the cluster state machine, inside a server event. Returns the error that
   * `work` returns, if any, or `down` if the server is not running.
   */
  order(work: (cluster: Cluster) => string | undefined): string | undefined {
    const { server } = this;
    const mode = server?.cluster;
    if (server === undefined || mode === undefined) return 'down';
    let refusal: string | undefined;
    server.event(() => {
      mode.run(() => {
        refusal = work(mode.cluster);
      });
    });
    return refusal;
  }
}
