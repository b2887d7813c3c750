/**
 * Pub/Sub subscriptions and message delivery. Channels, patterns and shard channels are binary
 * names, stored in maps as Latin-1 strings.
 *
 * (1) Subscribers receive a message in subscription order. Channel subscribers come before pattern
 *     subscribers.
 * (2) A session has `subscriptions` if and only if it is subscribed to something.
 * (3) A message to the session whose command is running is delivered after that command's reply.
 */

import { latin1, latin1Bytes, textBytesMax } from '../../common/base/bytes.ts';
import { globMatch } from '../../common/base/glob.ts';
import { ChurnMap } from '../../storage/keyspace/churn-map.ts';
import type { HeapUse } from '../../storage/keyspace/heap-use.ts';
import type { Args } from './args.ts';
import type { Session } from './session.ts';

export type SubscriptionKind = 'channels' | 'patterns' | 'shardChannels';

/** What one session is subscribed to, each with the name of the user who subscribed. */
export interface Subscriptions
  extends Readonly<Record<SubscriptionKind, Map<string, string | undefined>>> {
  /** True if the session has logged in as another user while it was subscribed. */
  hasChangedUser: boolean;
}

export type SubscriberFilter = (session: Session, kind: SubscriptionKind) => boolean;

interface Topic {
  readonly name: string;
  /** The bytes of a pattern's name, once a message has been matched against it. */
  pattern: Uint8Array | undefined;
  readonly sessions: Set<Session>;
}

const words = {
  channels: { subscribed: 'subscribe', unsubscribed: 'unsubscribe', message: 'message' },
  patterns: { subscribed: 'psubscribe', unsubscribed: 'punsubscribe', message: 'pmessage' },
  shardChannels: { subscribed: 'ssubscribe', unsubscribed: 'sunsubscribe', message: 'smessage' },
} as const;

type Topics = Readonly<Record<SubscriptionKind, ChurnMap<string, Topic>>>;

function newTopics(): Topics {
  return { channels: new ChurnMap(), patterns: new ChurnMap(), shardChannels: new ChurnMap() };
}

export class PubSub {
  /** The number of sessions that are subscribed to something. */
  clients = 0;
  /** Returns an error reply if clients may not publish to the channel in argument 1. */
  refusal: ((args: Args) => string | undefined) | undefined;
  /** Called when a session gains or loses a subscription. */
  changed:
    | ((session: Session, kind: SubscriptionKind, name: string, isOn: boolean) => void)
    | undefined;
  #topics = newTopics();
  /** Returns the session whose command is running. Messages to that session wait in `#late`. */
  readonly #running: () => Session | undefined;
  readonly #late: (() => void)[] = [];
  readonly #heap: HeapUse;

  constructor(heap: HeapUse, running: () => Session | undefined) {
    this.#heap = heap;
    this.#running = running;
  }

  /** Returns the number of distinct names that have subscribers. */
  count(kind: SubscriptionKind): number {
    return this.#topics[kind].size;
  }

  /** True if no channel or pattern has subscribers, so messages need not be built. */
  get isQuiet(): boolean {
    return this.#topics.channels.size === 0 && this.#topics.patterns.size === 0;
  }

  /** Returns the number of sessions subscribed to the name. */
  subscribers(kind: SubscriptionKind, name: string): number {
    return this.#topics[kind].get(name)?.sessions.size ?? 0;
  }

  subscribersOf(kind: SubscriptionKind, name: string): Iterable<Session> {
    return this.#topics[kind].get(name)?.sessions ?? [];
  }

  names(kind: SubscriptionKind): IterableIterator<string> {
    return this.#topics[kind].keys();
  }

  /** Subscribes the session and sends it the confirmation. */
  subscribe(session: Session, kind: SubscriptionKind, name: string): void {
    if (session.subscriptions === undefined) this.clients++;
    session.subscriptions ??= {
      channels: new Map(),
      patterns: new Map(),
      shardChannels: new Map(),
      hasChangedUser: false,
    };
    const own = session.subscriptions[kind];
    if (!own.has(name)) {
      own.set(name, session.user?.name);
      this.changed?.(session, kind, name, true);
      this.#heap.keep(session, 1, name.length);
      const topic = this.#topics[kind].get(name);
      if (topic !== undefined) topic.sessions.add(session);
      else {
        const sessions = new Set<Session>().add(session);
        this.#topics[kind].set(name, { name, pattern: undefined, sessions });
      }
    }
    confirm(session, kind, words[kind].subscribed, name);
  }

  /** Unsubscribes and confirms, even if the session was not subscribed. */
  unsubscribe(session: Session, kind: SubscriptionKind, name: string): void {
    this.#forget(session, kind, name);
    confirm(session, kind, words[kind].unsubscribed, name);
    this.#dropIfEmpty(session);
  }

  /**
   * Unsubscribes from all names of a kind and sends a confirmation for each. If the session has no
   * such subscriptions, it gets one confirmation with a null name.
   */
  unsubscribeAll(session: Session, kind: SubscriptionKind): void {
    const names = [...(session.subscriptions?.[kind].keys() ?? [])];
    for (const name of names) {
      this.#forget(session, kind, name);
      confirm(session, kind, words[kind].unsubscribed, name);
    }
    if (names.length === 0) confirm(session, kind, words[kind].unsubscribed, undefined);
    this.#dropIfEmpty(session);
  }

