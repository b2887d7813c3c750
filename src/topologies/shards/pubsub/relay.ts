/**
 * Carries PUBLISH between the shards. A leader sends the committed messages of its outbox to each
 * other shard, one batch at a time. Publishers never wait for that.
 *
 * (1) The receiver commits how many of the sender's messages it has seen, in the entry to which
 *     their delivery belongs. It skips repeated ones, so either leader may fail at any time.
 * (2) If messages are missing for good, the receiver disconnects its subscribers.
 * (3) A script can publish a message that is too large for a request. It is left out, because the
 *     receiver would refuse it again and again.
 */

import type { RequestWord } from '../../../common/resp/request-writer.ts';
import type { Context } from '../../../database/engine/context.ts';
import { fail, replyErrors } from '../../../database/engine/reply-error.ts';
import { ShardLink } from '../links/shard-link.ts';
import type { ShardId } from '../map/shard-map.ts';
import { isRemoved, type ShardState } from '../map/shard-state.ts';
import type { ShardLeader } from '../shard-leader.ts';
import { bytesOf, type Publication, relaySetting } from './outbox.ts';

const batchBytes = 512 * 1024;
const retryMs = 200;

interface Peer {
  readonly link: ShardLink;
  /** How many messages the shard has committed. Undefined until it has told this leader. */
  count: number | undefined;
  dueMs: number;
}

export class Relay {
  readonly #leader: ShardLeader;
  readonly #peers = new Map<ShardId, Peer>();
  /** The number of this shard's messages that are committed. */
  #committed: number;
  #hasLoggedLeaving = false;

  constructor(leader: ShardLeader) {
    this.#leader = leader;
    this.#committed = leader.shard.outbox.state.published;
  }

  // Sending.

  /** Called when messages have been added to this turn's entry. */
  published(): void {
    const leader = this.#leader;
    const { published } = leader.shard.outbox.state;
    leader.raft.leader?.afterCommit(() => {
      if (leader.hasEnded) return;
      this.#committed = published;
      leader.once(this, 0, () => this.#advance());
    });
  }

  tick(): void {
    const { gossip, state } = this.#leader;
    const { others } = gossip;
    for (const [id, { link }] of this.#peers) {
      link.followLeader();
      if (others.includes(id)) continue;
      link.close();
      this.#peers.delete(id);
    }
    this.#advance();
    if (isRemoved(state)) this.#disconnectSubscribers('this shard has left the cluster');
  }

  #advance(): void {
    const { gossip, shard } = this.#leader;
    if (this.#committed === 0 || shard.committed?.map === undefined) return;
    let delivered = this.#committed;
    for (const id of gossip.others) {
      const peer = this.#peerOf(id);
      delivered = Math.min(delivered, peer.count ?? 0);
      if (peer.count !== this.#committed && this.#leader.nowMs >= peer.dueMs) this.#send(peer);
    }
    if (delivered > shard.outbox.state.delivered) shard.outbox.delivered(delivered);
  }

  #peerOf(id: ShardId): Peer {
    let peer = this.#peers.get(id);
    if (peer === undefined) {
      const link = new ShardLink(this.#leader, { peer: id });
      peer = { link, count: undefined, dueMs: 0 };
      this.#peers.set(id, peer);
    }
    return peer;
  }

  #send(peer: Peer): void {
    const leader = this.#leader;
    const { outbox, raft } = leader.shard;
    let first = Math.min(Math.max(peer.count ?? 0, outbox.first), this.#committed);
    // A message that does not fit begins a batch, since it is larger than `batchBytes`.
    while (first >= outbox.first && first < this.#committed && !this.#fits(outbox.at(first)))
      first++;
    const words: RequestWord[] = ['SHARDLINK', 'PUBLISH', raft.state.group, first];
    let bytes = 0;
    for (let next = first; next >= outbox.first && next < this.#committed; next++) {
      bytes += bytesOf(outbox.at(next));
      if (bytes > batchBytes && next > first) break;
      words.push(...outbox.at(next));
    }
    peer.dueMs = Number.POSITIVE_INFINITY;
    peer.link.ask(words, (reply) => {
      const count = reply.is === 'integer' ? Number(reply.value) : -1;
      const isValid = count >= first && count <= this.#committed;
      peer.dueMs = isValid ? 0 : leader.nowMs + retryMs;
      if (isValid) peer.count = count;
      this.#advance();
    });
  }

  /** See (3). The limits are the same in all shards. */
  #fits(publication: Publication): boolean {
    const { config } = this.#leader.server;
    const bulkBytesMax = config.integer('proto-max-bulk-len');
    return (
      bytesOf(publication) <= config.integer('client-query-buffer-limit') &&
      publication.every(({ length }) => length <= bulkBytesMax)
    );
  }

  // Receiving.

  /** SHARDLINK PUBLISH group first [channel message ...] */
  receive({ args, engine, reply }: Context, source: ShardId): void {
    const { gossip, shard } = this.#leader;
    const { received } = shard.outbox.state;
    const [group, first] = [args.text(2), args.integer(3)];
    const end = first + (args.count - 4) / 2;
    if (first < 0 || !Number.isSafeInteger(end) || group.length > 64) fail(replyErrors.syntax);
    const [knownGroup, seen] = received[source] ?? [group, 0];
    // RAFT RECOVER makes a new group, which may have lost messages and reuses their numbers.
    const hasGap = knownGroup !== group || first > seen;
    if (!hasGap && end <= seen) {
      reply.integer(seen);
      return;
    }
    if (hasGap) this.#disconnectSubscribers(`messages of shard ${source} may have been lost`);
    for (let i = 4 + (hasGap ? 0 : 2 * (seen - first)); i < args.count; i += 2) {
      const [channel, message] = [args.slice(i), args.slice(i + 1)];
      engine.pubsub.publish(channel, 0, channel.length, message, 0, message.length);
    }
    if (!(source in received)) {
      for (const id of Object.keys(received)) if (!gossip.others.includes(id)) delete received[id];
    }
    received[source] = [group, end];
    shard.raft.settings.changed(relaySetting);
    // Members tell from the replication offset whether their subscribers may have missed a message.
    engine.feed?.part('replicas')?.command(0, ['PING']);
    reply.integer(end);
  }

  /** A shard that is removed while it does not answer may have messages that it never sent. */
  stateChanged(before: ShardState | undefined): void {
    const removed = this.#leader.shard.state?.map?.plan.removed ?? [];
    const isNew = (id: ShardId): boolean => before?.map?.plan.removed.includes(id) === false;
    const lost = before?.unreachable.find((id) => removed.includes(id) && isNew(id));
    if (lost !== undefined) this.#disconnectSubscribers(`shard ${lost} was lost`);
  }

  /** See (2). Shard channels are not affected. */
  #disconnectSubscribers(why: string): void {
    const { pubsub, sessions } = this.#leader.server.engine;
    if (pubsub.count('channels') + pubsub.count('patterns') === 0) return;
    // Clients keep subscribing again on a shard that has left.
    if (!this.#hasLoggedLeaving)
      this.#leader.log('warning', `Disconnecting the Pub/Sub subscribers: ${why}`);
    this.#hasLoggedLeaving = isRemoved(this.#leader.state);
    for (const { carrier, subscriptions } of [...sessions.values()]) {
      if (subscriptions?.channels.size || subscriptions?.patterns.size) carrier.close('now');
    }
  }

  close(): void {
    this.#leader.shard.outbox.leaderEnded();
    for (const { link } of this.#peers.values()) link.close();
  }
}
