/**
 * Runs the state machines of many cluster nodes in virtual time, without their servers. It is for
 * clusters that are too large for the simulator, and for clusters that mix releases.
 *
 *   0 … s-1   primaries, which share the slots
 *   s …       their replicas, round-robin
 *
 * (1) Nodes start from a nodes.conf that lists all nodes. Their first connections are made without
 *     packets, and have last been used at random times, as in a cluster that has run for long. A
 *     thousand nodes would otherwise begin with two million heartbeats.
 * (2) A durable save takes two fsyncs, of the file and of its directory. The node handles no input
 *     meanwhile, and the packets of that input leave afterwards.
 * (3) A replica records contact with its primary in each tick while both are running. Its offset is
 *     whatever the test sets.
 * (4) The buffers of heartbeats are reused. With a million node records on the heap, a full garbage
 *     collection takes seconds, and allocating buffers would start many.
 */
import { assert } from '../../../common/base/assert.ts';
import { slotCount } from '../../../common/base/crc16.ts';
import { Prng } from '../../../common/base/prng.ts';
import { decodePacket } from '../../../topologies/cluster/bus/codec.ts';
import { readNumber } from '../../../topologies/cluster/bus/fields.ts';
import {
  candidacies,
  frameFields,
  isHeartbeatType,
  packetTypes,
} from '../../../topologies/cluster/bus/packet.ts';
import { Cluster } from '../../../topologies/cluster/cluster.ts';
import type { DataState, Effect } from '../../../topologies/cluster/effect.ts';
import { BusLink } from '../../../topologies/cluster/node.ts';
import { readNodes } from '../../../topologies/cluster/nodes-file.ts';
import { settingsAtFirst } from '../../../topologies/cluster/testing.ts';
import { EventQueue } from '../event-queue.ts';

/** The code that a node runs. Only bytes pass between nodes, so it may be another release's. */
export const thisRelease = { BusLink, Cluster, decodePacket, readNodes };
export type Release = typeof thisRelease;

export interface CrowdOptions {
  readonly seed: number;
  readonly shards: number;
  readonly replicasEach: number;
  readonly nodeTimeoutMs: number;
  /** One-way latency. Each connection adds up to a fifth. */
  readonly linkMs: number;
  /** Mean duration of an fsync. Each varies by a fifth in both directions. */
  readonly fsyncMs: number;
  readonly releaseOf?: (index: number) => Release;
}

export interface CrowdMember {
  readonly index: number;
  readonly release: Release;
  readonly cluster: Cluster;
  /** `silent` is a host that has lost power. The peers of a `killed` process see it disconnect. */
  state: 'running' | 'silent' | 'killed';
  offset: number;
  isSynced: boolean;
  heardMs: number;
  /** The port of its primary, or 0. */
  follows: number;
  /** Inputs that wait for the end of a save, or undefined if the node is not saving. */
  inbox: (() => void)[] | undefined;
}

/** One end of a connection. */
interface End {
  readonly member: CrowdMember;
  readonly link: BusLink;
  readonly delayUs: number;
}

const usPerMs = 1000;
const tickUs = 100 * usPerMs;
const startUs = 1_000_000 * usPerMs;
const busPortDistance = 10_000;

export class Crowd {
  readonly members: readonly CrowdMember[];
  sentBytes = 0;
  packets = 0;
  /** Called after each input of a member, with the effects that it had. */
  observe: (member: CrowdMember, effects: readonly Effect[]) => void = () => {};
  /** Returns true if the network drops what `from` sends to `to`. */
  isCut: (from: CrowdMember, to: CrowdMember) => boolean = () => false;
  #nowUs = startUs;
  readonly #options: CrowdOptions;
  readonly #random: Prng;
  readonly #events = new EventQueue();
  /** The far end of each link. */
  readonly #ends = new Map<BusLink, End>();
  readonly #spares: ArrayBufferLike[] = [];

  constructor(options: CrowdOptions) {
    this.#options = options;
    const random = new Prng(options.seed);
    this.#random = random;
    const count = options.shards * (1 + options.replicasEach);
    const ids = Array.from({ length: count }, () => {
      return Array.from({ length: 40 }, () => random.below(16).toString(16)).join('');
    });
    const lines = ids.map((_, index) => lineOf(index, ids, options.shards));
    this.members = lines.map((line, index) => {
      const member = this.#memberOf(index);
      const own = lines.with(index, line.replace(/ (master|slave) /, ' myself,$1 '));
      const text = `${own.join('\n')}\nvars currentEpoch ${count} lastVoteEpoch 0\n`;
      assert(member.release.readNodes(member.cluster, text), 'crowd: nodes.conf is good');
      this.#after(random.below(tickUs), () => this.#tick(member));
      return member;
    });
  }

