/**
 * A connection to the leader of another shard. It is made on first use, by trying the shard's
 * members and following their hints.
 *
 * (1) Requests are sent only after the peer has proved that it is that shard. Another shard may
 *     have taken over the address, and its answer about a handover would be wrong.
 * (2) Each request gets one reply, in order, and never during the call. A failure is an error
 *     reply, and its `Outcome` says whether the request may have run.
 */

import { assert } from '../../../common/base/assert.ts';
import { latin1 } from '../../../common/base/bytes.ts';
import { Link, type Words } from '../../../common/link/link.ts';
import type { Reply } from '../../../common/resp/reply.ts';
import { parseMemberAddress } from '../../../database/engine/config/directives/raft.ts';
import type { Handshake } from '../../raft/transport/handshake.ts';
import type { Identity } from '../../raft/transport/messages.ts';
import { isReleaseRefusal } from '../../raft/transport/releases.ts';
import type { ShardId } from '../map/shard-map.ts';
import type { ShardLeader } from '../shard-leader.ts';
import {
  bytesOf,
  newHandshake,
  otherCluster,
  otherMembers,
  takeBytes,
  unconfirmed,
  wrongKey,
} from './handshake.ts';

export interface ShardLinkOptions {
  /** Undefined for any other shard at `cluster-join`. */
  readonly peer: ShardId | undefined;
  /** True to prove only a password or a retired key, to whoever is at the address. */
  readonly isGuest?: boolean;
  /** By default, `raft-wait-timeout`. */
  readonly replyMsMax?: number;
  readonly replyBytesMax?: number;
}

export type Rejection = 'cluster' | 'credentials' | 'members' | 'unconfirmed' | undefined;
export type Outcome = 'replied' | 'notSent' | 'unknown';
export type Answered = (reply: Reply, outcome: Outcome) => void;

interface Request {
  readonly words: Words | (() => Words);
  readonly done: Answered;
}

const attemptsMax = 20;

export class ShardLink {
  /** The handshake of the current connection. */
  handshake: Handshake | undefined;
  /**
   * Set if the latest connection found another cluster, or a shard that does not accept this one.
   */
  rejection: Rejection;
  /** Addresses to try before those in `cluster-join`. */
  hints: readonly string[] = [];
  /** The shortest time that a step of a handshake has taken, or 0 before the first. */
  roundTripMs = 0;
  readonly #leader: ShardLeader;
  readonly #options: ShardLinkOptions;
  #link: Link | undefined;
  #isReady = false;
  #hasAnswered = false;
  /** The requests that wait for the handshake. */
  readonly #waiting: Request[] = [];
  #untried: string[] = [];
  readonly #tried = new Set<string>();
  /** Where the member list had the leader when this connection was begun. */
  #expected = '';
  #address = '';
  #problem = '';
  #loggedRefusal = '';

  constructor(leader: ShardLeader, options: ShardLinkOptions) {
    this.#leader = leader;
    this.#options = options;
  }

  /** If `words` is a function, it is called once the handshake is done. */
  ask(words: Request['words'], done: Answered): void {
    if (this.#isReady) {
      this.#send({ words, done });
      return;
    }
    this.#waiting.push({ words, done });
    if (this.#link !== undefined) return;
    this.#untried = this.#addresses;
    this.#expected = this.#untried[0];
    this.#tried.clear();
    this.rejection = undefined;
    this.#problem = 'its members are unknown';
    this.#dialNext();
  }

  /** Closes the connection if the shard has announced another leader, for it may hang. */
  followLeader(): void {
    const [leader] = this.#addresses;
    if (this.#link === undefined || [this.#expected, this.#address].includes(leader)) return;
    this.close('it has a new leader');
  }

  get #addresses(): string[] {
    const { peer } = this.#options;
    const { server } = this.#leader.shard;
    if (peer === undefined)
      return [...this.hints, ...server.config.text('cluster-join').split(' ')];
    return this.#leader.map.rosters[peer]?.members.map(({ address }) => address) ?? [];
  }

  #send({ done, words }: Request): void {
    assert(this.#isReady && this.#link !== undefined, 'shard: the peer has proved its identity');
    this.#link.send(typeof words === 'function' ? words() : words, (reply) => {
      if (reply === undefined) this.#fail(done, 'the connection was lost', 'unknown');
      else if (!this.#leader.hasEnded) done(reply, 'replied');
    });
  }

