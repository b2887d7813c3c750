/** Describes this group's members for the map. Each member states its addresses in its pings. */

import { ClusterSettings } from '../cluster/settings.ts';
import { parseJson } from '../raft/json-checks.ts';
import type { ShardHost } from './host.ts';
import { type Endpoints, isEndpoints, type ShardMember } from './map/shard-map.ts';
import type { Shard } from './shard.ts';

export function ownEndpoints({ config }: ShardHost): Endpoints {
  const { announcedHost, hostname, port, tlsPort, views } = new ClusterSettings(config);
  const plain = { host: '', port, tlsPort, hostname: '', views: '' };
  const endpoints = { ...plain, host: announcedHost, hostname, views };
  // One invalid text would make the other shards refuse the whole map.
  return parseJson(JSON.stringify(endpoints), isEndpoints) ?? plain;
}

export function ownMember({ raft, server }: Shard): ShardMember {
  const { id } = raft.state;
  const { offset } = server.replication;
  return { id, address: raft.transport.ownAddress, ...ownEndpoints(server), isDown: false, offset };
}

/** Returns the members as the leader sees them now, or `before` if only their offsets differ. */
export function currentMembers(
  shard: Shard,
  before: readonly ShardMember[],
): readonly ShardMember[] {
  const { transport, log, state } = shard.raft;
  const members: ShardMember[] = [];
  for (const { address, id, isVoter } of log.membership.members) {
    if (id === state.id) {
      members.unshift({ ...ownMember(shard), address });
      continue;
    }
    const ping = transport.of(id)?.ping;
    const known = before.find((member) => member.id === id);
    const endpoints = parseJson(ping?.endpoints ?? '', isEndpoints) ?? known;
    if (endpoints === undefined || !isVoter) continue;
    const { host, hostname, port, tlsPort, views } = endpoints;
    const health = { isDown: !transport.isResponsive(id), offset: ping?.offset ?? 0 };
    members.push({ id, address, host, port, tlsPort, hostname, views, ...health });
  }
  return members.length === 0 || summaryOf(members) === summaryOf(before) ? before : members;
}

function summaryOf(members: readonly ShardMember[]): string {
  return JSON.stringify(members.map((member) => ({ ...member, offset: member.offset > 0 })));
}
