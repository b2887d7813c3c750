/**
 * Carries the replication position across a restart, so that partial resyncs remain possible. The
 * position is stored in the aux fields of an RDB file, or as a resume point in the AOF
 * (`persistence/aof/resume-point.ts`).
 *
 * (1) A replica continues with the saved replication ID. A primary takes a new ID and keeps the
 *     saved one as its second ID, because its replicas may have writes that it has lost.
 * (2) A replica writes a resume point after the changes of each turn. A primary writes one only at
 *     shutdown, so a primary that crashed after a write starts an unrelated history.
 */
import type { ResumePoint } from '../../../database/persistence/aof/resume-point.ts';
import { noId } from '../history.ts';
import type { ReplicationHost } from '../host.ts';
import type { Memo } from '../lost-writes/divergence-state.ts';
import type { Replication } from '../replication.ts';
import {
  formatDataPosition,
  parseDataPosition,
  positionField,
  positionMark,
} from './data-position.ts';
import { Origin } from './origin.ts';
import { TailFile } from './tail-file.ts';

/**
 * While an RDB file is loading, a DEL for each expired key is added to the stream buffer. The
 * buffer is moved to the backlog when it reaches this size.
 */
const flushedBytes = 64 * 1024;

export class SavedPosition {
  /** The replication position recorded in the last loaded file. */
  readonly origin = new Origin();
  readonly tailFile: TailFile;
  /** True if start-up has loaded an RDB file, with or without a position. */
  hasLoadedRdb = false;
  /** Where the restored position came from, or undefined if none was restored. */
  source: 'rdb' | 'aof' | undefined;
  readonly #server: ReplicationHost;
  readonly #replication: Replication;

  constructor(server: ReplicationHost, replication: Replication) {
    this.#server = server;
    this.#replication = replication;
    this.tailFile = new TailFile(server);
    server.loading.memo = (name, text) => {
      if (name === positionField) server.loading.position = text;
      else replication.divergence.take([name, text]);
    };
  }

  /** Returns Starling's own aux fields for a snapshot that is taken now. */
  auxFields(): Memo[] {
    const position = this.#recordPosition();
    const { memos } = this.#replication.divergence;
    return position === undefined ? memos : [...memos, [positionField, position]];
  }

  /** Returns the same as PING arguments, for an AOF base that is made of commands. */
  basePings(): string[] {
    const position = this.#recordPosition();
    const { pings } = this.#replication.divergence;
    return position === undefined ? pings : [...pings, positionMark + position];
  }

