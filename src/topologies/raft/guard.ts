/**
 * What the rest of the server asks of Raft mode: which commands to refuse, and what WAIT counts.
 */

import type { Args } from '../../database/engine/args.ts';
import { isSentinel } from '../../database/engine/clients/sentinel-client.ts';
import type { Command } from '../../database/engine/command.ts';
import type { RaftHooks } from '../../database/engine/gates/raft.ts';
import type { Session } from '../../database/engine/session.ts';
import { groupReplicaOfRefusal } from '../replication/group-source.ts';
import type { StatusHost } from './admin/status.ts';
import { pageRefusal } from './clients/paging.ts';
import { imitatesEvent } from './discovery/events.ts';
import { replicaFields, replyRole, sentinelSections } from './discovery/sentinel-port.ts';
import type { Import } from './import/import.ts';
import { isSharedDirective } from './settings/shared-directives.ts';

const unloggedDebugCommands = ['change-repl-id', 'loadaof', 'replicate'];

const refused = (why: string): string => `ERR Not allowed in Raft mode: ${why}`;

export function raftHooks(raft: StatusHost & { readonly import: Import }): RaftHooks {
  const { applier, consensus, host, leaderRole, log } = raft;
  const reaches = (index: number, offset: number): boolean => (log.offsetAt(index) ?? -1) >= offset;
  return {
    refusal: (session, command) => refusal(raft, session, command),
    intercept: (session, command) => raft.sharding?.leader?.changes.intercept(session, command),
    replyRole: (session, reply) =>
      (!session.isSentinelClient && raft.import.replyRole(reply)) ||
      replyRole(raft, session, reply),
    replicaFields: () => raft.import.infoFields ?? replicaFields(raft),
    sentinelSections: () => sentinelSections(raft),
    isOnReplica(session) {
      if (host.engine.cluster === undefined) return raft.import.committed !== undefined;
      return (
        consensus.role !== 'leader' || leaderRole.leader?.remote.clientOf(session) !== undefined
      );
    },
    membersAt(offset) {
      const peers = [...(consensus.leadership?.peers.values() ?? [])];
      return peers.filter(({ durableIndex }) => reaches(durableIndex, offset)).length;
    },
    hasSynced: (offset) => reaches(log.durableIndex, offset),
    whenCommitted: (done) => applier.whenCommitted(applier.dataIndex, done),
  };
}

function refusal(raft: StatusHost, session: Session, command: Command): string | undefined {
  const { name } = command;
  const { args } = raft.host.engine.context;
  if (command.has('pages')) return pageRefusal(session, args, dataCopy(raft));
  // A Sentinel that once saw the group as a replica would undo the takeover, and so erase its data.
  // A refusal before the command is queued also discards the CLIENT KILL in the same transaction.
  if (command.has('follows_source')) return isSentinel(session) ? groupReplicaOfRefusal : undefined;
  if (name === 'save') return refused('SAVE could store uncommitted writes. Use BGSAVE');
  if (name === 'bgrewriteaof') return refused('the Raft log replaces the AOF');
  if (name === 'script|debug') {
    return args.is(2, 'no') ? undefined : refused('scripts cannot be debugged');
  }
  if (name === 'debug') {
    const isUnlogged =
      unloggedDebugCommands.some((word) => args.is(1, word)) ||
      (args.is(1, 'reload') && args.count > 2);
    return isUnlogged ? refused("it would change only this member's data") : undefined;
  }
  if (name === 'acl|save') {
    const isForwarded = raft.leaderRole.leader?.remote.clientOf(session) !== undefined;
    return isForwarded ? refused('a follower runs ACL SAVE only outside MULTI') : undefined;
  }
  if (name === 'config|set') return configRefusal(raft, session, args);
  const { applier } = raft;
  const isComplete = applier.state === 'ready' && (raft.leaderRole.leader || applier.isReadable);
  if (isComplete) return undefined;
  return `${name === 'bgsave' ? 'ERR' : 'NOMASTERLINK'} This Raft member has not caught up yet`;
}

/** Names this member's copy of the data set. Loading or moving data makes a new copy. */
function dataCopy(raft: StatusHost): string {
  const { applier, host, sharding } = raft;
  const { transfers } = raft.snapshots;
  const changes = applier.rollbacks + transfers.received + (sharding?.routing.layout ?? 0);
  return `${host.runId.slice(0, 12)}-${changes}`;
}

function configRefusal(raft: StatusHost, session: Session, args: Args): string | undefined {
  const { config } = raft.host;
  const shared = new Set<boolean>();
  for (let i = 2; i + 1 < args.count; i += 2) {
    const name = config.find(args.word(i))?.slot.name;
    const isOff = ['no', '0', ''].includes(args.word(i + 1));
    if (name === 'appendonly' && !isOff) return refused('the Raft log replaces the AOF');
    if (name === 'repl-sync-replicas' && !isOff) return refused('writes wait for a majority');
    if (name !== undefined) shared.add(isSharedDirective(config, name));
  }
  // A forwarded command would change the local directives of the wrong server.
  const isForwarded = raft.router.routeOf(session) === undefined;
  if (!isForwarded || !shared.has(false)) return undefined;
  return refused('a follower sets local directives only in a CONFIG SET of their own');
}

export function publishRefusal(args: Args, primaryName: string): string | undefined {
  if (!imitatesEvent(args, primaryName)) return undefined;
  return refused('Sentinel-aware clients trust this channel, so only the group publishes to it');
}
