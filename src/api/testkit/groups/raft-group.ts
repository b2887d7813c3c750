/** A Raft group behind a load balancer. The members form the group as servers do. */
import { raftMembersMax } from '../../../database/engine/config/directives/raft.ts';
import { checkNumber } from '../../../host/options/check.ts';
import type { IoredisOptions, RunningRaftGroup, StartRaftOptions, WaitOptions } from '../index.ts';
import { Group } from './group.ts';
import {
  type Directives,
  type Endpoint,
  type GroupHost,
  type GroupServer,
  portMax,
  type ServerSpec,
} from './group-host.ts';
import {
  areMembersInSync,
  hasLeader,
  isGroupWhole,
  leaderAmong,
  Rotation,
} from './raft-members.ts';
import { addressOf } from './state-text.ts';

/** Allows for the randomized timeout and for a split vote. */
const timeoutsPerFailover = 4;

export async function raftGroup(host: GroupHost, options: StartRaftOptions): Promise<RaftGroup> {
  const count = memberCountOf(options);
  checkNumber('port', options.port ?? 0, 0, portMax - count);
  const addresses = await host.addresses('node', count);
  const nodes = await host.startServers(memberSpecs(addresses, options.directives));
  const rotation = new Rotation(nodes);
  return new RaftGroup(host, nodes, await host.openLoadBalancer(() => rotation.choose()));
}

export function memberCountOf(options: StartRaftOptions): number {
  const count = options.members ?? 3;
  checkNumber('members', count, 1, raftMembersMax);
  refuseDirective(options, 'raft-members', 'members');
  return count;
}

export function refuseDirective(
  { directives }: StartRaftOptions,
  name: string,
  option: string,
): void {
  if (Object.keys(directives ?? {}).some((given) => given.toLowerCase() === name)) {
    throw new TypeError(`directives: ${name} is set automatically; use the ${option} option`);
  }
}

export function memberSpecs(addresses: readonly Endpoint[], given: Directives = {}): ServerSpec[] {
  const directives = { ...given, 'raft-members': addresses.map(addressOf) };
  return addresses.map((at) => ({ at, directives }));
}

export function failoverMsOf(members: readonly GroupServer[]): number | undefined {
  const timeoutMs = members[0].server.config.integer('raft-election-timeout');
  return members.length > 2 ? timeoutsPerFailover * timeoutMs : undefined;
}

class RaftGroup extends Group implements RunningRaftGroup {
  readonly host: string;
  readonly port: number;

  constructor(host: GroupHost, nodes: readonly GroupServer[], loadBalancer: Endpoint) {
    super(host, nodes);
    this.host = loadBalancer.host;
    this.port = loadBalancer.port;
  }

  protected get isFormed(): boolean {
    return isGroupWhole(this.nodes);
  }

  get failoverMs(): number | undefined {
    return failoverMsOf(this.nodes);
  }

  protected override get writers(): readonly GroupServer[] {
    return [this.leader];
  }

  get leader(): GroupServer {
    return leaderAmong(this.nodes);
  }

  get followers(): readonly GroupServer[] {
    const { leader } = this;
    return this.nodes.filter((node) => node !== leader);
  }

  async waitForLeader(options?: WaitOptions): Promise<GroupServer> {
    await this.until(() => hasLeader(this.nodes), 'the group has no leader', options);
    return this.leader;
  }

  waitForReplicas(options?: WaitOptions): Promise<void> {
    return this.until(() => areMembersInSync(this.nodes), 'the members are not in sync', options);
  }

  get ioredis(): IoredisOptions {
    return { ...this.leader.ioredis, host: this.host, port: this.port };
  }

  get url(): string {
    const { password } = this.leader;
    const login = password === undefined ? '' : `:${encodeURIComponent(password)}@`;
    return `redis://${login}${this.host}:${this.port}`;
  }

  get nodeRedis(): RunningRaftGroup['nodeRedis'] {
    return { url: this.url };
  }
}
