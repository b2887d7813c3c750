/**
 * A node's view of its cluster, and the machine that keeps it: a packet, a tick or a command goes
 * in, effects come out.
 *
 *   input ──▶ reception, tick, commands ──▶ the view changes ──▶ settle: state, failover, save
 *                                                             ──▶ effects
 *
 * (1) Nothing here sends, waits or reads a clock.
 * (2) What a restart has to know is saved before anything is sent that tells others of it: `save`
 *     is the first effect of its input. What others rely on is synced, too.
 * (3) `currentEpoch` never goes back, and no `configEpoch` is above it.
 * (4) `nowMs` is a clock of our own that no operator can change; `wallShiftMs` leads from it to
 *     the time of day, for what other nodes and people read.
 */
import type { Random } from '../platform/random.ts';
import { encodePacket, type PacketRoom } from './bus/codec.ts';
import { type Body, dialect, type Header, marks, type PacketType } from './bus/packet.ts';
import type { Effect, Holdings, LogLevel, Settings } from './effect.ts';
import { Election } from './election.ts';
import { Failures } from './failures.ts';
import { keepFence } from './fence.ts';
import { Gossip } from './gossip.ts';
import { Health } from './health.ts';
import { Journal, type JournalEvent, lineOf } from './journal.ts';
import { ManualFailover } from './manual-failover.ts';
import { Membership } from './membership.ts';
import { ClusterNode, type Link, nodeFlags } from './node.ts';
import { writeNodes } from './nodes-file.ts';
import { OpenSlots } from './open-slots.ts';
import { Operator } from './operator.ts';
import { Reception } from './reception.ts';
import { ReplicaMigration } from './replica-migration.ts';
import { Roles } from './roles.ts';
import { SlotMap } from './slot-map.ts';
import { SlotMigrations } from './slot-migration/migrations.ts';
import type { MigrationStep } from './slot-migration/step.ts';
import { Ticks } from './ticks.ts';
import { Voter } from './voter.ts';

export interface ClusterOptions {
  readonly settings: Settings;
  readonly holdings: Holdings;
  readonly random: Random;
  readonly nowMs: number;
  /** Where packets are written that are sent. */
  readonly packetRoom?: PacketRoom;
}

/** Steps of a failover that follow from each other within one input. */
const settleRoundsMax = 4;

export class Cluster {
  readonly settings: Settings;
  readonly holdings: Holdings;
  readonly random: Random;
  readonly slots = new SlotMap();
  myself: ClusterNode;
  currentEpoch = 0;
  /** The latest epoch in which we have voted. */
  lastVoteEpoch = 0;
  nowMs: number;
  /** Counts changes of the view. */
  version = 0;
  /** What has to be added to `nowMs` for the time of day. */
  wallShiftMs = 0;
  readonly sent = new Map<PacketType, number>();
  readonly received = new Map<PacketType, number>();
  readonly journal = new Journal();
  readonly members: Membership;
  readonly health: Health;
  readonly failures: Failures;
  readonly gossip: Gossip;
  readonly roles: Roles;
  readonly election: Election;
  readonly voter: Voter;
  readonly manual: ManualFailover;
  readonly reception: Reception;
  readonly migration: ReplicaMigration;
  readonly openSlots: OpenSlots;
  readonly slotMigrations: SlotMigrations;
  readonly operator: Operator;
  readonly ticks: Ticks;
  readonly #packetRoom: PacketRoom | undefined;
  #effects: Effect[] = [];
  #isUnsaved = false;
  #isUnsynced = false;
  #isUnsettled = true;
  #mayFailOver = false;

  constructor({ holdings, nowMs, packetRoom, random, settings }: ClusterOptions) {
    this.#packetRoom = packetRoom;
    this.settings = settings;
    this.holdings = holdings;
    this.random = random;
    this.nowMs = nowMs;
    this.members = new Membership(this);
    const flags = nodeFlags.myself | nodeFlags.primary;
    this.myself = new ClusterNode(this.randomId(), this.randomId(), flags, nowMs);
    this.members.add(this.myself);
    this.health = new Health(this);
    this.failures = new Failures(this);
    this.gossip = new Gossip(this);
    this.roles = new Roles(this);
    this.election = new Election(this);
    this.voter = new Voter(this);
    this.manual = new ManualFailover(this);
    this.reception = new Reception(this);
    this.migration = new ReplicaMigration(this);
    this.openSlots = new OpenSlots(this);
    this.slotMigrations = new SlotMigrations(this);
    this.operator = new Operator(this);
    this.ticks = new Ticks(this);
  }

  /** Lets `work` give this input to the machine; what has to be done because of it. */
  input(nowMs: number, wallMs: number, work: () => void): readonly Effect[] {
    this.nowMs = nowMs;
    // Both clocks are cut to milliseconds, so that they seem to drift by one.
    if (Math.abs(wallMs - nowMs - this.wallShiftMs) > 1) this.wallShiftMs = wallMs - nowMs;
    work();
    this.#settle();
    const effects = this.#effects;
    this.#effects = [];
    return effects;
  }

