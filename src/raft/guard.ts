/**
 * What the rest of the server asks of Raft mode: which commands to refuse, and what WAIT counts.
 */

import type { Args } from '../engine/args.ts';
import type { Command } from '../engine/command.ts';
import type { RaftHooks } from '../engine/gates/raft.ts';
import type { InfoField, InfoSection } from '../engine/info/info.ts';
import type { Session } from '../engine/session.ts';
import type { ReplyWriter } from '../resp/reply-writer.ts';
import type { StatusHost } from './admin/status.ts';
import type { Applier } from './applier.ts';
import { pageRefusal } from './clients/paging.ts';
import type { Router } from './clients/router.ts';
import { isEventChannel } from './discovery/events.ts';
import { replicaFields, replyRole, sentinelSections } from './discovery/sentinel-port.ts';
import { hasFeature } from './features.ts';
import type { Sharding } from './host.ts';
import { isSharedDirective } from './settings/shared-directives.ts';

const unloggedDebugCommands = ['change-repl-id', 'loadaof', 'replicate'];

const refused = (why: string): string => `ERR Not allowed in Raft mode: ${why}`;

type GuardHost = StatusHost & {
  readonly applier: Pick<Applier, 'dataIndex' | 'isReadable' | 'session' | 'whenCommitted'>;
  readonly router: Pick<Router, 'routeOf'>;
  readonly sharding: Pick<Sharding, 'intercept' | 'layout'> | undefined;
};

export class RaftGuard implements RaftHooks {
  readonly #raft: GuardHost;

  constructor(raft: GuardHost) {
    this.#raft = raft;
    raft.host.engine.pubsub.refusal = (args) => this.#publishRefusal(args);
  }

  refusal(session: Session, command: Command, args: Args): string | undefined {
    const { name } = command;
    if (command.has('pages')) return pageRefusal(session, args, this.#dataCopy);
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
      const isForwarded = this.#raft.leaderRole.leader?.remote.clientOf(session) !== undefined;
      return isForwarded ? refused('a follower runs ACL SAVE only outside MULTI') : undefined;
    }
    if (name === 'config|set') return this.#configRefusal(session, args);
    const { applier } = this.#raft;
    const isComplete =
      applier.state === 'ready' && (this.#raft.leaderRole.leader || applier.isReadable);
    if (isComplete) return undefined;
    return `${name === 'bgsave' ? 'ERR' : 'NOMASTERLINK'} This Raft member has not caught up yet`;
  }

  intercept(session: Session, command: Command): string | undefined {
    return this.#raft.sharding?.intercept(session, command);
  }

  /** Names this member's copy of the data set. Loading or moving data makes a new copy. */
  get #dataCopy(): string {
    const { applier, host, sharding } = this.#raft;
    const { transfers } = this.#raft.snapshots;
    const changes = applier.rollbacks + transfers.received + (sharding?.layout ?? 0);
    return `${host.runId.slice(0, 12)}-${changes}`;
  }

  hasOlderReplicas(session: Session): boolean {
    const { applier } = this.#raft;
    return !hasFeature(this.#raft.version, 'newCommands') && session !== applier.session;
  }

  #publishRefusal(args: Args): string | undefined {
    if (!isEventChannel(args, 1)) return undefined;
    return refused('Sentinel-aware clients trust this channel, so only the group publishes to it');
  }

  replyRole(session: Session, reply: ReplyWriter): boolean {
    return replyRole(this.#raft, session, reply);
  }

  replicaFields(): readonly InfoField[] | undefined {
    return replicaFields(this.#raft);
  }

  isOnReplica(session: Session): boolean {
    const { consensus, host, leaderRole } = this.#raft;
    if (host.engine.cluster === undefined) return false;
    return consensus.role !== 'leader' || leaderRole.leader?.remote.clientOf(session) !== undefined;
  }

  sentinelSections(): readonly InfoSection[] {
    return sentinelSections(this.#raft);
  }

  #configRefusal(session: Session, args: Args): string | undefined {
    const { config } = this.#raft.host;
    const shared = new Set<boolean>();
    for (let i = 2; i + 1 < args.count; i += 2) {
      const name = config.find(args.word(i))?.slot.name;
      const isOff = ['no', '0', ''].includes(args.word(i + 1));
      if (name === 'appendonly' && !isOff) return refused('the Raft log replaces the AOF');
      if (name === 'repl-sync-replicas' && !isOff) return refused('writes wait for a majority');
      if (name !== undefined) shared.add(isSharedDirective(config, name, this.#raft.version));
    }
    // A forwarded command would change the local directives of the wrong server.
    const isForwarded = this.#raft.router.routeOf(session) === undefined;
    if (!isForwarded || !shared.has(false)) return undefined;
    return refused('a follower sets local directives only in a CONFIG SET of their own');
  }

  membersAt(offset: number): number {
    const { consensus, log } = this.#raft;
    const peers = [...(consensus.leadership?.peers.values() ?? [])];
    return peers.filter(({ durableIndex }) => (log.offsetAt(durableIndex) ?? -1) >= offset).length;
  }

  hasSynced(offset: number): boolean {
    const { log } = this.#raft;
    return (log.offsetAt(log.durableIndex) ?? -1) >= offset;
  }

  whenCommitted(done: (isCommitted: boolean) => void): void {
    const { applier } = this.#raft;
    applier.whenCommitted(applier.dataIndex, done);
  }
}
