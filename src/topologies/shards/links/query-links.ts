/**
 * The connections on which a leader sends queries and search definitions to the shards, including
 * its own; see docs/internals/fan-out.md. A member that does not lead has none.
 *
 * (1) Each message is answered once, even if this leader ends, because the senders outlive it.
 * (2) An idempotent message waits for a shard's next leader as long as that shard's clients do.
 */

import type { Reply } from '../../../common/resp/reply.ts';
import { encodePlain } from '../../cluster/fan-out/plain-data.ts';
import {
  type Message,
  protocolVersion,
  resultBytesMax,
} from '../../cluster/fan-out/shard-links.ts';
import type { ShardId } from '../map/shard-map.ts';
import type { ShardLeader } from '../shard-leader.ts';
import type { Answered } from './shard-link.ts';
import { codeOf, ShardLink } from './shard-link.ts';

type Finish = (reply: Reply) => void;

const retryMs = 100;

export class QueryLinks {
  readonly #leader: ShardLeader;
  readonly #links = new Map<ShardId, ShardLink>();
  readonly #pending = new Set<Finish>();

  constructor(leader: ShardLeader) {
    this.#leader = leader;
  }

  /** `waits` is false for a shard without slots, which nothing depends on. */
  send(to: ShardId, message: Message, waits: boolean, answered: Finish): void {
    const leader = this.#leader;
    const waitMs = leader.server.config.integer('raft-wait-timeout');
    const lateMs = waits && message.isIdempotent ? leader.nowMs + waitMs : 0;
    const finish: Finish = (reply) => {
      if (this.#pending.delete(finish)) answered(reply);
    };
    const attempt = (): void => {
      this.#ask(to, message, (reply, outcome) => {
        const isLost = outcome !== 'replied' || codeOf(reply) === 'NOLEADER';
        if (!isLost || leader.nowMs >= lateMs) finish(reply);
        else if (to in leader.map.rosters) leader.after(retryMs, attempt);
        else finish({ is: 'error', text: `TRYAGAIN Shard ${to} has left the cluster` });
      });
    };
    this.#pending.add(finish);
    attempt();
  }

  #ask(peer: ShardId, { request, words }: Message, answered: Answered): void {
    const replyMsMax = this.#leader.server.config.integer('cluster-node-timeout');
    const options = { peer, replyMsMax, replyBytesMax: resultBytesMax + 1024 };
    const link = this.#links.get(peer) ?? new ShardLink(this.#leader, options);
    let refusal: Parameters<Answered> | undefined;
    this.#links.set(peer, link);
    // If the scope is refused, the result may be for an earlier scope, and so for another user.
    link.ask(['SHARDSCOPE', protocolVersion, encodePlain(request)], (reply, outcome) => {
      if (reply.is === 'error') refusal = [reply, outcome];
    });
    link.ask(words, (...result) => answered(...(refusal ?? result)));
  }

  tick(): void {
    for (const [id, link] of this.#links) {
      link.followLeader();
      if (id in this.#leader.map.rosters) continue;
      this.#links.delete(id);
      link.close('it has left the cluster');
    }
  }

  /** See (1). */
  close(): void {
    const { server } = this.#leader.shard;
    const text = "CLUSTERDOWN This shard's leader has changed";
    for (const link of this.#links.values()) link.close();
    for (const finish of this.#pending) {
      server.platform.clock.soon(() => server.event(() => finish({ is: 'error', text })));
    }
  }
}
