/**
 * Finds the acknowledged writes that were lost, by looking for their keys in the memory of the
 * current primaries. A client could not do that during a partition.
 *
 * (1) While there is no primary, the check is inconclusive, because the data may return with one.
 * (2) Sentinels are needed only to choose between several primaries. If none of them is running,
 *     the servers are checked like a primary with replicas.
 */

import {
  areSlotsServed,
  connectedMajority,
  isNamed,
  type Member,
  namedPrimary,
} from '../../../api/testkit/groups/members.ts';
import { hasLeader, leaderAmong } from '../../../api/testkit/groups/raft-members.ts';
import type { SimServer } from '../../../api/testkit/lab/server.ts';
import { latin1Bytes } from '../../../common/base/bytes.ts';
import type { SentinelNode } from '../../../server/sentinel/node.ts';
import { type Kind, serviceName } from './setups.ts';
import { keyOfWrite, type Writer } from './writer.ts';

interface Audited {
  readonly kind: Kind;
  readonly servers: readonly SimServer[];
  readonly members: readonly Member[];
  readonly writer: Writer;
}

/** The bytes of each key, by number. They are needed again for every check. */
const keys: Uint8Array[] = [];

/** Returns the numbers of the lost writes, or undefined; see (1). */
export function lostWrites(deployment: Audited): number[] | undefined {
  const primaries = primariesOf(deployment);
  const isUsable = ({ isStarted, server }: SimServer) => isStarted && !server.loading.isRunning;
  if (primaries.length === 0 || !primaries.every(isUsable)) return undefined;
  const databases = primaries.map(({ server }) => server.engine.keyspace.databases[0]);
  return deployment.writer.acknowledged.filter((number) => {
    keys[number] ??= latin1Bytes(keyOfWrite(number));
    return databases.every((db) => db.find(keys[number], 0, keys[number].length) === 0);
  });
}

function primariesOf({ kind, members, servers }: Audited): readonly SimServer[] {
  const isPrimary = (node: SimServer): boolean => node.isPrimary;
  switch (kind) {
    case 'replicas':
      return servers.filter(isPrimary);
    case 'sentinel': {
      const sentinels = members.slice(servers.length) as Member<SentinelNode>[];
      const named = namedPrimary(servers, sentinels, serviceName);
      if (named?.isPrimary && isNamed(named, sentinels, serviceName)) return [named];
      // See (2).
      const primaries = servers.filter(isPrimary);
      return named === undefined || primaries.length === 1 ? primaries : [];
    }
    case 'cluster':
      return areSlotsServed(servers) ? connectedMajority(servers).filter(isPrimary) : [];
    case 'raft': {
      const leader = leaderAmong(servers);
      return hasLeader(servers) && leader.server.raft?.leader?.isServing ? [leader] : [];
    }
  }
}
