/**
 * Runs several cluster state machines in one process, without servers, for the text scenarios
 * (scenarios.test.ts). Packets arrive instantly and in order, and the test advances the clock. An
 * effect is an action that a state machine asks its server to perform, such as opening a
 * connection.
 *
 * (1) The output has one line for each notice or warning in the log, each effect that is not listed
 *     in `unseen`, and each packet other than PING, PONG and MEET. Node IDs are shown as names:
 *     node `a` has the ID `aaaa…`.
 */
import { assert } from '../../common/base/assert.ts';
import { Prng } from '../../common/base/prng.ts';
import { decodePacket } from './bus/codec.ts';
import { isHeartbeat } from './bus/packet.ts';
import { Cluster } from './cluster.ts';
import type { DataState, Effect, Settings } from './effect.ts';
import { BusLink } from './node.ts';
import { readNodes, writeNodes } from './nodes-file.ts';
import type { MigrationStep } from './slot-migration/step.ts';

const tickMs = 100;
const startMs = 1_000_000;
const portOf = (name: string): number => 7000 + Number.parseInt(name, 16);
const busPortDistance = 10_000;

/** Effects that are not printed, because the output shows their consequences. */
const unseen = new Set([
  'leaveHistory',
  'save',
  'connect',
  'disconnect',
  'releaseSlots',
  'record',
  'migrate',
]);

export interface LabNode {
  readonly name: string;
  cluster: Cluster;
  isAlive: boolean;
  offset: number;
  /** True if the node has stopped applying its primary's replication stream. */
  isStalled: boolean;
  /** Key count per slot. */
  readonly keys: Map<number, number>;
  /**
   * The name of the node's primary. `heardMs` is the time of the last contact with that primary.
   */
  follows: string;
  heardMs: number;
  file: string;
  /** The actions that the node's slot migrations have asked the server to perform. */
  readonly steps: MigrationStep[];
}

export type LabSettings = { -readonly [Name in keyof Settings]: Settings[Name] };

export const settingsAtFirst: Omit<LabSettings, 'port' | 'busPort'> = {
  nodeTimeoutMs: 2000,
  manualFailoverMs: 5000,
  pingIntervalMs: 0,
  replicaValidityFactor: 10,
  migrationBarrier: 1,
  allowsReplicaMigration: true,
  requiresFullCoverage: true,
  neverFailsOver: false,
  isSemiSync: false,
  replicationPingMs: 10_000,
  replicationTimeoutMs: 60_000,
  hasTls: false,
  announcedHost: '127.0.0.1',
  tlsPort: 0,
  hostname: '',
  humanName: '',
  views: '',
};

export class Lab {
  readonly nodes = new Map<string, LabNode>();
  readonly lines: string[] = [];
  /** Network partitions. The entry `ab` means that packets from node a to node b are dropped. */
  readonly cuts = new Set<string>();
  nowMs = startMs;
  /**
   * If set to `ab`, the next PING, PONG or MEET on the outbound link from node a to node b is
   * delayed until `arrive` is called.
   */
  slow = '';
  #late: () => void = () => {};
  readonly #random = new Prng(1);
  /** The other end of each connection. */
  readonly #pairs = new Map<BusLink, { readonly node: LabNode; readonly link: BusLink }>();
  readonly #pending: (() => void)[] = [];
  #paused: LabNode | undefined;
  /** Inputs queued for the paused node. */
  #held: (() => void)[] = [];

  add(name: string, changes: Partial<LabSettings> = {}): LabNode {
    const node: LabNode = {
      name,
      cluster: undefined as unknown as Cluster,
      isAlive: true,
      offset: 0,
      isStalled: false,
      keys: new Map(),
      follows: '',
      steps: [],
      heardMs: 0,
      file: '',
    };
    const port = portOf(name);
    const settings = { ...settingsAtFirst, port, busPort: port + busPortDistance, ...changes };
    node.cluster = this.#machineOf(node, settings);
    const { members, myself } = node.cluster;
    members.rename(myself, name.repeat(40));
    myself.shardId = myself.id;
    this.nodes.set(name, node);
    return node;
  }

