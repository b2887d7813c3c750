/** A primary and its replicas. */
import { checkNumber } from '../../../host/options/check.ts';
import type { RunningReplicas, StartReplicasOptions, WaitOptions } from '../index.ts';
import { Group, withPrimaryPassword } from './group.ts';
import { type GroupHost, type GroupServer, portMax } from './group-host.ts';
import { isInSync, isWritablePrimary, primaryAmong } from './members.ts';

const replicasMax = 99;

export async function replicaGroup(
  host: GroupHost,
  options: StartReplicasOptions,
): Promise<ReplicaGroup> {
  checkNumber('port', options.port ?? 0, 0, portMax - replicaCount(options));
  return new ReplicaGroup(host, await startPrimaryAndReplicas(host, options));
}

export function replicaCount(options: StartReplicasOptions): number {
  const replicas = options.replicas ?? 1;
  checkNumber('replicas', replicas, 0, replicasMax);
  return replicas;
}

export async function startPrimaryAndReplicas(
  host: GroupHost,
  options: StartReplicasOptions,
): Promise<readonly GroupServer[]> {
  const [first, ...others] = await host.addresses('node', replicaCount(options) + 1);
  const historyId = host.newId('history', 0);
  const directives = withPrimaryPassword(options.directives);
  const follow = { ...directives, replicaof: [first.host, first.port] };
  return [
    ...(await host.startServers([{ at: first, directives, historyId }])),
    ...(await host.startServers(others.map((at) => ({ at, directives: follow, historyId })))),
  ];
}

export class ReplicaGroup extends Group implements RunningReplicas {
  protected get isFormed(): boolean {
    return true;
  }

  get failoverMs(): number | undefined {
    return undefined;
  }

  get primary(): GroupServer {
    return primaryAmong(this.nodes);
  }

  get replicas(): readonly GroupServer[] {
    const { primary } = this;
    return this.nodes.filter((node) => node !== primary);
  }

  async waitForPrimary(options?: WaitOptions): Promise<GroupServer> {
    await this.until(() => this.hasPrimary, 'no primary is available', options);
    return this.primary;
  }

  waitForReplicas(options?: WaitOptions): Promise<void> {
    const isTrue = (): boolean => isInSync(this.primary, this.replicas);
    return this.until(isTrue, 'the replicas are not in sync', options);
  }

  /** True if clients can find a primary that accepts writes. */
  protected get hasPrimary(): boolean {
    return isWritablePrimary(this.primary);
  }
}