  /** Adds the stream's former IDs to the ancestors, and returns the current position, if any. */
  #recordPosition(): string | undefined {
    const { divergence, history, isRaftMember, ledger, offset, producer } = this.#replication;
    if (history.backlog === undefined || isRaftMember) return undefined;
    producer.flush();
    for (const [id, end] of ledger.names())
      if (id !== history.id) divergence.ancestors.add(id, end);
    // In the middle of a transaction, its writes so far are not in the backlog.
    const lastWrite = offset === history.offset ? history.lastWrite : { offset, isExact: false };
    return formatDataPosition({ id: history.id, offset, lastWrite });
  }

  /** Takes Starling's own aux fields from a full sync, whose position has been adopted. */
  payloadLoaded(memos: readonly Memo[]): void {
    const { divergence, history } = this.#replication;
    divergence.become(memos);
    const position = memos.find(([name]) => name === positionField)?.[1] ?? '';
    history.recallLastWrite(parseDataPosition(position)?.lastWrite);
  }

  /** Restores the position of the loaded RDB file. */
  rdbLoaded(): void {
    this.hasLoadedRdb = true;
    if (!this.origin.isKnown || this.source !== undefined) return;
    const { history, ledger } = this.#replication;
    this.#resume('rdb');
    const tail = this.tailFile.load(this.origin);
    if (tail !== undefined) {
      history.recall(tail.bytes);
      ledger.recall(tail);
    } else if (this.#isPrimary && this.#server.cluster?.cluster.myself.isReplica !== true) {
      ledger.forgot(this.origin);
    }
  }

  /** Restores the position at which the loaded AOF ends. */
  aofLoaded(point: ResumePoint | undefined): void {
    const { engine, log } = this.#server;
    if (point === undefined || this.#replication.isRaftMember) return;
    const { database, id, offset } = point;
    if (database >= engine.keyspace.databases.length) return;
    Object.assign(this.origin, point);
    this.#resume('aof');
    log.write('notice', `The AOF ends at offset ${offset} of replication ID ${id}.`);
  }

  /**
   * Ends a replica's AOF with a resume point, unless it already does. Commands that change no data
   * do not move the point, so an idle replica does not write to its disk.
   */
  updateResumePoint(): void {
    const { log } = this.#server.aof;
    const { id, link } = this.#replication;
    if (link === undefined) return;
    // A restart must not lead a stalled replica back to the command that failed.
    if (link.syncFailures.isStalled) log.revokeResumePoint();
    else if (link.canResume && log.lacksResumePoint(id)) this.#writeResumePoint();
  }

  /** Called at shutdown, before the AOF is synced for the last time. */
  writeFinalResumePoint(): void {
    const { history, link, role } = this.#replication;
    const hasPosition = role.is === 'primary' || link?.hasUsablePosition === true;
    if (hasPosition && history.backlog !== undefined) this.#writeResumePoint();
  }

  #writeResumePoint(): void {
    const { aof, engine } = this.#server;
    // During a busy script, the AOF and the offset may cover different commands.
    if (engine.isLoading || engine.gates.busy !== undefined) return;
    const { database, id, offset } = this.#replication;
    aof.log.writeResumePoint({ database, id, offset });
  }

  /**
   * Starts an empty server with the given replication ID. Servers that share the ID can replicate
   * from each other without a full sync.
   */
  initReplicationId(id: string): void {
    this.origin.id = id;
    // Start at 1, because a partial resync from offset 0 is impossible.
    this.origin.offset = 1;
    this.#resume('rdb');
  }

  /**
   * Propagates a DEL for an expired key that was skipped during loading. Replicas that reconnect
   * with a partial resync still have that key.
   */
  expiredKeySkipped(database: number, key: Uint8Array): void {
    if (!this.#isPrimary) return;
    this.rdbLoaded();
    const { history, producer } = this.#replication;
    if (!producer.isSubscribed) return;
    producer.stream.addParts(database, ['DEL', key]);
    producer.stream.unitEnds(false);
    if (producer.stream.length < flushedBytes) return;
    producer.flush();
    history.backlog?.trim(history.retainedFrom);
  }

  /** Called when the server starts as a primary. */
  startedAsPrimary(): void {
    const { divergence, producer } = this.#replication;
    const pings = divergence.ancestorPings;
    // Until a backlog is created, new AOF entries have no replication ID or offset.
    if (pings.length === 0 || producer.isSubscribed) return;
    this.#replication.annotateAof(pings, { id: noId, offset: 0 });
  }

  #resume(source: 'rdb' | 'aof'): void {
    const { database, id, offset } = this.origin;
    const { backlogBytes, history, ledger, producer, replicas } = this.#replication;
    this.source = source;
    if (this.#isPrimary) history.resume(id, offset, backlogBytes);
    else history.adopt(id, offset, backlogBytes);
    history.recallLastWrite(parseDataPosition(this.#server.loading.position)?.lastWrite);
    if (!this.#isPrimary) {
      if (source === 'rdb') ledger.follows(database);
      else ledger.resumesFromAof(database);
      return;
    }
    ledger.begins();
    ledger.renamed(id, offset);
    replicas.noneSinceMs = this.#server.engine.keyspace.nowMs;
    producer.updateSubscription();
  }

  /** True if the server will start as a primary. The role itself is set after loading. */
  get #isPrimary(): boolean {
    return this.#server.config.replicaOf() === undefined;
  }
}
