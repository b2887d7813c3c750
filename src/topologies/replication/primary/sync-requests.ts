/** Answers SYNC and PSYNC: chooses a partial or a full resync, and records the reason. */
import { assert } from '../../../common/base/assert.ts';
import type { LogTopic } from '../../../database/engine/engine.ts';
import type { Session } from '../../../database/engine/session.ts';
import type { ReplicationHost } from '../host.ts';
import {
  explain,
  missingBytes,
  type Resync,
  type ResyncReason,
  reasonNames,
  reasonOf,
  type SyncFailure,
  syncFailureTexts,
} from '../journal.ts';
import type { Replication } from '../replication.ts';
import { Replica } from './replica.ts';

const failuresMax = 128;

interface PsyncRequest {
  readonly id: string;
  /** The first byte that the replica needs, counted from 1. */
  readonly offset: number;
  /** True if +CONTINUE has already been sent, in reply to PSYNC FAILOVER. */
  readonly isAccepted?: boolean;
}

export class SyncRequests {
  readonly #server: ReplicationHost;
  readonly #replication: Replication;
  /** Why each replica's last full sync failed, by name, until its next request. Oldest first. */
  readonly #failures = new Map<string, SyncFailure>();

  constructor(server: ReplicationHost, replication: Replication) {
    this.#server = server;
    this.#replication = replication;
  }

  /** Returns why the replica's last full sync failed, if that is remembered. */
  failureOf(name: string): SyncFailure | undefined {
    return this.#failures.get(name);
  }

  /** Handles SYNC, or PSYNC for the byte at `wanted.offset` (1-based). */
  handle(session: Session, wanted: PsyncRequest | undefined): void {
    const replica = this.#replicaOf(session, wanted === undefined);
    if (replica === undefined) return;
    this.#replication.producer.flush();
    this.#replication.replicas.foreign.ask(replica);
    if (wanted === undefined) this.#record(replica, { id: '', offset: -1 }, 'oldProtocol');
    else if (this.#tryPartialResync(replica, wanted)) return;
    assert(wanted?.isAccepted !== true, 'sync: an accepted PSYNC needs no full sync');
    this.#server.engine.stats.fullSyncs++;
    this.#replication.replicas.add(replica);
    this.#replication.producer.ensureBacklog();
    this.#replication.replicas.fullSyncs.join(replica);
  }

  /** Handles a PSYNC with an invalid offset. */
  logInvalidPsync(session: Session): void {
    const replica = this.#replicaOf(session, false);
    if (replica === undefined) return;
    const line = `Replica ${replica.name} asks for synchronization but with a wrong offset`;
    this.#log('warning', line);
  }

  /** Remembers why a full sync did not finish, because the replica's next PSYNC does not say. */
  disconnected({ failure, holdsBacklog, isLoaded, name, port }: Replica): void {
    if (failure !== undefined) {
      this.#log(
        'warning',
        `The full sync of replica ${name} ${syncFailureTexts[failure]}.`,
        'sync',
      );
    } else if (isLoaded || !holdsBacklog) return;
    if (port === 0) return;
    this.#failures.set(name, failure ?? 'interrupted');
    const [oldest] = this.#failures.keys();
    if (this.#failures.size > failuresMax) this.#failures.delete(oldest);
  }

  #replicaOf(session: Session, isOld: boolean): Replica | undefined {
    const connection = this.#server.clients.connectionOf(session);
    if (connection === undefined) return undefined;
    const replica = new Replica({
      connection,
      isOld,
      preferences: this.#replication.replicas.preferencesOf(session),
      history: this.#replication.history,
      spill: this.#replication.replicas.spill,
      stats: this.#server.engine.stats,
      nowMs: this.#nowMs,
      payloadSent: (sent) => this.#replication.replicas.payloadSent(sent),
    });
    this.#log('notice', `Replica ${replica.name} asks for synchronization`);
    return replica;
  }

