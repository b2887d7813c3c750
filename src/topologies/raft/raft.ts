/**
 * Raft mode: this server as a member of a group. The class connects the consensus core, which only
 * decides, to the owners of the member's state. It routes messages, effects and ticks, and holds no
 * state of the group itself.
 *
 *   turn ends ──▶ `settle`: changes become an entry ──▶ output reaches the commit barrier
 *             ──▶ `afterFlush`: entries are sent, and written and fsynced at the same time
 *
 * (1) The term and the vote are on disk before any message that depends on them is sent.
 */

import { Prng } from '../../common/base/prng.ts';
import { Failure } from '../../common/platform/failure.ts';
import type { Connection } from '../../common/platform/network.ts';
import type { InfoField } from '../../database/engine/info/info.ts';
import { ExpirySightings } from '../../storage/keyspace/sightings.ts';
import { RaftJournal } from './admin/journal.ts';
import { Orders } from './admin/orders.ts';
import {
  type GroupStatus,
  hasLoaded,
  infoFields,
  statusOf,
  whyUnavailable,
  whyUnready,
} from './admin/status.ts';
import { Applier } from './applier.ts';
import { checkClientFrame } from './clients/frame-checks.ts';
import { Router } from './clients/router.ts';
import { Comparison } from './comparison/comparison.ts';
import { Consensus } from './core/consensus.ts';
import { type MemberId, memberOf } from './core/membership.ts';
import { because, type CoreMessage, type Effect, type RoleChange } from './core/protocol.ts';
import { Discovery } from './discovery/discovery.ts';
import { publishRefusal, raftHooks } from './guard.ts';
import type { InitialData, RaftHost, Sharding } from './host.ts';
import { Import } from './import/import.ts';
import type { Leader } from './leadership/leader.ts';
import { LeaderRole } from './leadership/leader-role.ts';
import type { LocalMember } from './local-member.ts';
import { Members } from './membership/members.ts';
import { ReadReports } from './read-reports.ts';
import { SharedSettings } from './settings/shared-settings.ts';
import { Snapshots } from './snapshots/snapshots.ts';
import { FieldReader, Malformed } from './storage/fields.ts';
import type { LogReader } from './storage/log.ts';
import { readSettings } from './storage/record.ts';
import type { MemberState } from './storage/state-file.ts';
import { openStorage, type Storage } from './storage/storage.ts';
import { Ticker } from './ticker.ts';
import type { Channel } from './transport/channel.ts';
import type { Message, MessageOf } from './transport/messages.ts';
import { NewConnections } from './transport/new-connection.ts';
import { type Announcement, Transport } from './transport/transport.ts';

/** The period of housekeeping. */
const slowTickMs = 100;
const segmentsPerLog = 4;

/** What only a current member may ask for. A removed one may not know that it was removed. */
const forLeader = new Set<Message['type']>([
  'attach',
  'compareAll',
  'configure',
  'order',
  'wantSnapshot',
]);

type Handlers = { [Type in Message['type']]?: (from: Channel, message: MessageOf<Type>) => void };