  #settle(): void {
    for (let round = 0; this.#mayFailOver && round < settleRoundsMax; round++) {
      this.#mayFailOver = false;
      keepFence(this);
      this.manual.look();
      this.election.look();
    }
    if (this.#isUnsettled) {
      this.#isUnsettled = false;
      this.version++;
      this.slotMigrations.look();
      this.health.update();
    }
    this.gossip.tellNews();
    const released = this.slots.takeReleased();
    if (released !== undefined) this.effect({ do: 'releaseSlots', slots: released });
    if (this.#isUnsaved) {
      const save = { do: 'save', text: writeNodes(this), isSynced: this.#isUnsynced } as const;
      this.#effects.unshift(save);
      this.#isUnsaved = false;
      this.#isUnsynced = false;
    }
  }

  // For the parts of the machine.

  effect(effect: Effect): void {
    this.#effects.push(effect);
  }

  migrate(step: MigrationStep): void {
    this.effect({ do: 'migrate', step });
  }

  /** The time of day. */
  get wallMs(): number {
    return this.nowMs + this.wallShiftMs;
  }

  log(level: LogLevel, text: string): void {
    this.effect({ do: 'log', level, text });
  }

  /** Remembers for CLUSTER JOURNAL what has happened. */
  note(event: JournalEvent, about: ClusterNode, detail = ''): void {
    const record = { atMs: this.wallMs, event, node: about.id, epoch: this.currentEpoch, detail };
    this.effect({ do: 'record', line: lineOf(this.journal.add(record)) });
  }

  /** The view has changed: it is saved, and so is what follows from it for the cluster's state. */
  changed(): void {
    this.#isUnsaved = true;
    this.#isUnsettled = true;
  }

  /**
   * As `changed`, for what this node may not forget even when the power fails: its epochs, its
   * votes, its role and new slots. The others would wait for it to serve a slot that it forgot.
   */
  vowed(): void {
    this.#isUnsynced = true;
    this.changed();
  }

  /** Only what is thought of others has changed, which a restart finds out again. */
  doubted(): void {
    this.#isUnsettled = true;
  }

  /** It may be time for the next step of a failover. */
  wantsFailover(): void {
    this.#mayFailOver = true;
  }

  randomId(): string {
    const bytes = this.random.bytes(20);
    return [...bytes].map((byte) => byte.toString(16).padStart(2, '0')).join('');
  }

  // Epochs.

  /** The latest that anybody has, as far as we know. */
  get latestEpoch(): number {
    let latest = this.currentEpoch;
    for (const { configEpoch } of this.members.all) latest = Math.max(latest, configEpoch);
    return latest;
  }

  /** Takes a new epoch without asking anybody; false where ours is the latest already. */
  bumpEpoch(): boolean {
    const { myself } = this;
    if (myself.configEpoch !== 0 && myself.configEpoch === this.latestEpoch) return false;
    this.takeNextEpoch();
    this.log('notice', `New configEpoch set to ${myself.configEpoch}`);
    return true;
  }

  takeNextEpoch(): void {
    this.currentEpoch++;
    this.myself.configEpoch = this.currentEpoch;
    this.vowed();
  }

  // Packets.

  send(link: Link | undefined, body: Body, mark = 0): void {
    if (link?.isOpen !== true) return;
    this.sendBytes(link, body.is, this.#encode(body, mark));
  }

  /** To all nodes that we have a link to. */
  broadcast(body: Body, mark = 0): void {
    this.sendTo(this.members.all, body, mark);
  }

  sendTo(nodes: Iterable<ClusterNode>, body: Body, mark = 0): void {
    let bytes: Uint8Array | undefined;
    for (const node of nodes) {
      const { link } = node;
      if (link?.isOpen !== true || node === this.myself || node.isInHandshake) continue;
      bytes ??= this.#encode(body, mark);
      this.sendBytes(link, body.is, bytes);
    }
  }

  /** Tells subscribers elsewhere: all nodes, or those of this shard. */
  publish(isSharded: boolean, channel: Uint8Array, message: Uint8Array): void {
    const { all } = this.members;
    const { shardId } = this.myself;
    const nodes = isSharded ? all.filter((node) => node.shardId === shardId) : all;
    this.sendTo(nodes, { is: isSharded ? 'publishshard' : 'publish', channel, message });
  }

  sendBytes(link: Link, type: PacketType, bytes: Uint8Array): void {
    this.sent.set(type, (this.sent.get(type) ?? 0) + 1);
    this.effect({ do: 'send', link, bytes });
  }

  #encode(body: Body, mark: number): Uint8Array {
    return encodePacket({ header: this.#header(mark), body }, this.#packetRoom);
  }

  /** A replica shows the slots and the epoch of its primary. */
  #header(mark: number): Header {
    const { manual, myself, roles, settings } = this;
    const { head } = myself;
    const isPaused = myself.isPrimary && manual.isRunning;
    return {
      port: settings.hasTls ? settings.tlsPort : settings.port,
      otherPort: settings.hasTls ? settings.port : settings.tlsPort,
      busPort: settings.busPort,
      currentEpoch: this.currentEpoch,
      configEpoch: head.configEpoch,
      offset: roles.offset,
      sender: myself.id,
      slots: this.slotMigrations.exports.claimed(head.slots.bits),
      primary: myself.primary?.id ?? '',
      host: settings.announcedHost,
      dialect,
      flags: myself.flags | nodeFlags.extensions,
      state: this.health.isOk ? 0 : 1,
      marks: mark | (isPaused ? marks.paused : 0) | marks.extended,
    };
  }
}
