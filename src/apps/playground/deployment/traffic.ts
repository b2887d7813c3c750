/**
 * Watches the simulated network for the messages that decide a failover: pings, suspicions and
 * votes. It decodes what the nodes really send, and changes nothing.
 *
 * (1) A node writes whole messages, so each write is decoded separately.
 */

import type { SimNode } from '../../../api/testkit/lab/nodes.ts';
import { latin1 } from '../../../common/base/bytes.ts';
import { SentinelNode } from '../../../server/sentinel/node.ts';
import { decodePacket, packetLength } from '../../../topologies/cluster/bus/codec.ts';
import type { PacketType } from '../../../topologies/cluster/bus/packet.ts';
import { FieldReader, Malformed } from '../../../topologies/raft/storage/fields.ts';
import { lengthBytes, readMessage } from '../../../topologies/raft/transport/messages.ts';
import { isPing, rankOf, type Signal, type SignalKind, shownMsOf } from '../model/signals.ts';
import type { Kind } from './setups.ts';

const decisionsMax = 100;

export class Traffic {
  /** The latest messages other than pings, oldest first. */
  readonly decisions: Signal[] = [];
  readonly #kind: Kind;
  /** The latest ping, pong and message of each higher rank from each node to each other. */
  readonly #latest = new Map<string, Signal>();
  #count = 0;

  constructor(kind: Kind) {
    this.#kind = kind;
  }

  sent(from: SimNode, to: SimNode, bytes: Uint8Array, how: Pick<Signal, 'atMs' | 'isLost'>): void {
    const ends = { from: from.machine.name, to: to.machine.name };
    const route = `${ends.from} ${ends.to}`;
    for (const kind of this.#kindsIn(bytes, from, to)) {
      const signal = { ...ends, ...how, kind, number: ++this.#count };
      this.#latest.set(`${route} ${isPing(kind) ? kind : rankOf(kind)}`, signal);
      if (!isPing(kind) && this.decisions.push(signal) > decisionsMax) this.decisions.shift();
    }
  }

  /** Returns the messages that the drawing shows at this time. */
  recent(nowMs: number): Signal[] {
    return [...this.#latest.values()].filter(({ atMs, kind }) => nowMs - atMs < shownMsOf(kind));
  }

  #kindsIn(bytes: Uint8Array, from: SimNode, to: SimNode): SignalKind[] {
    if (this.#kind === 'cluster') return busKinds(bytes);
    if (this.#kind === 'raft') return raftKinds(bytes);
    const sentinel = [to.server, from.server].find((server) => server instanceof SentinelNode);
    if (sentinel === undefined) return [];
    const kinds = sentinelKinds(latin1(bytes, 0, bytes.length), sentinel.sentinel.state.myId);
    // Until its failover ends, the leader repeats its request for votes. Once a replica has been
    // promoted, neither that nor the answers decide anything.
    const isOver = [from, to].some(hasPromoted);
    return isOver ? kinds.filter((kind) => isPing(kind) || kind === 'promote') : kinds;
  }
}

function hasPromoted({ server }: SimNode): boolean {
  if (!(server instanceof SentinelNode)) return false;
  const [primary] = server.sentinel.state.primaries.values();
  return primary !== undefined && primary.currentAddress !== primary.address;
}

/** `askerId` identifies the Sentinel that receives a reply. */
function sentinelKinds(text: string, askerId: string): SignalKind[] {
  const lines = text.replace(/\$\d+\r\n/g, '').replaceAll('\r\n', ' ');
  const patterns: readonly (readonly [RegExp, SignalKind])[] = [
    [/\*1 PING /, 'ping'],
    [/\+PONG /, 'pong'],
    [/ is-master-down-by-addr \S+ \d+ \d+ \* /, 'down?'],
    [/ is-master-down-by-addr \S+ \d+ \d+ \w+ /, 'vote?'],
    [/\*3 :1 \* :\d+ /, 'down'],
    [/\*3 :0 \* :\d+ /, 'up'],
    [/ SLAVEOF NO ONE /, 'promote'],
  ];
  const kinds = patterns.filter(([pattern]) => pattern.test(lines)).map(([, kind]) => kind);
  const [, chosen] = /\*3 :[01] (\w{40}) :\d+ /.exec(lines) ?? [];
  return chosen === undefined ? kinds : [...kinds, chosen === askerId ? 'yes' : 'no'];
}

const packetKinds: Partial<Record<PacketType, SignalKind>> = {
  ping: 'ping',
  pong: 'pong',
  fail: 'failed',
  'auth-req': 'vote?',
  'auth-ack': 'yes',
};

function busKinds(bytes: Uint8Array): SignalKind[] {
  const kinds: SignalKind[] = [];
  for (let at = 0, length = 0; at < bytes.length; at += length) {
    length = packetLength(bytes, at);
    const packet = length === 0 ? 'foreign' : decodePacket(bytes.subarray(at, at + length));
    if (typeof packet === 'string') break;
    const kind = packetKinds[packet.body.is];
    if (kind !== undefined) kinds.push(kind);
  }
  return kinds;
}

function raftKinds(bytes: Uint8Array): SignalKind[] {
  const kinds: SignalKind[] = [];
  try {
    for (let at = 0; at < bytes.length;) {
      const end = at + lengthBytes + new FieldReader(bytes, at).count();
      if (end > bytes.length) break;
      const message = readMessage(new FieldReader(bytes, at + lengthBytes, end));
      if (message?.type === 'ping') kinds.push('ping');
      if (message?.type === 'requestVote') kinds.push(message.isPreVote ? 'pre-vote?' : 'vote?');
      if (message?.type === 'requestVoteReply') {
        const granted = message.isPreVote ? 'would' : 'yes';
        kinds.push(message.isGranted ? granted : 'no');
      }
      at = end;
    }
  } catch (error) {
    // A visitor's command, such as MIGRATE, can make members exchange other data.
    if (!(error instanceof Malformed)) throw error;
  }
  return kinds;
}