  get nowMs(): number {
    return Math.floor(this.#nowUs / usPerMs);
  }

  /** Advances time until `isOver`, which is evaluated ten times a second. False after `ms`. */
  run(ms: number, isOver = (): boolean => false): boolean {
    for (const endMs = this.nowMs + ms; this.nowMs < endMs;) {
      let isDue = false;
      this.#after(tickUs, () => {
        isDue = true;
      });
      while (!isDue) {
        const event = this.#events.takeFirst();
        assert(event !== undefined, 'crowd: the event that ends the period is pending');
        this.#nowUs = event.dueUs;
        event.run?.();
      }
      if (isOver()) return true;
    }
    return false;
  }

  /** Stops the members for good. */
  stop(members: readonly CrowdMember[], state: 'silent' | 'killed'): void {
    for (const member of members) member.state = state;
    if (state === 'silent') return;
    for (const { link, member } of [...this.#ends.values()]) {
      if (member.state === 'killed') this.#disconnect(link);
    }
  }

  /**
   * Returns true if every running node reports the cluster as ok, and lists only running owners.
   */
  get isWhole(): boolean {
    const isUp = (port: number): boolean => this.members[port - 1].state === 'running';
    return this.members.every(({ cluster, state }) => {
      if (state !== 'running') return true;
      const { health, members } = cluster;
      return health.isOk && members.all.every((node) => !node.isVoter || isUp(node.address.port));
    });
  }

  /** Gives the member an input, at once or when its save has finished. */
  input(member: CrowdMember, work: () => void): void {
    if (member.state !== 'running') return;
    if (member.inbox !== undefined) {
      member.inbox.push(work);
      return;
    }
    const effects = member.cluster.input(this.nowMs, this.nowMs, work);
    const [first] = effects;
    const { fsyncMs } = this.#options;
    if (first?.do !== 'save' || !first.isSynced || fsyncMs === 0) {
      this.#perform(member, effects);
      return;
    }
    const inbox: (() => void)[] = [];
    member.inbox = inbox;
    this.#after(2 * fsyncMs * (800 + this.#random.below(400)), () => {
      member.inbox = undefined;
      if (member.state === 'running') this.#perform(member, effects);
      for (const waiting of inbox) this.input(member, waiting);
    });
  }

  #after(us: number, run: () => void): void {
    this.#events.add(this.#nowUs + us, run);
  }

  #tick(member: CrowdMember): void {
    this.input(member, () => {
      if (this.members[member.follows - 1]?.state === 'running') member.heardMs = this.nowMs;
      member.cluster.ticks.tick();
      this.#after(tickUs, () => this.#tick(member));
    });
  }

  #perform(member: CrowdMember, effects: readonly Effect[]): void {
    for (const effect of effects) {
      if (effect.do === 'send') this.#send(member, effect.link, effect.bytes);
      else if (effect.do === 'connect') this.#connect(member, effect.link, effect.port);
      else if (effect.do === 'disconnect') this.#disconnect(effect.link);
      else if (effect.do === 'follow') member.follows = effect.port;
      else if (effect.do === 'lead') member.follows = 0;
    }
    this.observe(member, effects);
  }

  #connect(member: CrowdMember, link: BusLink, port: number): void {
    const other = this.members[port - busPortDistance - 1];
    if (other.state === 'silent' || this.isCut(member, other) || this.isCut(other, member)) return;
    const delayUs = this.#options.linkMs * (usPerMs + this.#random.below(usPerMs / 5));
    const { ticks } = member.cluster;
    const join = (): void => {
      const far = new other.release.BusLink(undefined, this.nowMs);
      this.#ends.set(link, { member: other, link: far, delayUs });
      this.#ends.set(far, { member, link, delayUs });
    };
    if (this.#nowUs < startUs + tickUs) {
      join();
      this.#age(link, other);
      return;
    }
    this.#after(2 * delayUs, () => {
      if (other.state !== 'killed') join();
      this.input(member, () => (other.state === 'killed' ? ticks.lost(link) : ticks.opened(link)));
    });
  }

  /** Opens a link, and sets what an earlier exchange of heartbeats would have left. */
  #age(link: BusLink, other: CrowdMember): void {
    const { node } = link;
    assert(node !== undefined, 'crowd: an outbound link has a node');
    link.isOpen = true;
    node.pingSentMs = 0;
    node.pongReceivedMs = this.nowMs - this.#random.below(this.#options.nodeTimeoutMs / 2);
    node.dataReceivedMs = node.pongReceivedMs;
    node.offset = other.offset;
    if (other.release === thisRelease) node.candidacy = candidacies.idle;
  }

  #disconnect(link: BusLink): void {
    const end = this.#ends.get(link);
    if (end === undefined) return;
    this.#ends.delete(link);
    this.#ends.delete(end.link);
    const { delayUs, link: far, member } = end;
    this.#after(delayUs, () => this.input(member, () => member.cluster.ticks.lost(far)));
  }

  #send(from: CrowdMember, link: BusLink, bytes: Uint8Array): void {
    this.sentBytes += bytes.length;
    this.packets++;
    const end = this.#ends.get(link);
    if (end?.member.state !== 'running' || this.isCut(from, end.member)) {
      this.#release(bytes);
      return;
    }
    const { delayUs, link: far, member } = end;
    const receive = (): void => {
      const packet = member.release.decodePacket(bytes);
      assert(typeof packet === 'object', 'crowd: nodes send good packets');
      if (far.isOpen) member.cluster.reception.receive(far, packet);
      this.#release(bytes);
    };
    this.#after(delayUs, () => this.input(member, receive));
  }

  #allocate(length: number): Uint8Array {
    const spare = this.#spares.pop();
    if (spare !== undefined && spare.byteLength >= length)
      return new Uint8Array(spare, 0, length).fill(0);
    return new Uint8Array(new ArrayBuffer(2 * length), 0, length);
  }

  /** Other packets than heartbeats may be broadcast, so that several links share their buffer. */
  #release(bytes: Uint8Array): void {
    const type = packetTypes[readNumber(bytes, frameFields.type.at, 2)];
    if (isHeartbeatType(type)) this.#spares.push(bytes.buffer);
  }

  #memberOf(index: number): CrowdMember {
    const { nodeTimeoutMs, releaseOf, shards } = this.#options;
    const release = releaseOf?.(index) ?? thisRelease;
    const random = this.#random;
    const port = index + 1;
    const cluster = new release.Cluster({
      settings: { ...settingsAtFirst, nodeTimeoutMs, port, busPort: port + busPortDistance },
      dataState: dataStateOf(this, index),
      random: {
        next32: () => random.next32(),
        below: (limit) => random.below(limit),
        float: () => random.next32() / 2 ** 32,
        bytes: (length) => Uint8Array.from({ length }, () => random.below(256)),
      },
      nowMs: this.nowMs,
      allocatePacket: (length) => this.#allocate(length),
    });
    const follows = index < shards ? 0 : (index % shards) + 1;
    const state = { state: 'running', offset: 1, isSynced: true, inbox: undefined } as const;
    return { ...state, index, release, cluster, follows, heardMs: this.nowMs };
  }
}

