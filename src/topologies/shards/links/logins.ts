/**
 * The connections on which other shards have authenticated to this leader. They are clients whose
 * replies pass the commit barrier like any other, but no user's permissions apply to them.
 *
 * (1) Such a connection ends with this leader. Its requests are never repeated on the next one.
 * (2) A password allows only JOIN and REJOIN. It can be revoked, which would not close a session
 *     that has no user.
 */

import type { Context } from '../../../database/engine/context.ts';
import { fail } from '../../../database/engine/reply-error.ts';
import type { Session } from '../../../database/engine/session.ts';
import { type Handshake, wrongSecret } from '../../raft/transport/handshake.ts';
import { stillStarting } from '../joining.ts';
import type { ShardId } from '../map/shard-map.ts';
import type { ShardLeader } from '../shard-leader.ts';
import { bytesOf, newHandshake, otherCluster, takeBytes } from './handshake.ts';

interface Login {
  readonly handshake: Handshake;
  /** `shard`: it has the cluster's key. `joiner`: it has only a password, and may only join. */
  is: 'unknown' | 'joiner' | 'shard';
  peer: ShardId;
}

export class Logins {
  readonly #leader: ShardLeader;
  readonly #logins = new Map<Session, Login>();

  constructor(leader: ShardLeader) {
    this.#leader = leader;
  }

  get clearTextCount(): number {
    const { server } = this.#leader;
    return [...this.#logins.keys()].filter((session) => !server.viewOf(session).isTls).length;
  }

  /** SHARDLINK CHALLENGE */
  challenge({ reply, session }: Context): void {
    const { shard } = this.#leader;
    const isClear = !shard.server.viewOf(session).isTls;
    if (isClear && shard.raft.transport.tls === 'refused') fail('ERR this shard requires TLS');
    if (shard.committed?.map === undefined) fail('ERR its group is not in a cluster yet');
    if (this.#logins.has(session)) fail('ERR the handshake has begun already');
    const handshake = newHandshake(shard, 'acceptor');
    const bytes = bytesOf(handshake.challenge);
    this.#logins.set(session, { handshake, is: 'unknown', peer: '' });
    reply.bulk(bytes, 0, bytes.length);
  }

  /** SHARDLINK HELLO message */
  hello({ args, reply, session }: Context): void {
    const login = this.#logins.get(session);
    if (login?.is !== 'unknown') fail('ERR no handshake has begun');
    const step = takeBytes(login.handshake, args.copy(2));
    if (step.is !== 'done' || step.send === undefined) {
      this.#logins.delete(session);
      fail(`ERR ${step.is === 'failed' ? step.reason : 'the handshake is invalid'}`);
    }
    const refusal = this.#leader.identity.refusalOf(step.peer);
    if (refusal !== undefined) {
      this.#logins.delete(session);
      fail(`ERR ${refusal}`);
    }
    const bytes = bytesOf(step.send);
    login.is = step.isMember ? 'shard' : 'joiner';
    login.peer = step.peer.id;
    // See (2).
    if (step.isMember) {
      session.isAuthenticated = true;
      session.user = undefined;
    }
    reply.bulk(bytes, 0, bytes.length);
  }

  /** SHARDLINK JOIN, and SHARDLINK REJOIN cluster */
  join({ args, reply, session }: Context): void {
    const login = this.#logins.get(session);
    if (login?.is !== 'joiner') fail('NOPERM Only a new shard may run this command');
    const { identity, settings, shard, state } = this.#leader;
    const { cluster } = state;
    const isOut = this.#leader.map.plan.removed.includes(login.peer);
    const { passwords } = shard.raft.transport.credentials(true);
    if (!isOut && !login.handshake.provesOneOf(passwords)) fail(`ERR ${wrongSecret}`);
    if (args.count > 2 && (args.length(2) !== cluster.length || args.text(2) !== cluster)) {
      if (args.length(2) === cluster.length) identity.expected(args.text(2));
      fail(`ERR ${otherCluster}`);
    }
    if (args.count === 2 && shard.awaitsCreation) {
      if (!identity.isOverdue) fail(`TRYAGAIN ${stillStarting}`);
      this.#leader.create();
    }
    const { map } = this.#leader;
    // A removed shard gets no more settings, so it redirects new shards as it does clients.
    if (args.count === 2 && settings.lags && shard.phase === 'removed') {
      const members = map.rosters[map.plan.controller]?.members ?? [];
      fail(['REMOVED', ...members.map(({ address }) => address)].join(' '));
    }
    // The password may be one that the cluster does not accept.
    if (settings.lags || !shard.isVerified) fail('TRYAGAIN its group lacks the latest users');
    const sealed = isOut ? '' : login.handshake.seal(state.key);
    // The map may exceed the output limit of unauthenticated clients. No further request runs.
    session.isAuthenticated = true;
    reply.bulkText([cluster, sealed, JSON.stringify(map)].join(' '));
    session.carrier.close('afterReplies');
  }

  /** Returns the shard that the session belongs to, if any. */
  peerOf(session: Session): ShardId | undefined {
    const login = this.#logins.get(session);
    return login?.is === 'shard' ? login.peer : undefined;
  }

  /** Decrypts a key that a shard has sent on its connection. */
  unseal(session: Session, sealed: string): string {
    return (this.#logins.get(session) as Login).handshake.seal(sealed);
  }

  sessionClosed(session: Session): void {
    this.#logins.delete(session);
  }

  /** Spares the connections that have proved one of the keys. */
  closeAll(keys: readonly string[] = []): void {
    for (const [session, { handshake }] of [...this.#logins]) {
      if (!handshake.provesOneOf(keys)) session.carrier.close('now');
    }
  }
}
