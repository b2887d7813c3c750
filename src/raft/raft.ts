/**
 * Raft mode: this server as a member of a group. The class connects the consensus core, which only
 * decides, to the log, the other members, the data set and the clients, and performs its effects.
 *
 *   turn ends ──▶ `settle`: changes become an entry ──▶ output reaches the commit barrier
 *             ──▶ `afterFlush`: entries are sent, and written and fsynced at the same time
 *
 * (1) The term and the vote are on disk before any message that depends on them is sent.
 * (2) Time in which this process was stalled does not count toward timeouts, because the messages
 *     that arrived meanwhile have not been read yet.
 */
import { Prng } from '../base/prng.ts';
import { denials } from '../engine/acl/selector.ts';
import type { User } from '../engine/acl/user.ts';
import { Args } from '../engine/args.ts';
import type { InfoField } from '../engine/info/info.ts';
import { ExpirySightings } from '../keyspace/sightings.ts';
import { Failure } from '../platform/failure.ts';
import type { Connection } from '../platform/network.ts';
import { Orders } from './admin/orders.ts';
import {
  type GroupStatus,
  infoFields,
  statusOf,
  whyUnavailable,
  whyUnready,
} from './admin/status.ts';
import { Applier } from './applier.ts';
import { GroupPause } from './clients/group-pause.ts';
import { Router } from './clients/router.ts';
import { Comparison } from './comparison/comparison.ts';
import { Consensus } from './core/consensus.ts';
import { type MemberId, memberOf } from './core/membership.ts';
import type { Effect, RoleChange } from './core/protocol.ts';
import { Discovery } from './discovery/discovery.ts';
import { RaftGuard } from './guard.ts';
import type { InitialData, RaftHost, Sharding } from './host.ts';
import { Import } from './import/import.ts';
import { RaftJournal } from './journal.ts';
import { Lag } from './lag.ts';
import { Elections } from './leadership/elections.ts';
import { Fitness } from './leadership/fitness.ts';
import { Handover } from './leadership/handover.ts';
import { Leader } from './leadership/leader.ts';
import { Preference } from './leadership/preference.ts';
import { Zones } from './leadership/zones.ts';
import { Formation } from './membership/formation.ts';
import { GroupKey } from './membership/group-key.ts';
import { MembershipChanges } from './membership/membership-changes.ts';
import { GroupVersion } from './membership/version.ts';
import { ReadReports } from './read-reports.ts';
import { AclFiles } from './settings/acl-files.ts';
import { GroupBackup } from './settings/group-backup.ts';
import { OwnConfiguration } from './settings/own-configuration.ts';
import { SharedSettings } from './settings/shared-settings.ts';
import { Room } from './snapshots/room.ts';
import { SnapshotTransfers } from './snapshots/snapshot-transfer.ts';
import { Snapshots } from './snapshots/snapshots.ts';
import { type OpenDirectory, openDirectory } from './storage/directory.ts';
import { FieldReader } from './storage/fields.ts';
import type { LogReader } from './storage/log.ts';
import { readSettings } from './storage/record.ts';
import { SnapshotStore } from './storage/snapshot-store.ts';
import { type MemberState, saveState } from './storage/state-file.ts';
import type { Channel } from './transport/channel.ts';
import { Contacts } from './transport/contacts.ts';
import type { Message } from './transport/messages.ts';
import { classifyConnection } from './transport/new-connection.ts';
import { Peers } from './transport/peers.ts';

const tickMs = 20;
/** Housekeeping runs on every fifth tick. */
const slowTickMs = 100;
const segmentsPerLog = 4;

export class Raft {
  readonly host: RaftHost;
  readonly state: MemberState;
  readonly log: LogReader;
  readonly consensus: Consensus;
  readonly peers: Peers;
  readonly contacts: Contacts;
  readonly settings: SharedSettings;
  readonly configuration: OwnConfiguration;
  readonly key: GroupKey;
  readonly backup: GroupBackup;
  readonly applier: Applier;
  readonly snapshots: Snapshots;
  readonly room: Room;
  readonly transfers: SnapshotTransfers;
  readonly router: Router;
  readonly pause: GroupPause;
  readonly formation: Formation;
  readonly changes: MembershipChanges;
  readonly handover: Handover;
  readonly orders: Orders;
  readonly elections: Elections;
  readonly discovery = new Discovery(this);
  readonly journal = new RaftJournal(this);
  readonly lag = new Lag(this);
  readonly preference: Preference = new Preference(this);
  readonly zones: Zones = new Zones(this);
  readonly aclFiles = new AclFiles(this);
  readonly version = new GroupVersion(this);
  readonly fitness: Fitness;
  readonly import: Import;
  readonly comparison: Comparison;
  /** Set while this member leads and has applied its whole log. */
  leader: Leader | undefined;
  sharding: Sharding | undefined;
  /** The error of the latest attempt to save `state`, if it failed; see (1). */
  unsaved: Failure | undefined;
  /** The members' requests to attach that arrived before this leader was ready. */
  readonly #attaching = new Map<Channel, number>();
  readonly #reads: ReadReports;
  readonly #sightings: ExpirySightings;
  #isInEvent = false;
  #tickedUs = 0;
  #slowTickMs = 0;
  #isSnapshotDue = false;
  #announcedMembership = 0;