  /** Removes all subscriptions without confirmations, on disconnect or RESET. */
  forget(session: Session): void {
    for (const kind of ['channels', 'patterns', 'shardChannels'] as const) {
      for (const name of session.subscriptions?.[kind].keys() ?? [])
        this.#forget(session, kind, name);
    }
    this.#dropIfEmpty(session);
  }

  #dropIfEmpty(session: Session): void {
    if (session.subscriptions === undefined) return;
    const { channels, patterns, shardChannels } = session.subscriptions;
    if (channels.size + patterns.size + shardChannels.size > 0) return;
    session.subscriptions = undefined;
    this.clients--;
  }

  /**
   * Sends a message to the subscribers that `accepts` selects. Returns the number of receivers.
   */
  publish(
    channel: Uint8Array,
    start: number,
    end: number,
    message: Uint8Array,
    from: number,
    to: number,
    accepts: SubscriberFilter = isDataClient,
  ): number {
    let receivers = 0;
    const topic = this.#topic('channels', channel, start, end);
    for (const session of topic?.sessions ?? []) {
      if (!accepts(session, 'channels')) continue;
      receivers++;
      this.#deliver(session, 'channels', undefined, channel, start, end, message, from, to);
    }
    if (this.#topics.patterns.size === 0) return receivers;
    for (const patternTopic of this.#topics.patterns.values()) {
      if (patternTopic === undefined) continue;
      patternTopic.pattern ??= latin1Bytes(patternTopic.name);
      const { pattern, sessions } = patternTopic;
      if (!globMatch(pattern, 0, pattern.length, channel, start, end, false)) continue;
      for (const session of sessions) {
        if (!accepts(session, 'patterns')) continue;
        receivers++;
        this.#deliver(session, 'patterns', pattern, channel, start, end, message, from, to);
      }
    }
    return receivers;
  }

  /** Like `publish`, for shard channels. */
  publishToShard(
    channel: Uint8Array,
    start: number,
    end: number,
    message: Uint8Array,
    from: number,
    to: number,
  ): number {
    const topic = this.#topic('shardChannels', channel, start, end);
    let receivers = 0;
    for (const session of topic?.sessions ?? []) {
      receivers++;
      this.#deliver(session, 'shardChannels', undefined, channel, start, end, message, from, to);
    }
    return receivers;
  }

  /** Runs `work` and discards all messages published meanwhile. */
  ignoring(work: () => void): void {
    const topics = this.#topics;
    this.#topics = newTopics();
    try {
      work();
    } finally {
      this.#topics = topics;
    }
  }

  /** Delivers the messages deferred by (3). */
  commandEnds(): void {
    if (this.#late.length === 0) return;
    for (const deliver of this.#late.splice(0)) deliver();
  }

  /**
   * Looks up the subscribers of a name. A name longer than `textBytesMax` has none, because clients
   * can publish to such a name but cannot subscribe to it.
   */
  #topic(kind: SubscriptionKind, name: Uint8Array, start: number, end: number): Topic | undefined {
    const topics = this.#topics[kind];
    if (topics.size === 0 || end - start > textBytesMax) return undefined;
    return topics.get(latin1(name, start, end));
  }

  #forget(session: Session, kind: SubscriptionKind, name: string): void {
    if (session.subscriptions?.[kind].delete(name) !== true) return;
    this.#heap.drop(session, 1, name.length);
    this.changed?.(session, kind, name, false);
    const topic = this.#topics[kind].get(name);
    // Emptying the set first would make V8 rehash it.
    if (topic?.sessions.size === 1 && topic.sessions.has(session)) this.#topics[kind].delete(name);
    else topic?.sessions.delete(session);
  }

  #deliver(
    session: Session,
    kind: SubscriptionKind,
    pattern: Uint8Array | undefined,
    channel: Uint8Array,
    start: number,
    end: number,
    message: Uint8Array,
    from: number,
    to: number,
  ): void {
    if (session === this.#running()) {
      const kept = channel.slice(start, end);
      const text = message.slice(from, to);
      this.#late.push(() => {
        send(session, kind, pattern, kept, 0, kept.length, text, 0, text.length);
      });
      return;
    }
    send(session, kind, pattern, channel, start, end, message, from, to);
  }
}

/** The clients of `raft-sentinel-port` receive only the events that are addressed to them. */
function isDataClient(session: Session): boolean {
  return !session.isSentinelClient;
}

function send(
  session: Session,
  kind: SubscriptionKind,
  pattern: Uint8Array | undefined,
  channel: Uint8Array,
  start: number,
  end: number,
  message: Uint8Array,
  from: number,
  to: number,
): void {
  if (session.isClosing) return;
  const { reply } = session;
  reply.push(pattern === undefined ? 3 : 4);
  reply.bulkText(words[kind].message);
  if (pattern !== undefined) reply.bulk(pattern, 0, pattern.length);
  reply.bulk(channel, start, end);
  reply.bulk(message, from, to);
  session.carrier.wake();
}

function confirm(
  session: Session,
  kind: SubscriptionKind,
  word: string,
  name: string | undefined,
): void {
  const { reply, subscriptions } = session;
  reply.push(3);
  reply.bulkText(word);
  if (name === undefined) reply.nullBulk();
  else reply.bulkText(name);
  if (subscriptions === undefined) reply.integer(0);
  else if (kind === 'shardChannels') reply.integer(subscriptions.shardChannels.size);
  else reply.integer(subscriptions.channels.size + subscriptions.patterns.size);
}
