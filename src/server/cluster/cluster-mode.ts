/**
 * Runs the cluster state machine. The machine does no I/O: for each input it returns a list of
 * actions, called effects, which this class performs.
 *
 *   bus, timer, commands ──▶ run ──▶ machine ──▶ effects ──▶ disk, bus, replication, keyspace
 *
 * (1) Effects are performed in order. All effects of one input precede those of the next input.
 * (2) The process exits if nodes.conf cannot be written, because after a restart the node would
 *     have forgotten its commitments, such as votes.
 */

import { trimEnds } from '../../common/base/ascii.ts';
import { Failure } from '../../common/platform/failure.ts';
import type { Session } from '../../database/engine/session.ts';
import type { Publication } from '../../topologies/cluster/bus/packet.ts';
import { Cluster } from '../../topologies/cluster/cluster.ts';
import type { ClusterService } from '../../topologies/cluster/commands.ts';
import type { Effect } from '../../topologies/cluster/effect.ts';
import type { FanOut } from '../../topologies/cluster/fan-out/fan-out.ts';
import * as deferredFanOut from '../../topologies/cluster/fan-out/fan-out.ts';
import { JournalFile } from '../../topologies/cluster/journal-file.ts';
import { type BusLink, nodeFlags } from '../../topologies/cluster/node.ts';
import { readNodes, writeNodes } from '../../topologies/cluster/nodes-file.ts';
import { NodesStore } from '../../topologies/cluster/nodes-store.ts';
import { Redirects } from '../../topologies/cluster/redirects.ts';
import { busPort, ClusterSettings } from '../../topologies/cluster/settings.ts';
import { releaseSlots, removeSlots } from '../../topologies/cluster/slot-migration/slot-data.ts';
import {
  compactRangesText,
  readSlotRanges,
  slotRangesText,
} from '../../topologies/cluster/slot-migration/slot-ranges.ts';
import type { ClientView } from '../../topologies/cluster/topology.ts';
import type { Server } from '../server.ts';
import { Applicants } from './applicants.ts';
import { Bus } from './bus.ts';
import { clientViewOf } from './client-view.ts';
import { ServerDataState } from './data-state.ts';
import { SlotEnds } from './slot-migration/ends.ts';

const tickMs = 100;
/** Settings that are announced to other nodes. */
const announced = [
  'cluster-announce-ip',
  'cluster-announce-port',
  'cluster-announce-tls-port',
  'cluster-announce-bus-port',
  'cluster-announce-hostname',
  'cluster-announce-human-nodename',
  'cluster-announce-views',
  'cluster-replica-no-failover',
] as const;

export class ClusterMode implements ClusterService {
  readonly cluster: Cluster;
  readonly settings: ClusterSettings;
  readonly bus: Bus;
  readonly applicants: Applicants;
  readonly dataState: ServerDataState;
  readonly ends: SlotEnds;
  readonly scanMark: string;
  readonly #server: Server;
  readonly #file: NodesStore;
  readonly #journal: JournalFile;
  /** The offset from the monotonic clock to the state machine's time. */
  readonly #baseMs: number;
  #effects: Effect[] = [];
  #isPerforming = false;
  readonly #redirects: Redirects;
  /** The value of `cluster.version` when blocked clients were last checked for redirection. */
  #versionSeen = -1;
  #fanOut: FanOut | undefined;

  constructor(server: Server) {
    const { config, platform } = server;
    this.#server = server;
    this.#file = new NodesStore(server.directory.disk, config.text('cluster-config-file'));
    this.#baseMs = platform.clock.nowMs() - Math.floor(platform.clock.monotonicUs() / 1000);
    this.dataState = new ServerDataState(server);
    this.settings = new ClusterSettings(config);
    this.cluster = new Cluster({
      settings: this.settings,
      dataState: this.dataState,
      random: platform.random,
      nowMs: this.nowMs,
    });
    const journalPath = `${config.text('cluster-config-file')}.journal`;
    this.#journal = new JournalFile(platform.disk, journalPath, this.cluster.journal);
    this.bus = new Bus(server, this);
    this.applicants = new Applicants(server, this);
    this.ends = new SlotEnds(server, this);
    this.scanMark = server.runId.slice(0, 6);
    this.#redirects = this.#redirectsOf(server);
    this.#installHooks();
    this.#listenToLoading(server);
    config.watch(announced, () => {
      if (this.bus.isStarted) this.run(() => this.cluster.ticks.introduce());
    });
    config.watch(['tls-cluster'], () => {
      if (this.bus.isStarted) this.bus.listen(() => {});
    });
  }