  /** Opens the member's directory, which the caller has locked. */
  static open(host: RaftHost, directory: string): Raft | Failure {
    let raft: Raft | undefined;
    const store = new SnapshotStore(host.platform.disk, directory);
    const opened = openDirectory({
      disk: host.platform.disk,
      directory,
      store,
      newId: () => host.randomId().slice(0, 16),
      log: (level, text) => host.log.write(level, text),
      segmentBytes: () => host.config.integer('raft-log-size') / segmentsPerLog,
      commitIndex: () => raft?.consensus.commitIndex ?? 0,
      written: () => raft?.event(() => raft?.perform(raft.consensus.synced())),
    });
    if (opened instanceof Failure) return opened;
    raft = new Raft(host, opened, store);
    return raft;
  }

  private constructor(host: RaftHost, opened: OpenDirectory, store: SnapshotStore) {
    const { config, engine, platform } = host;
    const { commitIndex, hardState, log, state } = opened;
    const random = new Prng(platform.random.next32());
    const electionTimeoutMs = config.integer('raft-election-timeout');
    this.host = host;
    this.state = state;
    this.log = log;
    const options = { id: state.id, hardState, log, commitIndex, electionTimeoutMs, random };
    this.consensus = new Consensus(options);
    // A client keeps its ID on every leader, so each process numbers its clients from its own base.
    host.clients.numberFrom((1 + random.below(2 ** 20 - 1)) * 2 ** 32);
    this.contacts = new Contacts(this);
    this.peers = new Peers(this.contacts);
    this.settings = new SharedSettings(this);
    this.configuration = new OwnConfiguration(this);
    this.key = new GroupKey(this);
    this.backup = new GroupBackup(this);
    this.applier = new Applier(this);
    this.snapshots = new Snapshots(this, store);
    this.room = new Room(this, store.directory);
    this.transfers = new SnapshotTransfers(this);
    this.router = new Router(this);
    this.pause = new GroupPause(this);
    this.formation = new Formation(this);
    this.changes = new MembershipChanges(this);
    this.handover = new Handover(this);
    this.orders = new Orders(this);
    this.elections = new Elections(this);
    this.fitness = new Fitness(this);
    this.import = new Import(this);
    this.comparison = new Comparison(this);
    this.#reads = new ReadReports(this);
    this.#sightings = new ExpirySightings(engine.keyspace);
    engine.keyspace.sightings = this.#sightings;
    engine.gates.raft = new RaftGuard(this);
    host.barrier.use(this.router, 'last');
    const { fed } = engine;
    engine.fed = (author) => {
      fed?.(author);
      this.leader?.wrote(author);
    };
    config.watch(['raft-election-timeout'], () => {
      this.consensus.electionTimeoutMs = config.integer('raft-election-timeout');
      this.contacts.aimBeacon();
    });
    log.onUnreadable = (index, why) => {
      host.log.write('warning', `Can't read entry ${index} of the Raft log: ${why}`);
      this.snapshots.want(index);
    };
  }

