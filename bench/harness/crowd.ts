/**
 * Runs the state machines (src/cluster/) of many cluster nodes in one process, in virtual time and
 * with instant delivery. Used to measure clusters that are too large to run as servers on one
 * machine.
 *
 *   1 2 3 … p   primaries, which share the slots
 *   p+1 … 2p    one replica of each
 *
 * (1) Nodes start from a nodes.conf that lists all nodes, as after a restart.
 * (2) A replica is in sync with its primary. While the primary is alive, the replica records
 *     contact with it 10 times per second.
 * (3) Packet buffers are reused. With a million node records on the heap each garbage collection
 *     takes seconds, and allocating buffers would trigger many.
 */
import { assert } from '../../src/base/assert.ts';
import { slotCount } from '../../src/base/crc16.ts';
import { Prng } from '../../src/base/prng.ts';
import { decodePacket } from '../../src/cluster/bus/codec.ts';
import { isHeartbeat } from '../../src/cluster/bus/packet.ts';
import { Cluster } from '../../src/cluster/cluster.ts';
import type { DataState, Effect, Settings } from '../../src/cluster/effect.ts';
import { BusLink } from '../../src/cluster/node.ts';
import { readNodes } from '../../src/cluster/nodes-file.ts';
import { settingsAtFirst } from '../../src/cluster/testing.ts';

const tickMs = 100;
const startMs = 1_000_000;
const portFirst = 1;
const busPortDistance = 10_000;
const idDigits = 40;

interface Member {
  readonly index: number;
  readonly cluster: Cluster;
  isAlive: boolean;
  heardMs: number;
}

export class Crowd {
  readonly members: readonly Member[];
  nowMs = startMs;
  sentBytes = 0;
  packets = 0;
  readonly #primaries: number;
  readonly #random = new Prng(1);
  /**
   * Maps each end of a cluster bus connection to the node at the other end, and to that node's
   * `Link`.
   */
  readonly #ends = new Map<BusLink, { readonly member: Member; readonly link: BusLink }>();
  #pending: (() => void)[] = [];
  readonly #spare: Uint8Array[] = [];

  constructor(count: number, nodeTimeoutMs: number) {
    this.#primaries = count / 2;
    const lines = Array.from({ length: count }, (_, i) => this.#lineOf(i));
    this.members = lines.map((line, index) => {
      const member: Member = {
        index,
        cluster: this.#machineOf(index, nodeTimeoutMs),
        isAlive: true,
        heardMs: startMs,
      };
      const own = [...lines];
      own[index] = line.replace(' master ', ' myself,master ').replace(' slave ', ' myself,slave ');
      const text = `${own.join('\n')}\nvars currentEpoch ${count} lastVoteEpoch 0\n`;
      assert(readNodes(member.cluster, text), 'crowd: nodes.conf is good');
      return member;
    });
  }

  #lineOf(index: number): string {
    const primaries = this.#primaries;
    const port = portFirst + index;
    const place = `127.0.0.1:${port}@${port + busPortDistance},,tls-port=0`;
    const shard = `shard-id=${idOf(index % primaries)}`;
    const head = `${idOf(index)} ${place},${shard}`;
    if (index >= primaries) {
      const primary = index - primaries;
      return `${head} slave ${idOf(primary)} 0 0 ${primary + 1} connected`;
    }
    const first = Math.floor((slotCount * index) / primaries);
    const last = Math.floor((slotCount * (index + 1)) / primaries) - 1;
    return `${head} master - 0 0 ${index + 1} connected ${first}-${last}`;
  }