function dataStateOf(crowd: Crowd, index: number): DataState {
  return {
    isLoading: false,
    replicasKnowMigrations: true,
    isLeaving: false,
    keyCount: 0,
    isLinkUp: true,
    isStalled: false,
    isPrimaryRolledBack: false,
    get isReplicating() {
      return crowd.members[index].follows !== 0;
    },
    get offset() {
      return crowd.members[index].offset;
    },
    get isSynced() {
      return crowd.members[index].isSynced;
    },
    get primaryAgeMs() {
      return crowd.nowMs - crowd.members[index].heardMs;
    },
    keysInSlot: () => 0,
  };
}

/** Returns the node's line of nodes.conf. */
function lineOf(index: number, ids: readonly string[], shards: number): string {
  const shard = index % shards;
  const place = `127.0.0.1:${index + 1}@${index + 1 + busPortDistance},,tls-port=0`;
  const head = `${ids[index]} ${place},shard-id=${ids[shard]}`;
  if (index >= shards) return `${head} slave ${ids[shard]} 0 0 ${shard + 1} connected`;
  const first = Math.floor((slotCount * shard) / shards);
  const last = Math.floor((slotCount * (shard + 1)) / shards) - 1;
  return `${head} master - 0 0 ${shard + 1} connected ${first}-${last}`;
}