  /** Called once the server is listening. */
  start(initial: InitialData): void {
    const { host, state } = this;
    host.replication.becomeFollower();
    this.formation.begin(initial);
    if (state.group !== '') {
      host.log.write('notice', `This server is member ${state.id} of Raft group ${state.group}`);
      this.saveState();
    }
    if (this.snapshots.store.current === undefined) host.loading.end();
    else this.applier.load();
    this.#tickedUs = host.engine.monotonicUs();
    host.platform.clock.after(0, this.#tick);
  }

  /** Takes a new connection, and passes it to `asClient` unless it is from a member. */
  accept(connection: Connection, isLocal: boolean, asClient: () => void): void {
    classifyConnection(connection, this.host.platform.clock, {
      client: asClient,
      member: () => this.peers.accept(connection, isLocal),
    });
  }

  /** Returns the member's address, or its ID if that is unknown. */
  nameOf(id: MemberId): string {
    const address = this.peers.inbound(id)?.peer?.address;
    return memberOf(this.log.membership, id)?.address ?? (address || id);
  }

  get whyUnavailable(): string {
    return whyUnavailable(this);
  }

  get whyUnready(): string | undefined {
    return whyUnready(this);
  }

  get status(): GroupStatus {
    return statusOf(this);
  }

  get infoFields(): InfoField[] {
    return infoFields(this);
  }

  isAdministrator(user: User): boolean {
    const { acl, registry } = this.host.engine;
    const args = new Args();
    args.set(
      Uint8Array.from('raftadd', (one) => one.charCodeAt(0)),
      Int32Array.of(0, 4, 4, 7),
      2,
    );
    const container = registry.find(args.bytes, 0, 4);
    const command = container && registry.findSubcommand(container, args.bytes, 4, 7);
    if (command === undefined) return user.isFree;
    return user.check(command, args, acl.placeIn(0)) === denials.none;
  }

  // Events.

  /** Runs `work` as a server event, and then whatever has become possible. */
  event(work: () => void): void {
    if (this.#isInEvent) {
      work();
      return;
    }
    this.host.event(() => {
      this.withinEvent(() => {
        work();
        this.#advance();
      });
      this.host.endTurnSoon(true);
    });
  }

  /** Runs `work` inside a server event or at the end of a turn, where no event may begin. */
  withinEvent(work: () => void): void {
    const wasInEvent = this.#isInEvent;
    this.#isInEvent = true;
    work();
    this.#isInEvent = wasInEvent;
  }

  #advance(): void {
    const { applier, consensus, host, log } = this;
    const { commitIndex, leadership } = consensus;
    applier.advance();
    const isReady =
      this.leader === undefined &&
      leadership?.isEstablished === true &&
      applier.state === 'ready' &&
      !this.contacts.isClockAhead &&
      applier.appliedIndex >= leadership.firstIndex &&
      host.engine.gates.busy === undefined &&
      log.membershipAt(commitIndex).awaited.length === 0;
    if (leadership?.isEstablished === true) this.perform(consensus.verifyLeader());
    if (isReady) {
      this.leader = new Leader(this, leadership);
      this.sharding?.leaderChanged();
      this.leader.begin();
      for (const [channel, request] of this.#attaching) this.#attach(channel, request);
      this.#attaching.clear();
    }
    if (log.membershipIndex <= commitIndex && log.membershipIndex !== this.#announcedMembership) {
      this.#announcedMembership = log.membershipIndex;
      this.announceCommit();
    }
    this.leader?.serveIfReady();
    this.leader?.release();
    this.router.update();
    this.import.advance();
  }

  receive(channel: Channel, message: Message): void {
    const { consensus, leader, transfers } = this;
    const { id } = channel;
    switch (message.type) {
      case 'requestVote':
      case 'requestVoteReply':
      case 'appendEntries':
      case 'appendEntriesReply':
      case 'timeoutNow':
        this.perform(consensus.receive(id, message));
        return;
      case 'ping':
        if (channel.isMember) this.contacts.pinged(channel, message);
        return;
      case 'join':
        this.changes.invite(message.address, false);
        return;
      case 'adopt':
        this.formation.adopted(channel, message);
        return;
      case 'installSnapshot':
        transfers.piece(channel, message);
        return;
      case 'installSnapshotReply':
        transfers.stored(id, message);
        return;
      case 'wantSnapshot':
        if (consensus.leadership !== undefined) transfers.repair(id, message.index);
        return;
      case 'configure':
        this.configuration.accept(id, readSettings(new FieldReader(message.settings)));
        return;
      case 'aclFile':
        this.aclFiles.received(channel, message);
        return;
      case 'order':
      case 'orderRefused':
        this.orders.receive(channel, message);
        return;
      case 'compare':
      case 'compareReply':
      case 'diverged':
      case 'compareAll':
      case 'compareAllReply':
        this.comparison.receive(channel, message);
        return;
      case 'keysRead':
        this.#reads.receive(message.keys);
        return;
      case 'attach':
        if (message.term === consensus.term) this.#attach(channel, message.attachment);
        return;
      default:
        if (channel.dialed === undefined) this.router.receive(channel, message);
        else leader?.remote.receive(channel, message);
    }
  }

  #attach(channel: Channel, request: number): void {
    if (channel.isClosed || this.consensus.leadership === undefined) return;
    if (this.leader === undefined) this.#attaching.set(channel, request);
    else this.leader.remote.attach(channel, request);
  }

