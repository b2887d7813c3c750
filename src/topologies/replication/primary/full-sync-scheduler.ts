/**
 * Decides when a full sync starts, which replicas share it, and whether they can load its data.
 *
 * (1) Only one full sync runs at a time, because there can be only one snapshot. Replicas that
 *     cannot join the running sync wait for the next one.
 * (2) A replica joins a sync only while the backlog has all of the stream after the snapshot.
 * (3) Syncs and other snapshots take turns. Once snapshots have run for a second without a break,
 *     the next sync waits for a server tick in which no save, AOF rewrite or backup is due, but for
 *     at most `overtakersMax` snapshots.
 */

import { assert } from '../../../common/base/assert.ts';
import type { LogTopic } from '../../../database/engine/engine.ts';
import { rdbVersions } from '../../../database/persistence/rdb/types.ts';
import type { Backlog } from '../backlog.ts';
import type { ReplicationHost } from '../host.ts';
import type { Replication } from '../replication.ts';
import { SyncFile } from '../sync-file.ts';
import { DiskSync, type FullSync, SocketSync, type SyncOwner } from './full-sync.ts';
import { commandOf, IncompatibleReplicas } from './incompatible-replicas.ts';
import { isSamePayloadKind } from './preferences.ts';
import type { Replica } from './replica.ts';

const secondMs = 1000;
/** Enough for a save, an AOF rewrite and a backup, with a second save in between. */
const overtakersMax = 4;

export class FullSyncScheduler implements SyncOwner {
  readonly #server: ReplicationHost;
  readonly #replication: Replication;
  readonly #syncFile: SyncFile;
  readonly #incompatible = new IncompatibleReplicas();
  #sync: FullSync | undefined;
  /** The backlog that existed when `#sync` started. */
  #backlogOfSync: Backlog | undefined;
  /** A command of each data type in `#sync` that its replicas have not announced. */
  #commandsOfSync: readonly string[] = [];
  /** True while other snapshots have their turn; see (3). */
  #isYielding = false;
  /** The number of consecutive server ticks that ended with a snapshot running. */
  #busyTicks = 0;
  /** True if a sync would have started already, had it not been yielding. */
  #isPostponed = false;
  /** The number of snapshots begun when a sync last ended, or when no replica was waiting. */
  #begunBeforeWait = 0;

  constructor(server: ReplicationHost, replication: Replication) {
    this.#server = server;
    this.#replication = replication;
    this.#syncFile = new SyncFile(server);
  }