export class Raft implements LocalMember {
  readonly host: RaftHost;
  readonly consensus: Consensus;
  readonly storage: Storage;
  readonly state: MemberState;
  readonly log: LogReader;
  readonly transport: Transport;
  readonly newConnections = new NewConnections();
  readonly members: Members;
  readonly applier: Applier;
  readonly settings: SharedSettings;
  readonly snapshots: Snapshots;
  readonly leaderRole: LeaderRole;
  readonly router: Router;
  readonly import: Import;
  readonly comparison: Comparison;
  readonly orders: Orders = new Orders(this);
  readonly discovery: Discovery = new Discovery(this);
  readonly journal: RaftJournal = new RaftJournal(this);
  readonly ticker: Ticker = new Ticker(this, (elapsedMs) => this.#tick(elapsedMs));
  sharding: Sharding | undefined;
  readonly #reads: ReadReports;
  readonly #sightings: ExpirySightings;
  #isInEvent = false;
  #slowTickMs = 0;
  #isSnapshotDue = false;

  /** Opens the member's directory, which the caller has locked. */
  static open(host: RaftHost, directory: string): Raft | Failure {
    let raft: Raft | undefined;
    const opened = openStorage({
      disk: host.directory.disk,
      directory,
      newId: () => host.randomId().slice(0, 16),
      log: (level, text) => host.log.write(level, text),
      reportLoss: (text) => host.directory.budget.reportLoss(text),
      segmentBytes: () => host.config.integer('raft-log-size') / segmentsPerLog,
      commitIndex: () => raft?.consensus.commitIndex ?? 0,
      monotonicUs: () => host.engine.monotonicUs(),
      written(tookMs) {
        raft?.transport.latencies.synced(tookMs);
        raft?.event(() => raft?.perform(raft.consensus.synced()));
      },
    });
    if (opened instanceof Failure) return opened;
    raft = new Raft(host, opened);
    return raft;
  }

  private constructor(host: RaftHost, storage: Storage) {
    const { config, engine, platform } = host;
    const { log, state } = storage;
    const { commitIndex, hardState } = storage.recovered;
    const random = new Prng(platform.random.next32());
    const electionTimeoutMs = config.integer('raft-election-timeout');
    this.host = host;
    this.storage = storage;
    this.state = state;
    this.log = log;
    const options = { id: state.id, hardState, log, commitIndex, electionTimeoutMs, random };
    this.consensus = new Consensus(options);
    // A client keeps its ID on every leader, so each process numbers its clients from its own base.
    host.clients.numberFrom((1 + random.below(2 ** 20 - 1)) * 2 ** 32);
    this.transport = new Transport(this);
    this.settings = new SharedSettings(this);
    this.members = new Members(this);
    this.applier = new Applier(this);
    this.snapshots = new Snapshots(this);
    this.router = new Router(this);
    this.leaderRole = new LeaderRole(this);
    this.import = new Import(this);
    this.comparison = new Comparison(this);
    this.#reads = new ReadReports(this);
    this.#sightings = new ExpirySightings(engine.keyspace);
    engine.keyspace.sightings = this.#sightings;
    engine.gates.raft = raftHooks(this);
    engine.pubsub.refusal = (args) => publishRefusal(args, engine.config.text('raft-group-name'));
    host.barrier.use(this.router, 'last');
    engine.fed.add((author) => {
      this.leader?.wrote(author);
    });
    config.watch(['raft-election-timeout'], () => {
      this.consensus.electionTimeoutMs = config.integer('raft-election-timeout');
      this.transport.aimBeacon();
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
    this.members.formation.initial = initial;
    if (state.group !== '') {
      host.log.write('notice', `This server is member ${state.id} of Raft group ${state.group}`);
      this.saveState();
    }
    if (this.storage.snapshots.current === undefined) host.loading.end();
    else this.applier.start();
    this.ticker.start();
  }

  /** Takes a new connection, and passes it to `asClient` unless it is from a member. */
  accept(connection: Connection, isLocal: boolean, asClient: (first: Uint8Array) => void): void {
    const asMember = (): void => this.transport.peers.accept(connection, isLocal);
    this.newConnections.classify(connection, this.host.platform.clock, { asClient, asMember });
  }

  get leader(): Leader | undefined {
    return this.leaderRole.leader;
  }

  get isLeading(): boolean {
    return this.leaderRole.leader?.isServing === true;
  }

  nameOf(id: MemberId): string {
    const address = this.transport.inbound(id)?.peer?.address;
    return memberOf(this.log.membership, id)?.address ?? (address || id);
  }

  get whyUnavailable(): string {
    return whyUnavailable(this);
  }

  get isOutOfSpace(): boolean {
    return this.snapshots.backpressure.isMajorityFull;
  }

  get hasLoaded(): boolean {
    return hasLoaded(this);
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

  // Events.

  event(work: () => void): void {
    if (this.#isInEvent) {
      work();
      return;
    }
    this.host.event(() => {
      this.withinEvent(() => {
        work();
        this.applier.advance();
        this.leaderRole.advance();
        this.router.update();
        this.import.advance();
      });
      this.host.endTurnSoon(true);
    });
  }

  /** Runs `work` inside a server event or at the end of a turn, where no event may begin. */
  withinEvent<Result>(work: () => Result): Result {
    const wasInEvent = this.#isInEvent;
    this.#isInEvent = true;
    const result = work();
    this.#isInEvent = wasInEvent;
    return result;
  }

  // Messages.

  announcement(channel: Channel): Announcement {
    const { leaderRole, members, snapshots } = this;
    return {
      priority: leaderRole.preference.announced,
      zone: members.zones.announced,
      pressure: snapshots.backpressure.own,
      keyProof: members.key.proofOn(channel),
      endpoints: this.sharding?.announced ?? '',
    };
  }

  disconnected(channel: Channel): void {
    this.snapshots.transfers.cancel(channel);
    if (channel.dialed !== undefined) this.leader?.remote.drop(channel.id);
  }

  deliver(channel: Channel, message: Message): void {
    checkClientFrame(message);
    if (forLeader.has(message.type) && !this.members.isMember(channel.id)) channel.close('', true);
    else if (message.type === 'request') this.leader?.remote.request(channel, message);
    else if (message.type === 'reply' || message.type === 'withheld') {
      // These come in long runs, and change nothing but one client's held output.
      this.router.receive(channel, message);
      this.host.endTurnSoon(false);
    } else this.event(() => this.#receive(channel, message));
  }

  /** An event must run to its end, so an invalid message is dealt with inside it. */
  #receive(channel: Channel, message: Message): void {
    try {
      const handle = this.#handlers[message.type];
      if (handle !== undefined) handle(channel, message as never);
      else if (channel.dialed === undefined) this.router.receive(channel, message);
      else this.leader?.remote.receive(channel, message);
    } catch (error) {
      if (!(error instanceof Malformed)) throw error;
      channel.close(`it sent an invalid message: ${error.message}`);
    }
  }

  readonly #toCore = ({ id }: Channel, message: CoreMessage): void =>
    this.perform(this.consensus.receive(id, message));

  /** Messages without a handler are about forwarded clients. */
  readonly #handlers: Handlers = {
    requestVote: this.#toCore,
    requestVoteReply: this.#toCore,
    appendEntries: (channel, message) => {
      if (channel.id === this.consensus.leader) this.ticker.heartbeat();
      if (!channel.isClosed) this.#toCore(channel, message);
    },
    appendEntriesReply: this.#toCore,
    timeoutNow: this.#toCore,
    ping: (channel, ping) => {
      this.members.key.pinged(channel, ping.keyProof);
      this.transport.pinged(channel, ping);
    },
    join: (_, { address }) => this.members.invite(address, false),
    adopt: (channel, offer) => this.members.formation.adopted(channel, offer),
    installSnapshot: (channel, piece) => this.snapshots.transfers.piece(channel, piece),
    installSnapshotReply: ({ id }, reply) => this.snapshots.transfers.stored(id, reply),
    wantSnapshot: ({ id }, { index }) => this.snapshots.transfers.repair(id, index),
    configure: ({ id }, { settings }) =>
      this.settings.received(id, readSettings(new FieldReader(settings))),
    aclFile: (channel, file) => this.router.aclFiles.received.set(channel, file),
    order: (channel, order) => this.orders.received(channel, order),
    orderRefused: (_, refusal) => this.orders.refused(refusal),
    compare: (channel, question) => this.comparison.asked(channel, question),
    compareReply: ({ id }, reply) => this.comparison.answered(id, reply),
    diverged: ({ id }, verdict) => this.comparison.condemned(id, verdict),
    compareAll: (channel, { request }) => this.comparison.compareAll(channel, request),
    compareAllReply: (_, reply) => this.comparison.requests.finish(reply.request, reply),
    keysRead: (_, { keys }) => this.#reads.receive(keys),
    attach: (channel, { attachment, term }) => {
      if (term === this.consensus.term) this.leaderRole.attach(channel, attachment);
    },
  };

  perform(effects: readonly Effect[]): void {
    let isSaved = false;
    for (const effect of effects) {
      if (effect.do === 'send') {
        const { message, to } = effect;
        const isReply =
          message.type === 'requestVoteReply' || message.type === 'appendEntriesReply';
        const channel = isReply ? this.transport.inbound(to) : this.transport.outbound(to);
        if (this.storage.unsaved === undefined) channel?.send(message);
      } else if (effect.do === 'save') {
        // The core has made all changes already, so one save covers a new term and its vote.
        if (!isSaved) isSaved = this.saveState();
      } else if (effect.do === 'sendSnapshot') this.snapshots.transfers.send(effect.to);
      else if (effect.do === 'truncated') this.applier.truncated(effect.index);
      else if (effect.do === 'refused') this.leaderRole.elections.refused(effect.from, effect.why);
      else this.#roleChanged(effect);
    }
  }

  #roleChanged(change: RoleChange): void {
    this.leaderRole.elections.roleChanged(change);
    this.transport.aimBeacon();
    this.snapshots.transfers.cancel();
    this.leaderRole.roleChanged();
    this.snapshots.backpressure.update();
  }

  saveState(change?: Partial<MemberState>): boolean {
    const { engine } = this.host;
    const startUs = engine.monotonicUs();
    const isSaved = this.storage.save(this.consensus.hardState, change);
    const tookMs = (engine.monotonicUs() - startUs) / 1000;
    this.transport.latencies.saved(tookMs, this.consensus.leader === undefined);
    return isSaved;
  }

  failLeader(reason: string): void {
    const { consensus, host } = this;
    const { leadership } = consensus;
    host.platform.clock.soon(() => {
      if (leadership !== undefined && consensus.leadership === leadership) {
        this.event(() => this.perform(consensus.resign(because(reason))));
      }
    });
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
    if (this.leaderRole.transfer.isRunning) this.#reads.send();
    this.snapshots.backpressure.afterFlush();
    this.leaderRole.transfer.advance();
    this.perform(consensus.replicate());
    // In a group of one, starting a round confirms it.
    this.leader?.release();
    this.transport.peers.flush();
    log.files.flush();
    this.ticker.afterFlush();
  };

  // The tick.

  get activity(): number | undefined {
    const { consensus, host, leaderRole, log, router } = this;
    const isSettled =
      consensus.leader !== undefined &&
      consensus.mayLead &&
      router.hasLeader &&
      this.sharding?.leader?.identity.isStarting !== true &&
      !leaderRole.eligibility.isLeaving &&
      !leaderRole.transfer.isRunning &&
      !this.hasChanges;
    if (!isSettled) return undefined;
    return consensus.term + log.changes + host.engine.stats.commandsRun + router.forwarded;
  }

  #tick(elapsedMs: number): void {
    const { consensus } = this;
    this.event(() => {
      this.transport.peers.tick(elapsedMs);
      this.comparison.tick();
      this.#reads.send();
      this.snapshots.backpressure.tick();
      this.leaderRole.eligibility.tick();
      this.leaderRole.preference.tick();
      this.perform(consensus.tick(elapsedMs));
      this.transport.tick(this.snapshots.backpressure.own);
      this.members.tick();
      this.orders.tick();
      this.discovery.tick();
      this.router.tick();
      if (consensus.nowMs - this.#slowTickMs >= slowTickMs) this.#slowTick();
    });
  }

  #slowTick(): void {
    const { applier, consensus, log, state } = this;
    const channel = this.transport.inbound(consensus.leader ?? '');
    this.#slowTickMs = consensus.nowMs;
    this.#isSnapshotDue = true;
    this.leader?.reportReleases(true);
    if (state.group === '') return;
    this.leaderRole.lag.tick();
    this.members.zones.tick();
    this.journal.tick();
    if (this.storage.unsaved !== undefined) this.saveState();
    if (log.lastIndex > 0) log.tick();
    log.age(this.consensus.nowMs);
    const isDelayed = this.snapshots.transfers.isReceiving || this.comparison.repair.isDelayed;
    if (applier.state === 'broken' && !isDelayed) {
      channel?.send({ type: 'wantSnapshot', index: applier.neededIndex });
    }
    this.members.key.tick();
    this.settings.backup.tick();
    this.settings.ownConfiguration.tick();
    this.sharding?.tick();
  }
}
