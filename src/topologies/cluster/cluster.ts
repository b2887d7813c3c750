/**
 * A node's view of the cluster and the state machine that maintains the view. Each input to the
 * machine is a packet, a timer tick or a command. The machine returns effects, which are actions
 * for the server to perform, such as sending a packet or saving nodes.conf.
 *
 *   input ──▶ reception, tick, commands ──▶ the view changes ──▶ settle: state, failover, save
 *                                                             ──▶ effects
 *
 * At the end of each input, `#settle` advances any failover, recomputes the cluster state (ok or
 * fail) and requests a save if the view has changed.
 *
 * (1) Nothing here sends, waits or reads a clock.
 * (2) State that must survive a restart is saved before it is announced, because `save` comes first
 *     in the list of effects returned for an input. State that other nodes rely on is also fsynced.
 * (3) `currentEpoch` never decreases, and no `configEpoch` exceeds it.
 * (4) `nowMs` is a monotonic clock. Adding `wallShiftMs` gives wall-clock time, which is used for
 *     timestamps that other nodes and users see.
 */
import type { Random } from '../../common/platform/random.ts';
import { encodePacket, type PacketAllocator } from './bus/codec.ts';
import { type Body, dialect, type Header, marks, type PacketType } from './bus/packet.ts';
import type { Handovers } from './cluster-view.ts';
import type { DataState, Effect, LogLevel, Settings } from './effect.ts';
import { Election } from './election/election.ts';
import { Voter } from './election/voter.ts';
import { Failures } from './failures.ts';
import { keepFence } from './fence.ts';
import { Gossip } from './gossip.ts';
import { Health } from './health.ts';
import { ClusterJournal, type JournalEvent, lineOf } from './journal.ts';
import { ManualFailover } from './manual-failover.ts';
import { Membership } from './membership.ts';
import { type BusLink, ClusterNode, nodeFlags } from './node.ts';
import { OpenSlots } from './open-slots.ts';
import { Operator } from './operator.ts';
import { Publisher } from './publisher.ts';
import { Reception } from './reception.ts';
import { ReplicaMigration } from './replica-migration.ts';
import { Roles } from './roles.ts';
import { SlotMap } from './slot-map.ts';
import { SlotMigrations } from './slot-migration/migrations.ts';
import type { MigrationStep } from './slot-migration/step.ts';
import { Ticks } from './ticks.ts';

export interface ClusterOptions {
  readonly settings: Settings;
  readonly dataState: DataState;
  readonly random: Random;
  readonly nowMs: number;
  /** Allocator for outgoing packets. */
  readonly allocatePacket?: PacketAllocator;
}

/** Maximum number of failover steps per input. */
const settleRoundsMax = 4;

export class Cluster {
  readonly settings: Settings;
  readonly dataState: DataState;
  readonly random: Random;
  readonly slots = new SlotMap();
  myself: ClusterNode;
  currentEpoch = 0;
  /** The latest epoch in which we have voted. */
  lastVoteEpoch = 0;
  nowMs: number;
  /** Incremented whenever the view changes. */
  version = 0;
  /** Offset from `nowMs` to wall-clock time. */
  wallShiftMs = 0;
  readonly sent = new Map<PacketType, number>();
  readonly received = new Map<PacketType, number>();
  readonly journal = new ClusterJournal();
  readonly members: Membership;
  readonly health: Health;
  readonly failures: Failures;
  readonly gossip: Gossip;
  readonly roles: Roles;
  readonly election: Election;
  readonly voter: Voter;
  readonly manual: ManualFailover;
  readonly reception: Reception;
  readonly publisher: Publisher;
  readonly migration: ReplicaMigration;
  readonly openSlots: OpenSlots;
  readonly slotMigrations: SlotMigrations;
  readonly operator: Operator;
  readonly ticks: Ticks;
  readonly allocatePacket: PacketAllocator | undefined;
  #effects: Effect[] = [];
  #isUnsaved = false;
  #isUnsynced = false;
  #isUnsettled = true;
  #mayFailOver = false;

  get handovers(): Handovers {
    return this.slotMigrations.exports;
  }

  constructor({ dataState, nowMs, allocatePacket, random, settings }: ClusterOptions) {
    this.allocatePacket = allocatePacket;
    this.settings = settings;
    this.dataState = dataState;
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
    this.publisher = new Publisher(this);
    this.migration = new ReplicaMigration(this);
    this.openSlots = new OpenSlots(this);
    this.slotMigrations = new SlotMigrations(this);
    this.operator = new Operator(this);
    this.ticks = new Ticks(this);
  }