  /** Offers an older RDB version to a new replica that has failed to load Redis 8.8's. */
  limitRdbVersion({ name, preferences }: Replica): void {
    if (this.#incompatible.takeBefore88(name)) preferences.rdbVersion = rdbVersions.redis72;
  }

  /** Attaches the replica to the running full sync, starts one, or leaves it waiting. */
  join(replica: Replica): void {
    const { config, saving, snapshots } = this.#server;
    const sync = this.#sync;
    const suits = sync?.isFor(replica.preferences.copy) === true && this.#hasStreamAfter(sync);
    if (suits && this.#replication.replicas.foreign.canJoin(replica, sync.offset)) {
      this.#begin(replica, sync);
      this.#log('notice', 'Waiting for end of BGSAVE for SYNC');
    } else if (snapshots.running === 'replicas') {
      this.#log('notice', 'Current BGSAVE has socket target. Waiting for next BGSAVE for SYNC');
    } else if (saving.isRunning) {
      this.#log(
        'notice',
        "Can't attach the replica to the current BGSAVE. Waiting for next BGSAVE for SYNC",
      );
    } else if (this.#isDiskless([replica]) && config.integer('repl-diskless-sync-delay') > 0) {
      this.#log('notice', 'Delay next BGSAVE for diskless SYNC');
    } else if (snapshots.running !== undefined) {
      this.#log(
        'notice',
        'No BGSAVE in progress, but another BG operation is active. BGSAVE for replication delayed',
      );
    } else if (this.#isYielding) {
      this.#isPostponed = true;
    } else {
      this.#start();
    }
  }

  /** Returns true if the backlog still has the stream that follows the sync's snapshot. */
  #hasStreamAfter({ offset }: FullSync): boolean {
    const { backlog } = this.#replication.history;
    return backlog === this.#backlogOfSync && backlog !== undefined && backlog.start <= offset;
  }

  #isDiskless(waiting: readonly Replica[]): boolean {
    const takesEofMark = waiting.every(({ preferences }) => preferences.takesMarkedEnd);
    // A disk-based sync overwrites this server's RDB file. Avoid that if the payload has no keys or
    // uses Valkey's format.
    const isUnfitForFile = waiting.some(
      ({ preferences: { rdbVersion, wantsNoKeys } }) =>
        wantsNoKeys || rdbVersion === rdbVersions.valkey90,
    );
    return (this.#server.config.bool('repl-diskless-sync') || isUnfitForFile) && takesEofMark;
  }

  /** The waiting replicas that can share a payload with the one that has waited longest. */
  get #waiting(): Replica[] {
    const waiting = [...this.#replication.replicas.all()].filter(
      ({ state }) => state === 'waiting',
    );
    return waiting.filter(({ preferences }) =>
      isSamePayloadKind(preferences.copy, waiting[0].preferences.copy),
    );
  }

  get #isBusy(): boolean {
    const { saving, snapshots } = this.#server;
    return this.#sync !== undefined || saving.isRunning || snapshots.running !== undefined;
  }

  /** Called in each server tick, before saves, AOF rewrites and backups can start. */
  beforeOtherSnapshots(): void {
    const { begun } = this.#server.snapshots;
    if (begun === this.#begunBeforeWait) return;
    if (this.#waiting.length === 0) this.#begunBeforeWait = begun;
    else if (begun - this.#begunBeforeWait >= overtakersMax) this.#startDue();
  }

  /** Called in each server tick, after they have had their chance. */
  afterOtherSnapshots(): void {
    this.#busyTicks = this.#isBusy ? this.#busyTicks + 1 : 0;
    if (this.#isYielding) this.#startDue();
  }

  /** Starts a full sync for the waiting replicas once `repl-diskless-sync-delay` has passed. */
  #startDue(): void {
    const { config, snapshots } = this.#server;
    if (this.#waiting.length > 0) snapshots.makeWay('replicas');
    if (this.#isBusy) return;
    const isPostponed = this.#isPostponed;
    this.#isYielding = false;
    this.#isPostponed = false;
    const waiting = this.#waiting;
    if (waiting.length === 0) return;
    const waitedMs = this.#nowMs - Math.min(...waiting.map(({ askedMs }) => askedMs));
    const isFull = (max: number): boolean => max > 0 && waiting.length >= max;
    if (
      !isPostponed &&
      config.bool('repl-diskless-sync') &&
      !isFull(config.integer('repl-diskless-sync-max-replicas')) &&
      waitedMs < config.integer('repl-diskless-sync-delay') * secondMs
    ) {
      return;
    }
    this.#start();
  }

  #start(): void {
    assert(this.#server.snapshots.running === undefined, 'full sync: no other snapshot runs');
    const waiting = this.#waiting.filter((replica) => this.#canLoad(replica));
    if (waiting.length === 0) return;
    const toSockets = this.#isDiskless(waiting);
    this.#log(
      'notice',
      `Starting BGSAVE for SYNC with target: ${toSockets ? 'replicas sockets' : 'disk'}`,
    );
    this.#replication.producer.split();
    const { backlog, offset } = this.#replication.history;
    assert(offset === this.#replication.offset, 'full sync: the snapshot has no unsent change');
    const { copy } = waiting[0].preferences;
    const sync = toSockets
      ? new SocketSync(this.#server, this, offset, copy)
      : new DiskSync(this.#server, this, offset, copy);
    this.#sync = sync;
    this.#backlogOfSync = backlog;
    this.#commandsOfSync = this.#commandsFor(waiting[0]);
    for (const replica of waiting) this.#begin(replica, sync);
    if (!sync.start()) {
      for (const { connection } of waiting) connection.close('now');
      this.made(sync, false);
    } else if (!toSockets) this.#syncFile.begins();
  }

  #commandsFor({ preferences }: Replica): string[] {
    const { keyspace } = this.#server.engine;
    // Values that wait to be freed count as data of their type, but are not in the payload.
    if (keyspace.reclaimer.pendingObjects > 0) return [];
    return this.#incompatible.requiredCapabilitiesOf(preferences, keyspace).map(commandOf);
  }

  /** Returns true if the replica can load the data set; otherwise rejects it. */
  #canLoad(replica: Replica): boolean {
    const { connection, name, preferences } = replica;
    const { replicas } = this.#replication;
    const all = this.#incompatible.requiredCapabilitiesOf(
      preferences,
      this.#server.engine.keyspace,
    );
    if (all.length === 0) return true;
    const denied = all.find((each) => replicas.foreign.hasDenied(replica, commandOf(each)));
    const { capability, needs, why } = denied ?? all[0];
    const mayLoad = denied === undefined && preferences.canLoad(capability) === 'maybe';
    if (mayLoad && !this.#incompatible.has(name, this.#nowMs)) {
      this.#log('notice', `Replica ${name} must run ${needs} or newer: ${why}`);
      return true;
    }
    this.#log(
      'warning',
      `Refusing the synchronization with replica ${name}: ${why}, and it cannot load them.`,
    );
    replicas.reject(replica);
    // A Redis replica waits a second before it retries after NOMASTERLINK. After other errors it
    // retries at once.
    connection.session.reply.error(`NOMASTERLINK This replica cannot load the data set: ${why}`);
    connection.close('afterReplies');
    return false;
  }

  /** Attaches the replica to the sync and sends FULLRESYNC. */
  #begin(replica: Replica, sync: FullSync): void {
    const { session } = replica.connection;
    assert(replica.state === 'waiting', 'full sync: a replica gets one payload');
    assert(this.#hasStreamAfter(sync), 'full sync: the backlog has the stream after the snapshot');
    replica.beginSync(sync.offset);
    this.#replication.replicas.foreign.fullSyncBegins(replica, this.#commandsOfSync);
    sync.add(replica);
    if (!replica.isOld) {
      session.reply.simple(`FULLRESYNC ${this.#replication.history.id} ${sync.offset}`);
    }
    replica.connection.wake();
  }

  made(sync: FullSync, isWhole: boolean): void {
    if (this.#sync === sync) {
      this.#sync = undefined;
      this.#backlogOfSync = undefined;
    }
    if (!isWhole) this.#log('warning', 'BGSAVE for replication failed');
    const { config, snapshots } = this.#server;
    this.#begunBeforeWait = snapshots.begun;
    this.#isYielding = this.#busyTicks >= config.integer('hz');
    if (!this.#isYielding) this.#startDue();
  }

  payloadSent(replica: Replica): void {
    this.#sync?.remove(replica);
  }

  /** Called when the replica has confirmed that it loaded the payload. */
  payloadLoaded({ name }: Replica): void {
    this.#incompatible.delete(name);
  }

  disconnected(replica: Replica): void {
    replica.payload?.close?.();
    this.#sync?.remove(replica);
    this.#log('notice', `Connection with replica ${replica.name} lost.`, 'reach');
    if (replica.isOnline && !replica.isLoaded && !replica.preferences.wantsDataOnly) {
      this.#log(
        'warning',
        `Synchronization with replica ${replica.name} failed: the replica disconnected after ` +
          "the transfer without acknowledging it. Check the replica's log.",
        'sync',
      );
      const { keyspace } = this.#server.engine;
      const [required] = this.#incompatible.requiredCapabilitiesOf(replica.preferences, keyspace);
      const wasOffered88 = replica.preferences.rdbVersion === rdbVersions.redis88;
      if (wasOffered88 && keyspace.values.streams.needRedis88)
        this.#incompatible.addBefore88(replica.name);
      else if (required !== undefined) this.#incompatible.add(replica.name, this.#nowMs);
    }
  }

  /** Called once a second. */
  tick(): void {
    this.#startDue();
    const isInUse = [...this.#replication.replicas.all()].some(
      ({ state }) => state === 'waiting' || state === 'transfer',
    );
    this.#syncFile.tick(isInUse);
  }

  get #nowMs(): number {
    return this.#server.engine.keyspace.nowMs;
  }

  #log(level: 'notice' | 'warning', line: string, topic?: LogTopic): void {
    this.#server.log.write(level, line, topic);
  }
}