  #machineOf(index: number, nodeTimeoutMs: number): Cluster {
    const port = portFirst + index;
    const settings: Settings = {
      ...settingsAtFirst,
      nodeTimeoutMs,
      port,
      busPort: port + busPortDistance,
    };
    const random = this.#random;
    return new Cluster({
      settings,
      dataState: this.#dataStateOf(index),
      random: {
        next32: () => random.next32(),
        below: (limit) => random.below(limit),
        float: () => random.next32() / 2 ** 32,
        bytes: (length) => Uint8Array.from({ length }, () => random.below(256)),
      },
      nowMs: startMs,
      allocatePacket: (length) => this.#roomFor(length),
    });
  }

  #roomFor(length: number): Uint8Array {
    const spare = this.#spare.pop();
    if (spare === undefined || spare.buffer.byteLength < length) return new Uint8Array(length);
    return new Uint8Array(spare.buffer, 0, length).fill(0);
  }

  #dataStateOf(index: number): DataState {
    const ageMs = (): number => this.nowMs - this.members[index].heardMs;
    return {
      isReplicating: index >= this.#primaries,
      isLoading: false,
      replicasKnowMigrations: true,
      keyCount: 0,
      offset: 1,
      get primaryAgeMs() {
        return ageMs();
      },
      isSynced: true,
      isLinkUp: true,
      isStalled: false,
      isPrimaryRolledBack: false,
      keysInSlot: () => 0,
    };
  }

  /**
   * Advances time until `isOver` returns true. Returns false if that does not happen within `ms`.
   */
  run(ms: number, isOver = (): boolean => false): boolean {
    for (const endMs = this.nowMs + ms; this.nowMs < endMs; ) {
      this.nowMs += tickMs;
      for (const member of this.members) {
        if (!member.isAlive) continue;
        this.#replicate(member);
        this.#input(member, () => member.cluster.ticks.tick());
        this.#deliver();
      }
      if (isOver()) return true;
    }
    return false;
  }

  #replicate(member: Member): void {
    const primary = this.members[member.index - this.#primaries];
    if (primary?.isAlive === true) member.heardMs = this.nowMs;
  }

  #input(member: Member, work: () => void): void {
    const effects = member.cluster.input(this.nowMs, this.nowMs, work);
    for (const effect of effects) this.#perform(member, effect);
  }

  #deliver(): void {
    while (this.#pending.length > 0) {
      const now = this.#pending;
      this.#pending = [];
      for (const arrives of now) arrives();
    }
  }

  /** Kills a node and closes the other nodes' connections to it. */
  kill(member: Member): void {
    member.isAlive = false;
    const lost = [...this.#ends].filter(([, end]) => end.member === member);
    for (const [link, { link: far }] of lost) {
      const owner = this.#ends.get(far)?.member;
      this.#ends.delete(link);
      this.#ends.delete(far);
      if (owner?.isAlive === true) this.#input(owner, () => owner.cluster.ticks.lost(link));
    }
    this.#deliver();
  }

  #perform(member: Member, effect: Effect): void {
    if (effect.do === 'connect') this.#connect(member, effect.link, effect.port);
    else if (effect.do === 'disconnect') this.#disconnect(effect.link);
    else if (effect.do === 'send') this.#send(effect.link, effect.bytes);
  }

  #connect(member: Member, link: BusLink, port: number): void {
    const other = this.members[port - busPortDistance - portFirst];
    this.#pending.push(() => {
      if (!other.isAlive) {
        this.#input(member, () => member.cluster.ticks.lost(link));
        return;
      }
      const far = new BusLink(undefined, this.nowMs);
      this.#ends.set(link, { member: other, link: far });
      this.#ends.set(far, { member, link });
      this.#input(member, () => member.cluster.ticks.opened(link));
    });
  }

  #disconnect(link: BusLink): void {
    const end = this.#ends.get(link);
    this.#ends.delete(link);
    if (end === undefined) return;
    this.#ends.delete(end.link);
    this.#pending.push(() => {
      if (!end.member.isAlive) return;
      this.#input(end.member, () => end.member.cluster.ticks.lost(end.link));
    });
  }

  #send(link: BusLink, bytes: Uint8Array): void {
    this.sentBytes += bytes.length;
    this.packets++;
    const end = this.#ends.get(link);
    if (end === undefined) return;
    this.#pending.push(() => {
      if (!end.member.isAlive || !this.#ends.has(end.link)) return;
      const packet = decodePacket(bytes);
      assert(typeof packet === 'object', 'crowd: nodes send good packets');
      this.#input(end.member, () => end.member.cluster.reception.receive(end.link, packet));
      // Only heartbeat buffers are reused. Other packets are broadcast, so several links share one
      // buffer.
      if (isHeartbeat(packet.body)) this.#spare.push(bytes);
    });
  }
}

function idOf(index: number): string {
  return (index + 1).toString(16).padStart(idDigits, '0');
}