  #machineOf(node: LabNode, settings: LabSettings): Cluster {
    const random = this.#random;
    return new Cluster({
      settings,
      dataState: this.#dataStateOf(node),
      random: {
        next32: () => random.next32(),
        below: (limit) => random.below(limit),
        float: () => random.next32() / 2 ** 32,
        bytes: (count) => Uint8Array.from({ length: count }, () => random.below(256)),
      },
      nowMs: this.nowMs,
    });
  }

  #dataStateOf(node: LabNode): DataState {
    const lab = this;
    return {
      isLoading: false,
      isPrimaryRolledBack: false,
      replicasKnowMigrations: true,
      isLeaving: false,
      get isReplicating() {
        return node.follows !== '';
      },
      get keyCount() {
        return [...node.keys.values()].reduce((sum, count) => sum + count, 0);
      },
      get offset() {
        return node.offset;
      },
      get primaryAgeMs() {
        return lab.nowMs - node.heardMs;
      },
      get isSynced() {
        return node.heardMs > 0;
      },
      get isLinkUp() {
        return lab.nowMs - node.heardMs <= tickMs;
      },
      get isStalled() {
        return node.isStalled;
      },
      keysInSlot: (slot) => node.keys.get(slot) ?? 0,
    };
  }

  get(name: string): LabNode {
    const node = this.nodes.get(name);
    assert(node !== undefined, 'lab: the node was added');
    return node;
  }

  input(node: LabNode, work: () => void): void {
    if (node === this.#paused) {
      this.#held.push(() => this.input(node, work));
      return;
    }
    const effects = node.cluster.input(this.nowMs, this.nowMs, work);
    for (const effect of effects) this.#perform(node, effect);
  }

  /** Advances the clock by `ms`. */
  run(ms: number): void {
    for (const endMs = this.nowMs + ms; this.nowMs < endMs;) {
      this.nowMs += tickMs;
      for (const node of this.nodes.values()) {
        if (!node.isAlive || node === this.#paused) continue;
        this.#replicate(node);
        this.input(node, () => node.cluster.ticks.tick());
        this.deliver();
      }
    }
  }

  /** Advances the clock while `node` is suspended. */
  pause(node: LabNode, ms: number): void {
    this.#paused = node;
    this.run(ms);
    this.#paused = undefined;
    this.#pending.push(...this.#held);
    this.#held = [];
  }

  /** Models replication: a replica that can reach its primary has all of the primary's data. */
  #replicate(node: LabNode): void {
    const primary = this.nodes.get(node.follows);
    if (node.isStalled || primary?.isAlive !== true || !this.reaches(primary, node)) return;
    node.heardMs = this.nowMs;
    node.offset = primary.offset;
  }

  reaches(from: LabNode, to: LabNode): boolean {
    return !this.cuts.has(from.name + to.name);
  }

  deliver(): void {
    for (let next = this.#pending.shift(); next !== undefined; next = this.#pending.shift()) next();
  }

  kill(node: LabNode): void {
    node.isAlive = false;
    for (const [link, other] of [...this.#pairs]) {
      if (other.node !== node) continue;
      this.#pairs.delete(link);
      const owner = [...this.nodes.values()].find(({ cluster }) => {
        return cluster.members.all.some((each) => each.link === link || each.inboundLink === link);
      });
      if (owner?.isAlive === true) this.input(owner, () => owner.cluster.ticks.lost(link));
    }
  }

  /** Restarts the node from its nodes.conf. */
  start(node: LabNode): void {
    const { settings } = node.cluster;
    node.cluster = this.#machineOf(node, settings);
    assert(readNodes(node.cluster, node.file), 'lab: its own file is good');
    node.isAlive = true;
    node.heardMs = 0;
    node.follows = '';
  }

  named(text: string): string {
    return text.replace(/([0-9a-f])\1{39}/g, '$1').replaceAll(' ()', '');
  }

  #say(node: LabNode, text: string): void {
    const seconds = ((this.nowMs - startMs) / 1000).toFixed(1);
    this.lines.push(`${seconds} ${node.name}: ${this.named(text)}`);
  }

  #perform(node: LabNode, effect: Effect): void {
    node.file = writeNodes(node.cluster);
    if (effect.do === 'migrate') node.steps.push(effect.step);
    if (effect.do === 'connect') this.#connect(node, effect.link, effect.port);
    if (effect.do === 'disconnect') this.#disconnect(effect.link);
    if (effect.do === 'send') this.#send(node, effect.link, effect.bytes);
    if (effect.do === 'lead') node.follows = '';
    if (effect.do === 'follow') {
      node.follows = (effect.port - 7000).toString(16);
      node.heardMs = 0;
    }
    if (effect.do === 'log') {
      if (effect.level === 'notice' || effect.level === 'warning') this.#say(node, effect.text);
    } else if (effect.do !== 'send' && !unseen.has(effect.do)) {
      const slots =
        'slots' in effect && Array.isArray(effect.slots) ? ` ${effect.slots.join(' ')}` : '';
      const whom = effect.do === 'follow' ? ` ${node.follows}` : '';
      this.#say(node, `* ${effect.do}${whom}${slots}`);
    }
  }

  #connect(node: LabNode, link: BusLink, port: number): void {
    this.#pending.push(() => {
      const other = [...this.nodes.values()].find((each) => {
        return each.isAlive && portOf(each.name) + busPortDistance === port;
      });
      if (other === undefined) {
        this.input(node, () => node.cluster.ticks.lost(link));
        return;
      }
      if (!this.reaches(node, other) || !this.reaches(other, node)) return;
      const far = new BusLink(undefined, this.nowMs);
      far.remoteHost = '127.0.0.1';
      far.localHost = '127.0.0.1';
      this.#pairs.set(link, { node: other, link: far });
      this.#pairs.set(far, { node, link });
      this.input(node, () => node.cluster.ticks.opened(link));
    });
  }

  #disconnect(link: BusLink): void {
    const other = this.#pairs.get(link);
    this.#pairs.delete(link);
    if (other === undefined) return;
    this.#pairs.delete(other.link);
    this.#pending.push(() => {
      this.input(other.node, () => other.node.cluster.ticks.lost(other.link));
    });
  }

  #send(node: LabNode, link: BusLink, bytes: Uint8Array): void {
    const packet = decodePacket(bytes);
    assert(typeof packet === 'object', 'lab: nodes send good packets');
    const { body } = packet;
    const other = this.#pairs.get(link);
    if (!isHeartbeat(body) && other !== undefined) {
      const about = body.is === 'fail' ? ` ${body.id}` : '';
      this.#say(node, `${body.is}${about} -> ${other.node.name}`);
    }
    if (other === undefined || !this.reaches(node, other.node)) return;
    const arrives = (): void => {
      if (!other.node.isAlive || this.#pairs.get(other.link) === undefined) return;
      this.input(other.node, () => other.node.cluster.reception.receive(other.link, packet));
    };
    if (this.slow === node.name + other.node.name && isHeartbeat(body) && !link.isInbound) {
      this.slow = '';
      this.#late = arrives;
    } else this.#pending.push(arrives);
  }

  /** Releases the packet that `slow` delayed. */
  arrive(): void {
    this.#pending.push(this.#late);
  }
}