  /** Runs `work` as one input to the state machine and returns the resulting effects. */
  input(nowMs: number, wallMs: number, work: () => void): readonly Effect[] {
    this.nowMs = nowMs;
    // Both clocks are truncated to milliseconds, so ignore an apparent drift of 1 ms.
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
      this.manual.check();
      this.election.check();
    }
    if (this.#isUnsettled) {
      this.#isUnsettled = false;
      this.version++;
      this.slotMigrations.check();
      this.health.update();
    }
    this.gossip.broadcastIfNeeded();
    const released = this.slots.takeReleased();
    if (released !== undefined) this.effect({ do: 'releaseSlots', slots: released });
    if (this.#isUnsaved) {
      this.#effects.unshift({ do: 'save', isSynced: this.#isUnsynced });
      this.#isUnsaved = false;
      this.#isUnsynced = false;
    }
  }

  // Helpers for the components of the state machine.

  effect(effect: Effect): void {
    this.#effects.push(effect);
  }

  migrate(step: MigrationStep): void {
    this.effect({ do: 'migrate', step });
  }

  /** Wall-clock time. */
  get wallMs(): number {
    return this.nowMs + this.wallShiftMs;
  }

  log(level: LogLevel, text: string): void {
    this.effect({ do: 'log', level, text });
  }

  /** Records an event for CLUSTER JOURNAL. */
  note(event: JournalEvent, about: ClusterNode, detail = ''): void {
    const record = { atMs: this.wallMs, event, node: about.id, epoch: this.currentEpoch, detail };
    this.effect({ do: 'record', line: lineOf(this.journal.add(record)) });
  }

  /** Marks the view as changed, so that it is saved and the cluster state is recomputed. */
  changed(): void {
    this.#isUnsaved = true;
    this.#isUnsettled = true;
  }

  /**
   * Like `changed`, but the save is also fsynced. Used for state that must survive a power failure:
   * epochs, votes, the role and newly assigned slots. If this node forgot a newly assigned slot,
   * the other nodes would still expect it to serve that slot.
   */
  changedDurably(): void {
    this.#isUnsynced = true;
    this.changed();
  }

  /**
   * Requests that the cluster state be recomputed, without saving the view. This is enough when a
   * PFAIL flag changes, for example. That flag need not be saved, because after a restart this node
   * detects the failure again.
   */
  recomputeState(): void {
    this.#isUnsettled = true;
  }

  /** Requests a check for the next failover step at the end of this input. */
  wantsFailover(): void {
    this.#mayFailOver = true;
  }

  randomId(): string {
    const bytes = this.random.bytes(20);
    return [...bytes].map((byte) => byte.toString(16).padStart(2, '0')).join('');
  }

  // Epochs.

  /** The highest known epoch of any node. */
  get latestEpoch(): number {
    let latest = this.currentEpoch;
    for (const { configEpoch } of this.members.all) latest = Math.max(latest, configEpoch);
    return latest;
  }

  /** Takes a new config epoch without consensus. Returns false if ours is already the highest. */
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
    this.changedDurably();
  }

  // Packets.

  send(link: BusLink | undefined, body: Body, mark = 0): void {
    if (link?.isOpen !== true) return;
    this.sendBytes(link, body.is, this.encode(body, mark));
  }

  /** Sends to all connected nodes. */
  broadcast(body: Body, mark = 0): void {
    this.sendTo(this.members.all, body, mark);
  }

  sendTo(nodes: Iterable<ClusterNode>, body: Body, mark = 0): void {
    let bytes: Uint8Array | undefined;
    for (const node of nodes) {
      const { link } = node;
      if (link?.isOpen !== true || node === this.myself || node.isInHandshake) continue;
      bytes ??= this.encode(body, mark);
      this.sendBytes(link, body.is, bytes);
    }
  }

  sendBytes(link: BusLink, type: PacketType, bytes: Uint8Array): void {
    this.sent.set(type, (this.sent.get(type) ?? 0) + 1);
    this.effect({ do: 'send', link, bytes });
  }

  encode(body: Body, mark = 0): Uint8Array {
    return encodePacket({ header: this.#header(mark), body }, this.allocatePacket);
  }

  /** Builds the packet header. A replica advertises the slots and config epoch of its primary. */
  #header(mark: number): Header {
    const { manual, myself, roles, settings } = this;
    const { head } = myself;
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
      flags: myself.flags | nodeFlags.extensions | nodeFlags.lightHeader,
      candidacy: this.election.candidacy,
      state: this.health.isOk ? 0 : 1,
      marks: mark | (manual.isRunning ? marks.paused : 0) | marks.extended,
    };
  }
}
