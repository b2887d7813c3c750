/**
 * Publishes Sentinel's events after a change of leader. The subscribers of the client ports have
 * their sessions on the leader, which announces itself. Those of `raft-sentinel-port` stay on their
 * member, which announces the leader that it follows.
 *
 * (1) ioredis closes for good if `+switch-master` arrives while it is looking up the primary. After
 *     a crash it does that until the election ends, which is exactly when the event is due. It
 *     therefore gets the event late. By then, a client that noticed the failure has reconnected
 *     and dropped its old subscription, so only the clients that are still on the former leader
 *     receive the event.
 */

import { latin1Bytes } from '../../../common/base/bytes.ts';
import type { Args } from '../../../database/engine/args.ts';
import type { SubscriberFilter } from '../../../database/engine/pubsub.ts';
import type { Session } from '../../../database/engine/session.ts';
import type { LocalMember } from '../local-member.ts';
import { hostAndPort } from '../transport/address.ts';

/** The delay in (1). ioredis waits up to a second between two lookups. */
const lateEventMs = 1500;

/** The events on which client libraries change their primary, replicas or Sentinels. */
const eventChannels = new Set([
  ...['+switch-master', '+slave', '+replica', '+sentinel', '+slave-reconf-done'],
  ...['+replica-reconf-done', '+convert-to-slave', '+fix-slave-config', '+reset-master'],
  ...['+sdown', '-sdown', '+odown', '-odown', '+role-change', '-role-change', '+reboot'],
  ...['+elected-leader', '+failover-end', '+failover-end-for-timeout'],
]);
const eventBytesMax = 32;
/** A longer message is not searched, and counts as an event. */
const textBytesMax = 1024 * 1024;
const [plus, minus] = latin1Bytes('+-');

/**
 * Returns true if a client library could take this PUBLISH for one of Sentinel's events. Libraries
 * look for their primary's name or a kind of instance in the text, except that some ignore the text
 * of `+switch-master`.
 */
export function imitatesEvent(args: Args, primaryName: string): boolean {
  const first = args.bytes[args.start(1)];
  if ((first !== plus && first !== minus) || args.length(1) > eventBytesMax) return false;
  const channel = args.text(1);
  if (!eventChannels.has(channel)) return false;
  if (channel === '+switch-master' || args.length(2) > textBytesMax) return true;
  const text = args.text(2);
  return text.includes(primaryName) || /^(?:master|slave|replica|sentinel) /.test(text);
}

interface LateEvent {
  readonly text: string;
  readonly sessions: ReadonlySet<Session>;
  readonly dueMs: number;
}

export class DiscoveryEvents {
  readonly #raft: LocalMember;
  readonly #isForSentinelPort: boolean;
  /** The latest term in which this member was announced as the primary. */
  #announcedTerm: number | undefined;
  /** The latest leader that `follow` has seen. */
  #followed: string | undefined;
  #late: LateEvent | undefined;

  constructor(raft: LocalMember, isForSentinelPort: boolean) {
    this.#raft = raft;
    this.#isForSentinelPort = isForSentinelPort;
  }

  /** Called when this member begins to serve as leader. All subscribers are here by then. */
  announce(previousAddress: string | undefined): void {
    const { consensus, log, state } = this.#raft;
    const previousTerm = log.termAt((consensus.leadership?.firstIndex ?? 1) - 1);
    // Clients reconnect on this event, so a leader that has succeeded itself does not repeat it.
    const isSame = previousTerm !== undefined && previousTerm === this.#announcedTerm;
    this.#announcedTerm = consensus.term;
    if (isSame && this.#late === undefined) return;
    const own = this.#raft.nameOf(state.id);
    this.#publishChange(previousAddress ?? own, own);
  }

  /** Announces the leader that this member can reach, if that is news. */
  follow(): void {
    const { leader } = this.#raft.consensus;
    if (leader === undefined) return;
    const previous = this.#followed;
    const address = this.#raft.nameOf(leader);
    this.#followed = address;
    if (address !== previous) this.#publishChange(previous ?? address, address);
  }

  #publishChange(previous: string, leader: string): void {
    const { host, log } = this.#raft;
    const name = host.config.text('raft-group-name');
    const [from, to] = [previous, leader].map(wordsOf);
    this.#publishSwitch(`${name} ${from} ${to}`);
    // Sentinel follows a switch with these events, and node-redis listens only to them.
    for (const { address } of log.membership.members) {
      if (address === leader) continue;
      this.#publish('+slave', `slave ${address} ${wordsOf(address)} @ ${name} ${to}`);
    }
  }

  tick(): void {
    const { consensus } = this.#raft;
    if (this.#late === undefined || consensus.nowMs < this.#late.dueMs) return;
    const { sessions, text } = this.#late;
    this.#late = undefined;
    // Without this event the announcement is incomplete, so any next leader must make one.
    if (!this.#isForSentinelPort && !this.#raft.isLeading) this.#announcedTerm = undefined;
    else
      this.#publish('+switch-master', text, (to, kind) => kind === 'channels' && sessions.has(to));
  }

  #publishSwitch(text: string): void {
    const sessions = new Set<Session>();
    this.#publish('+switch-master', text, (session, kind) => {
      const isLate = kind === 'channels' && mayBeIoredis(session);
      if (isLate) sessions.add(session);
      return !isLate;
    });
    const dueMs = this.#raft.consensus.nowMs + lateEventMs;
    this.#late = sessions.size === 0 ? undefined : { text, sessions, dueMs };
  }

  #publish(event: string, text: string, accepts?: SubscriberFilter): void {
    const [channel, message] = [latin1Bytes(event), latin1Bytes(text)];
    const { pubsub } = this.#raft.host.engine;
    pubsub.publish(channel, 0, channel.length, message, 0, message.length, (session, kind) => {
      return (
        session.isSentinelClient === this.#isForSentinelPort && (accepts?.(session, kind) ?? true)
      );
    });
  }
}

/** Older versions do not send their name, and iovalkey is a fork. */
function mayBeIoredis({ libName }: Session): boolean {
  return /^($|ioredis|iovalkey)/.test(libName);
}

function wordsOf(address: string): string {
  const { host, port } = hostAndPort(address);
  return `${host} ${port}`;
}