  perform(effects: readonly Effect[]): void {
    for (const effect of effects) {
      if (effect.do === 'send') {
        const { message, to } = effect;
        const isReply =
          message.type === 'requestVoteReply' || message.type === 'appendEntriesReply';
        const channel = isReply ? this.peers.inbound(to) : this.peers.outbound(to);
        if (this.unsaved === undefined) channel?.send(message);
      } else if (effect.do === 'save') this.saveState();
      else if (effect.do === 'sendSnapshot') this.transfers.send(effect.to);
      else if (effect.do === 'truncated') this.applier.truncated(effect.index);
      else if (effect.do === 'refused') this.elections.refused(effect.from, effect.why);
      else this.#roleChanged(effect);
    }
  }

  #roleChanged(change: RoleChange): void {
    const { consensus, leader } = this;
    this.elections.roleChanged(change);
    this.contacts.aimBeacon();
    this.#attaching.clear();
    this.transfers.cancel();
    if (leader !== undefined && leader.leadership !== consensus.leadership) {
      this.leader = undefined;
      this.sharding?.leaderChanged();
      leader.end();
      this.handover.end();
    }
    this.room.update();
  }

  /** Returns false if the state could not be saved. */
  saveState(hardState = this.consensus.hardState): boolean {
    const { host, snapshots, state } = this;
    const failed = saveState(host.platform.disk, snapshots.store.directory, {
      ...state,
      ...hardState,
    });
    if (failed !== undefined && this.unsaved === undefined) {
      host.log.write('warning', `Can't save the Raft state: ${failed.message}`);
    }
    this.unsaved = failed;
    return failed === undefined;
  }

  /** Makes this member step down soon, if it leads. */
  failLeader(reason: string): void {
    const { consensus, host } = this;
    const { leadership } = consensus;
    host.platform.clock.soon(() => {
      if (leadership !== undefined && consensus.leadership === leadership) {
        this.event(() => this.perform(consensus.resign(reason)));
      }
    });
  }

  /** Tells the members the commit index at the end of the turn. */
  announceCommit(): void {
    const { leadership } = this.consensus;
    for (const id of leadership?.peers.keys() ?? []) leadership?.announceCommit(id);
  }

  // The end of a turn.

  get hasChanges(): boolean {
    return this.leader?.hasChanges === true || this.#hasSightings;
  }

  get #hasSightings(): boolean {
    return !this.#sightings.isEmpty && this.host.engine.gates.busy === undefined;
  }

  settle(): void {
    if (this.#hasSightings) this.#sightings.deleteAll();
    this.leader?.appendChanges();
  }

  afterFlush(): void {
    this.withinEvent(this.#afterFlush);
  }

  readonly #afterFlush = (): void => {
    const { consensus, log } = this;
    this.leader?.afterFlush();
    this.router.afterFlush();
    if (this.#isSnapshotDue && !this.hasChanges) {
      this.#isSnapshotDue = false;
      this.snapshots.tick();
    }
    this.comparison.afterFlush();
    if (this.handover.isRunning) this.#reads.send();
    this.room.afterFlush();
    this.handover.advance();
    this.perform(consensus.replicate());
    // In a group of one, starting a round confirms it.
    this.leader?.release();
    this.peers.flush();
    log.files.flush();
  };

  // The tick.

  readonly #tick = (): void => {
    const { consensus, host } = this;
    const nowUs = host.engine.monotonicUs();
    const elapsedMs = Math.min((nowUs - this.#tickedUs) / 1000, 3 * tickMs);
    this.#tickedUs = nowUs;
    this.event(() => {
      this.peers.tick(elapsedMs);
      this.comparison.tick();
      this.#reads.send();
      this.room.tick();
      this.fitness.tick();
      this.preference.tick();
      this.perform(consensus.tick(elapsedMs));
      this.contacts.tick();
      this.formation.tick();
      this.changes.tick();
      this.orders.tick();
      this.discovery.tick();
      this.router.tick();
      if (consensus.nowMs - this.#slowTickMs >= slowTickMs) this.#slowTick();
    });
    host.platform.clock.after(tickMs, this.#tick);
  };

  #slowTick(): void {
    const { applier, consensus, log, state } = this;
    const channel = this.peers.inbound(consensus.leader ?? '');
    this.#slowTickMs = consensus.nowMs;
    this.#isSnapshotDue = true;
    this.leader?.reportReleases(true);
    if (state.group === '') return;
    this.lag.tick();
    this.zones.tick();
    this.journal.tick();
    if (this.unsaved !== undefined) this.saveState();
    if (log.lastIndex > 0) log.tick();
    const isDelayed = this.transfers.isReceiving || this.comparison.repair.isDelayed;
    if (applier.state === 'broken' && !isDelayed) {
      channel?.send({ type: 'wantSnapshot', index: applier.neededIndex });
    }
    this.version.tick();
    this.key.tick();
    this.backup.tick();
    this.configuration.tick();
    this.sharding?.tick();
  }
}