  #fail(done: Answered, why: string, outcome: Outcome): void {
    const who = this.#options.peer === undefined ? 'The cluster' : `Shard ${this.#options.peer}`;
    const text = `CLUSTERDOWN ${who} is unreachable: ${why}`;
    this.#leader.after(0, () => done({ is: 'error', text }, outcome));
  }

  #dialNext(): void {
    const { raft, server } = this.#leader.shard;
    const address = this.#untried.find((one) => !this.#tried.has(one));
    if (address === undefined || this.#tried.size >= attemptsMax) {
      this.close(this.#problem);
      return;
    }
    const { dialer } = raft.transport;
    const to = dialer.endpointOf(address);
    const failed = (why: string): void => {
      if (this.#link !== link) return;
      if (!this.#hasAnswered) dialer.unanswered(address, to);
      if (why === otherCluster) this.rejection = 'cluster';
      if (why === wrongKey) this.rejection = 'credentials';
      if (why === otherMembers) this.rejection = 'members';
      if (why === unconfirmed) this.rejection = 'unconfirmed';
      this.#problem = `${address}: ${why}`;
      if (isReleaseRefusal(why) && why !== this.#loggedRefusal) {
        this.#loggedRefusal = why;
        this.#leader.log('warning', `Can't connect to the shard at ${this.#problem}`);
      }
      if (this.#isReady) this.close(why);
      else {
        this.#link = undefined;
        link.close();
        this.#dialNext();
      }
    };
    const link = new Link({
      replyMsMax: server.config.integer('raft-wait-timeout'),
      ...this.#options,
      platform: server.platform,
      to,
      listener: { lost: failed },
      event: (work) => raft.event(work),
    });
    this.#link = link;
    this.#address = address;
    this.#hasAnswered = false;
    this.#tried.add(address);
    link.open();
    this.handshake = newHandshake(this.#leader.shard, this.#options.isGuest ? 'guest' : 'dialer');
    this.#shakeHands(link, ['SHARDLINK', 'CHALLENGE'], failed);
  }

  #shakeHands(link: Link, words: Words, failed: (why: string) => void): void {
    const sentMs = this.#leader.nowMs;
    let isAnswered = false;
    this.#leader.after(this.#leader.raft.transport.timeoutMs, () => {
      if (!isAnswered) failed('timed out');
    });
    link.send(words, (reply) => {
      isAnswered = true;
      if (reply === undefined || this.#link !== link) return;
      this.#hasAnswered = true;
      const tookMs = this.#leader.nowMs - sentMs;
      this.roundTripMs = Math.min(this.roundTripMs || tookMs, tookMs);
      if (reply.is !== 'bulk') {
        const text = reply.is === 'error' ? reply.text : 'it does not follow the protocol';
        const [code, hint = ''] = text.split(' ');
        if (code === 'NOTLEADER' && parseMemberAddress(hint)) this.#untried.unshift(hint);
        failed(code === 'NOTLEADER' ? 'it is not the leader' : text.replace(/^ERR /, ''));
        return;
      }
      const step = takeBytes(this.handshake as Handshake, reply.bytes);
      if (step.is === 'failed') failed(step.reason);
      else if (step.is === 'continuing') {
        this.#shakeHands(link, ['SHARDLINK', 'HELLO', bytesOf(step.send)], failed);
      } else if (!this.#options.isGuest && !(step.isMember && this.#isWanted(step.peer))) {
        failed('it belongs to another shard');
      } else this.#open();
    });
  }

  #open(): void {
    this.#isReady = true;
    this.rejection = undefined;
    for (const request of this.#waiting.splice(0)) this.#send(request);
  }

  /** `cluster-join` may name a former machine, or a removed shard whose claims are void. */
  #isWanted(found: Identity): boolean {
    const { identity, map, state } = this.#leader;
    const { peer } = this.#options;
    if (peer !== undefined) return found.id === peer;
    return ![state.id, ...map.plan.removed].includes(found.id) && !identity.refusalOf(found);
  }

  /** Fails the pending requests. The next request makes a new connection. */
  close(why = 'the connection was closed'): void {
    const link = this.#link;
    this.#link = undefined;
    this.#isReady = false;
    link?.close();
    for (const { done } of this.#waiting.splice(0)) this.#fail(done, why, 'notSent');
  }
}

/** Returns the text of a bulk reply, or an empty string for any other. */
export function textOf(reply: Reply): string {
  return reply.is === 'bulk' ? latin1(reply.bytes, 0, reply.bytes.length) : '';
}

/** Returns the first word of an error reply. */
export function codeOf(reply: Reply): string | undefined {
  return reply.is === 'error' ? reply.text.split(' ', 1)[0] : undefined;
}

/** Describes a reply that was not the expected one. */
export function problemOf(reply: Reply): string {
  return reply.is === 'error' ? reply.text.replace(/^[A-Z]+ /, '') : 'the reply is invalid';
}
