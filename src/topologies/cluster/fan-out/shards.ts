/**
 * Lets a command handler send requests to the cluster's primaries. The requests are sent on the
 * connections that also carry cluster-wide queries (shard-links.ts).
 */

import type { Reply } from '../../../common/resp/reply.ts';
import type { Context } from '../../../database/engine/context.ts';
import type { Session } from '../../../database/engine/session.ts';
import type { Primary, Shards } from '../../../database/engine/shards.ts';
import type { ClusterView } from '../cluster-view.ts';
import type { LinkHost, NodeLinks } from './shard-links.ts';

interface ShardsOptions {
  readonly cluster: ClusterView;
  readonly host: LinkHost;
  readonly links: NodeLinks;
  /** True if the session has sent SHARDSCOPE, which marks it as a connection from another node. */
  isShard(session: Session): boolean;
  /** Called when the running command begins to change state on other connections. */
  changing(): void;
}

export class ClusterShards implements Shards {
  readonly #options: ShardsOptions;

  constructor(options: ShardsOptions) {
    this.#options = options;
  }

  roleOf(session: Session): 'alone' | 'coordinator' | 'shard' {
    if (this.#options.isShard(session)) return 'shard';
    const { myself, slots } = this.#options.cluster;
    const hasAll = myself.slots.size === slots.owners.length && slots.migratingTo.size === 0;
    return hasAll ? 'alone' : 'coordinator';
  }

  get firstSlot(): number | undefined {
    const { myself } = this.#options.cluster;
    return myself.isVoter ? myself.slots.ranges()[0][0] : undefined;
  }

  /**
   * Returns the primaries. A request is sent over a connection even if its target is this node, so
   * that a write passes the same checks on every node before it runs.
   */
  primaries(): Primary[] {
    const { cluster, links } = this.#options;
    return cluster.members.all
      .filter(({ address, hasFailed, isInHandshake, isPrimary, isVoter }) => {
        return isVoter || (isPrimary && !hasFailed && !isInHandshake && address.host !== '');
      })
      .map((node) => ({
        id: node.id,
        address: links.addressOf(node),
        ownsSlots: node.isVoter,
        send: ({ database, ...message }, answered) =>
          links.send(node, { ...message, request: { database, user: undefined } }, answered),
      }));
  }

  hold({ engine, reply, session }: Context): (outcome: Reply) => void {
    let result: Reply | undefined;
    const ended = (): void => {
      if (result?.is === 'integer') reply.integer(Number(result.value));
      else reply.ok();
    };
    this.#options.changing();
    engine.blockWithoutKeys(session, { timeoutMs: 0, ignoresClientUnblock: true, ended });
    const { blocked } = session;
    return (outcome) => {
      result = outcome;
      if (session.blocked !== blocked) return;
      engine.unblock(session, outcome.is === 'error' ? outcome.text : undefined);
    };
  }

  after(ms: number, work: () => void): void {
    const { host } = this.#options;
    if (ms === 0) host.platform.clock.soon(() => host.event(work));
    else host.platform.clock.after(ms, () => host.event(work));
  }
}