  /** A loaded data set may contain keys of unfinished slot imports, which must stay hidden. */
  #listenToLoading({ loading }: Server): void {
    const { imports } = this.cluster.slotMigrations;
    loading.replaces = () => this.run(() => imports.forget());
    loading.slotImport = (text) => {
      const nameEnd = text.indexOf(' ');
      const ranges = readSlotRanges(text.slice(nameEnd + 1));
      const name = text.slice(0, nameEnd);
      if (ranges !== undefined) this.run(() => imports.onAnnouncement({ name, ranges }));
    };
  }

  #redirectsOf({ config, engine }: Server): Redirects {
    const { ticks } = this.cluster;
    const nowMs = (): number => this.#baseMs + Math.floor(engine.stopwatch.lastUs / 1000);
    return new Redirects(this.cluster, engine, {
      get readsWhenDown() {
        return config.bool('cluster-allow-reads-when-down');
      },
      get publishesWhenDown() {
        return config.bool('cluster-allow-pubsubshard-when-down');
      },
      get wasSuspended() {
        return ticks.wasSuspended(nowMs());
      },
      viewOf: (session) => this.viewOf(session),
    });
  }

  get isDown(): boolean {
    return this.#redirects.isDown;
  }

  /** Installs the engine's hooks for redirection, slot ownership and cluster-wide Pub/Sub. */
  #installHooks(): void {
    const { engine } = this.#server;
    engine.cluster = {
      redirect: (session, command) => this.#redirects.refusalOf(session, command),
      standingRefusal: (isWrite) => this.#redirects.standingRefusal(isWrite),
      slotOf: (command) => this.#redirects.slotOf(command),
      isSlotOpen: (command) => this.#redirects.isSlotOpen(command),
      needsSlot: (slot) => {
        const { myself, slotMigrations, slots } = this.cluster;
        if (slots.owners[slot] === myself || slots.importingFrom.has(slot)) return true;
        return slotMigrations.imports.hidden.includes(slot);
      },
      fanOut: (ctx, query) => this.fanOut.run(ctx, query),
      shards: () => this.fanOut.shards,
      flushed: () => this.run(() => this.cluster.slotMigrations.flushed()),
      spread: (isSharded, channel, message) => {
        const is = isSharded ? 'publishshard' : 'publish';
        this.run(() => this.cluster.publisher.publish({ is, channel, message }));
      },
    };
  }

  get fanOut(): FanOut {
    this.#fanOut ??= new deferredFanOut.FanOut(this.#server, this.cluster);
    return this.#fanOut;
  }

  get canFailOver(): boolean {
    const { primary } = this.cluster.myself;
    if (primary?.isVoter !== true) return false;
    return primary.replicas.some((replica) => !replica.is(nodeFlags.noFailover));
  }

  get nowMs(): number {
    return this.#baseMs + Math.floor(this.#server.platform.clock.monotonicUs() / 1000);
  }

  // Start.

  /** Loads nodes.conf or creates it. Returns false if the server cannot start. */
  load(): boolean {
    const { config, log } = this.#server;
    this.#journal.load();
    const text = this.#file.load();
    if (text instanceof Failure && text.code !== 'ENOENT') {
      const words = `Loading the cluster node config from ${this.#file.path}: ${text.message}`;
      log.write('warning', words);
      return false;
    }
    const { myself } = this.cluster;
    if (text instanceof Failure || trimEnds(text) === '') {
      log.write('notice', `No cluster configuration found, I'm ${myself.id}`);
      this.run(() => {
        this.cluster.changedDurably();
        this.cluster.ticks.introduce();
      });
      return true;
    }
    if (!readNodes(this.cluster, text)) {
      const words = `Unrecoverable error: corrupted cluster config file "${this.#file.path}".`;
      log.write('warning', words);
      return false;
    }
    log.write('notice', `Node configuration loaded, I'm ${this.cluster.myself.id}`);
    this.settings.listeningPort = busPort(config, this.cluster.myself.address.busPort);
    // The file holds the values that the previous run announced. Replace them with the values from
    // the current configuration.
    this.run(() => this.cluster.ticks.introduce());
    const { primary } = this.cluster.myself;
    // Set `replicaof` before loading, so that the server loads its data set as a replica.
    if (primary !== undefined && primary.address.host !== '') {
      const { host, port, tlsPort } = primary.address;
      const isTls = config.bool('tls-cluster') && tlsPort !== 0;
      config.decide('replicaof', host, String(isTls ? tlsPort : port));
    }
    return true;
  }

  /**
   * Joins the cluster once the data set is loaded. `isNew` means that the node has never been a
   * member. Such a node skips the usual wait before serving clients, because no replica can have
   * been promoted in its place while it was down.
   */
  start(isNew: boolean): void {
    this.cluster.health.isNew = isNew;
    const { clock } = this.#server.platform;
    this.bus.isStarted = true;
    this.run(() => this.cluster.operator.verify());
    const tick = (): void => {
      this.#server.event(() => this.#tick());
      clock.after(tickMs, tick);
    };
    clock.after(tickMs, tick);
  }

  #tick(): void {
    this.dataState.check(this.nowMs);
    this.bus.tick();
    if (this.#file.isBehind(this.nowMs)) this.#save(true);
    this.run(() => this.cluster.ticks.tick());
    this.ends.tick();
    this.#releaseWaiting();
  }

  /** Redirects clients that are blocked on keys whose slots have moved to another node. */
  #releaseWaiting(): void {
    const { version } = this.cluster;
    const { engine } = this.#server;
    if (version === this.#versionSeen) return;
    this.#versionSeen = version;
    if (engine.blocking.keyCount === 0) return;
    for (const session of [...engine.sessions.values()]) {
      const refusal = this.#redirects.refusalOfWaiting(session);
      if (refusal !== undefined) engine.unblock(session, refusal);
    }
  }

  // Inputs and effects.

  run(work: () => void): void {
    const { clock } = this.#server.platform;
    const effects = this.#effects;
    for (const effect of this.cluster.input(this.nowMs, clock.nowMs(), work)) effects.push(effect);
    if (this.#isPerforming) return;
    this.#isPerforming = true;
    // An effect can cause another input, whose effects join the end of the list.
    for (const effect of effects) this.#perform(effect);
    this.#effects = [];
    this.#isPerforming = false;
  }

  #perform(effect: Effect): void {
    const { engine, log, replication } = this.#server;
    switch (effect.do) {
      case 'save':
        this.#save(effect.isSynced);
        return;
      case 'connect':
        this.bus.connect(effect.link, effect.host, effect.port);
        return;
      case 'disconnect':
        this.bus.disconnect(effect.link);
        return;
      case 'send':
        this.bus.send(effect.link, effect.bytes);
        return;
      case 'lead':
        replication.promote();
        return;
      case 'follow':
        if (effect.cause === 'move') this.dataState.primaryMoves();
        else this.dataState.primaryChanged();
        replication.replicateFrom(effect.host, effect.port, effect.cause);
        return;
      case 'fence':
        replication.link?.fence(effect.forMs);
        return;
      case 'pause':
        engine.beginPause('failover', 'write', engine.keyspace.nowMs + effect.forMs);
        return;
      case 'unpause':
        engine.unpause('failover');
        return;
      case 'saveWrites':
        replication.ledger.saveLostSlots(effect.slots, compactRangesText(effect.slots));
        return;
      case 'leaveHistory':
        replication.ledger.settle();
        return;
      case 'deleteKeys':
        removeSlots(this.#server, effect.slots);
        return;
      case 'deleteAll':
        engine.propagation.omissions++;
        engine.keyspace.emptyAll(true);
        return;
      case 'releaseSlots':
        releaseSlots(engine, effect.slots);
        return;
      case 'publish':
        this.#publish(effect.publication);
        return;
      case 'migrate':
        this.ends.perform(effect.step);
        return;
      case 'record':
        this.#journal.add(effect.line);
        return;
      case 'log':
        log.write(effect.level, effect.text, 'journaled');
        return;
    }
  }

  #publish({ channel, is, message }: Publication): void {
    const { pubsub } = this.#server.engine;
    const channelEnd = channel.length;
    if (is === 'publish') pubsub.publish(channel, 0, channelEnd, message, 0, message.length);
    else pubsub.publishToShard(channel, 0, channelEnd, message, 0, message.length);
  }

  #save(isSynced: boolean): void {
    const { log, platform } = this.#server;
    const failure = this.#file.save(writeNodes(this.cluster), isSynced);
    if (failure === undefined) return;
    log.write('warning', `Could not write the cluster config file: ${failure.message}`);
    log.write('warning', "Fatal: can't update cluster config file.");
    platform.host.exit(1);
  }

  /**
   * Records an event in the cluster journal (this node's log of incidents). The event says that
   * writes were lost, that lost writes could not be saved, or that the replicas have stopped or
   * resumed confirming writes.
   */
  note(
    event: 'writes-lost' | 'writes-unsaved' | 'writes-unconfirmed' | 'writes-confirmed',
    detail: string,
  ): void {
    this.run(() => this.cluster.note(event, this.cluster.myself, detail));
  }

  /** The unfinished slot imports, in the form stored in snapshots. */
  get slotImports(): string[] {
    const { imports } = this.cluster.slotMigrations;
    return imports.open.map(({ name, ranges }) => `${name} ${slotRangesText(ranges)}`);
  }

  /** The unfinished slot imports, each as a list of command arguments. */
  get slotImportWords(): string[][] {
    const { imports } = this.cluster.slotMigrations;
    return imports.open.map(({ name, ranges }) => {
      return ['NAME', name, 'SLOTSRANGE', ...ranges.flatMap((range) => range.map(String))];
    });
  }

  // Called by commands.

  save(): string | undefined {
    return this.#file.save(writeNodes(this.cluster), true)?.message;
  }

  get linksOverLimit(): number {
    return this.bus.linksOverLimit;
  }

  get slotMigrationCount(): number {
    return this.cluster.slotMigrations.jobs.filter(({ isFinished }) => !isFinished).length;
  }

  pendingBytes(link: BusLink): number {
    return this.bus.pendingBytes(link);
  }

  viewOf(session: Session): ClientView {
    return clientViewOf(this.#server, session);
  }
}
