/** A primary and its replicas in this process. */

import { isInSync, isWritablePrimary, primaryAmong } from '../testkit/members.ts';
import { onFreePorts, planOf } from './guest-server.ts';
import type { RunningReplicas, StartReplicasOptions, WaitOptions } from './index.ts';
import type { EmbeddedServer } from './node.ts';
import { checkNumber, portMax, randomId, startGroup, Topology } from './topology.ts';

const host = '127.0.0.1';
const replicasMax = 99;
export const noFiles = 'dir, dbfilename, appendonly and appenddirname need a single server';

export async function bootstrapReplicas(options: StartReplicasOptions): Promise<RunningReplicas> {
  const port = options.port ?? 0;
  const replicas = options.replicas ?? 1;
  checkNumber('replicas', replicas, 0, replicasMax);
  checkNumber('port', port, 0, portMax - replicas);
  return onPorts(port, replicas + 1, async (ports) => {
    const set = new EmbeddedReplicas(keepsProcess(options));
    return startGroup(set, async () => {
      await set.startServers(options, ports);
      if (options.console === true) await set.nodes[0].showConsole();
      if (options.rest === true) for (const node of set.nodes) await node.serveRest();
    });
  });
}

export function keepsProcess({ keepsProcess, port }: StartReplicasOptions): boolean {
  return keepsProcess ?? (port ?? 0) !== 0;
}

/** Returns the log function for one node. */
export function logOf({ log }: StartReplicasOptions, port: number): (line: string) => void {
  return typeof log === 'function' ? (line) => log(line, port) : () => {};
}

/**
 * Returns the directives for the servers of a group. All servers have the same `requirepass`, so
 * `masterauth` defaults to that password.
 */
export function ofMembers({ directives = {} }: StartReplicasOptions): Directives {
  const names = Object.entries(directives);
  const password = names.find(([name]) => name.toLowerCase() === 'requirepass')?.[1];
  return password === undefined ? directives : { masterauth: password, ...directives };
}

type Directives = NonNullable<StartReplicasOptions['directives']>;

/** Runs `work` with consecutive ports starting at `first`, or with free ports if `first` is 0. */
export function onPorts<Result>(
  first: number,
  count: number,
  work: (ports: readonly number[]) => Promise<Result>,
): Promise<Result> {
  if (first === 0) return onFreePorts(count, work);
  return work(Array.from({ length: count }, (_, i) => first + i));
}

export class EmbeddedReplicas extends Topology implements RunningReplicas {
  readonly nodes: EmbeddedServer[] = [];

  async startServers(options: StartReplicasOptions, ports: readonly number[]): Promise<void> {
    const historyId = randomId();
    const planFor = (port: number, directives: StartReplicasOptions['directives']) => {
      const plan = planOf({
        directives: { ...ofMembers(options), ...directives },
        keepsProcess: keepsProcess(options),
        log: logOf(options, port),
      });
      if (plan.keepsFiles) throw new TypeError(`directives: ${noFiles}`);
      return { ...plan, historyId, configFile: 'redis.conf' };
    };
    const [first, ...others] = ports;
    this.nodes.push(await this.start(planFor(first, {}), first));
    const follow = { replicaof: [host, first] };
    const starting = others.map((port) => this.start(planFor(port, follow), port));
    this.nodes.push(...(await Promise.all(starting)));
    await this.waitForReplicas();
  }

  becomeReady(): Promise<void> {
    return this.waitForReplicas();
  }

  /** Waits until all running replicas are in sync. */
  async waitForReplicas(options?: WaitOptions): Promise<void> {
    await this.until(
      () => isInSync(this.primary, this.replicas),
      'the replicas are not in sync',
      options,
    );
  }

  async waitForPrimary(options?: WaitOptions): Promise<EmbeddedServer> {
    await this.until(() => this.hasPrimary, 'no primary is available', options);
    return this.primary;
  }

  /** True if clients can find a primary that accepts writes. */
  protected get hasPrimary(): boolean {
    return isWritablePrimary(this.primary);
  }

  get primary(): EmbeddedServer {
    return primaryAmong(this.nodes);
  }

  get replicas(): readonly EmbeddedServer[] {
    const { primary } = this;
    return this.nodes.filter((node) => node !== primary);
  }
}