  /** Returns false if the replica needs a full sync. */
  #tryPartialResync(replica: Replica, wanted: PsyncRequest): boolean {
    const { history } = this.#replication;
    const answer = history.continuation(wanted.id, wanted.offset);
    if (answer !== 'continue') {
      if (answer !== 'askedForAll') this.#server.engine.stats.refusedSyncs++;
      for (const line of this.#refusalLines(replica, wanted, answer)) this.#log('notice', line);
      this.#replication.startupData.partialResyncRefused(replica.name, answer, wanted.offset);
      this.#record(replica, wanted, answer);
      return false;
    }
    const { session } = replica.connection;
    const canResume = this.#replication.replicas.foreign.canResume(replica, wanted.offset - 1);
    if (canResume === 'pending') {
      session.reply.error("NOMASTERLINK Can't SYNC until this replica has listed its commands");
      return true;
    }
    if (!canResume) {
      this.#server.engine.stats.refusedSyncs++;
      this.#record(replica, wanted, 'unsupportedWrite');
      return false;
    }
    this.#server.engine.stats.partialSyncs++;
    this.#record(replica, wanted, answer);
    this.#replication.replicas.add(replica);
    replica.offset = wanted.offset - 1;
    this.#replication.replicas.foreign.resumes(replica, replica.offset);
    replica.state = 'online';
    replica.isLoaded = true;
    const reply = replica.preferences.takesNewId ? `CONTINUE ${history.id}` : 'CONTINUE';
    if (wanted.isAccepted !== true) session.reply.simple(reply);
    replica.connection.wake();
    this.#log(
      'notice',
      `Partial resynchronization request from ${replica.name} accepted. Sending ` +
        `${replica.pendingBytes} bytes of backlog starting from offset ${wanted.offset}.`,
    );
    this.#replication.updateGuard();
    return true;
  }

  /**
   * Records the kind of sync and its reason in the statistics and the journal of recent resyncs.
   */
  #record({ name }: Replica, wanted: PsyncRequest, answer: ResyncReason): void {
    const { history, journal } = this.#replication;
    const reason = reasonOf(answer, wanted.offset, this.failureOf(name));
    this.#failures.delete(name);
    const resync: Resync = {
      atMs: this.#nowMs,
      role: 'primary',
      peer: name,
      reason,
      askedId: wanted.id,
      askedOffset: wanted.offset,
      missingBytes: missingBytes(history, answer, wanted.offset),
      id: history.id,
      offset: history.offset,
    };
    journal.add(resync);
    const { syncReasons } = this.#server.engine.stats;
    const word = reasonNames[reason];
    syncReasons.set(word, (syncReasons.get(word) ?? 0) + 1);
    if (reason === 'continue') return;
    this.#log('notice', `Full sync for replica ${name}: ${explain(resync)}.`, 'sync');
  }

  #refusalLines({ name }: Replica, wanted: PsyncRequest, answer: string): string[] {
    const { history } = this.#replication;
    if (answer === 'askedForAll') return [`Full resync requested by replica ${name}`];
    if (answer === 'unknownId') {
      return [
        'Partial resynchronization not accepted: Replication ID mismatch (Replica asked for ' +
          `'${wanted.id}', my replication IDs are '${history.id}' and '${history.secondId}')`,
      ];
    }
    if (answer === 'behindSecondId') {
      return [
        'Partial resynchronization not accepted: Requested offset for second ID was ' +
          `${wanted.offset}, but I can reply up to ${history.secondOffset}`,
      ];
    }
    const lines = [
      `Unable to partial resync with replica ${name} for lack of backlog (Replica request was: ` +
        `${wanted.offset}).`,
    ];
    if (wanted.offset > history.offset) {
      lines.push(
        `Warning: replica ${name} tried to PSYNC with an offset that is greater than the master ` +
          'replication offset.',
      );
    }
    return lines;
  }

  get #nowMs(): number {
    return this.#server.engine.keyspace.nowMs;
  }

  #log(level: 'notice' | 'warning', line: string, topic?: LogTopic): void {
    this.#server.log.write(level, line, topic);
  }
}
