/**
 * Sessions that wait for their writes to reach replicas (WAIT), or to be fsynced locally and on
 * replicas (WAITAOF).
 */

import type { ReplyWriter } from '../../../common/resp/reply-writer.ts';
import type { Engine } from '../../../database/engine/engine.ts';
import { replyErrors } from '../../../database/engine/reply-error.ts';
import type { Session } from '../../../database/engine/session.ts';
import type { ReplicationHost } from '../host.ts';
import type { Replication } from '../replication.ts';

type PrimaryWaitsEngine = Pick<
  Engine,
  'blockWithoutKeys' | 'gates' | 'mode' | 'replyOf' | 'running' | 'unblock'
>;

export interface WaitCondition {
  readonly replicas: number;
  /** Undefined for WAIT. For WAITAOF, true if a local fsync is required. */
  readonly isLocal: boolean | undefined;
}

/** The end of the session's writes, in the replication stream (`offset`) and the AOF (`at`). */
interface Wait extends WaitCondition {
  readonly offset: number;
  readonly at: number;
}

/**
 * A pending wait. The session may later block on something else, so `ended` is compared with the
 * session's current callback to check that the session is still blocked on this wait.
 */
interface Waiting {
  readonly wait: Wait;
  readonly ended: () => void;
}

export class Waits {
  readonly #server: ReplicationHost;
  readonly #engine: PrimaryWaitsEngine;
  readonly #replication: Replication;
  readonly #waiting = new Map<Session, Waiting>();

  constructor(server: ReplicationHost, replication: Replication) {
    this.#server = server;
    this.#engine = server.engine;
    this.#replication = replication;
  }

  /** Replies to the session's current command, immediately or after blocking. */
  ask(session: Session, condition: WaitCondition, timeoutMs: number): void {
    // Avoid object spread, because V8 would look up the object's layout every time.
    const { isLocal, replicas } = condition;
    // Inside a script, wait for the writes of the client that called the script.
    const writer = this.#engine.running ?? session;
    const wait = { replicas, isLocal, offset: writer.writtenOffset, at: writer.loggedAt };
    const reply = this.#engine.replyOf(session);
    if (this.#isOver(wait) || session.deniesBlocking) {
      this.#reply(reply, wait);
      return;
    }
    const ended = (): void => {
      this.#waiting.delete(session);
      this.#reply(this.#engine.replyOf(session), wait);
    };
    this.#waiting.set(session, { wait, ended });
    this.#replication.askForAcks();
    this.#engine.blockWithoutKeys(session, { timeoutMs, ended });
  }

  /** Unblocks finished waits. Called after a replica's ACK or a change of the AOF's state. */
  check(): void {
    if (this.#waiting.size === 0) return;
    const hasLog = this.#server.config.bool('appendonly') || this.#engine.mode.isRaft;
    for (const [session, { ended, wait }] of this.#waiting) {
      if (session.blocked?.ended !== ended) {
        this.#waiting.delete(session);
      } else if (wait.isLocal === true && !hasLog) {
        this.#waiting.delete(session);
        this.#engine.unblock(session, replyErrors.noLogToWaitFor);
      } else if (this.#isOver(wait)) {
        this.#engine.unblock(session, undefined);
      }
    }
  }

  #isOver(wait: Wait): boolean {
    return this.#count(wait) >= wait.replicas && (wait.isLocal !== true || this.#isLogged(wait));
  }

  #count({ isLocal, offset }: Wait): number {
    const { replicas } = this.#replication;
    const count = isLocal === undefined ? replicas.countAt(offset) : replicas.countSyncedAt(offset);
    return count + (this.#engine.gates.raft?.membersAt(offset) ?? 0);
  }

  #isLogged({ at, offset }: Wait): boolean {
    return this.#engine.gates.raft?.hasSynced(offset) ?? this.#server.aof.log.hasSynced(at);
  }

  #reply(reply: ReplyWriter, wait: Wait): void {
    if (wait.isLocal !== undefined) {
      reply.array(2);
      reply.integer(this.#isLogged(wait) ? 1 : 0);
    }
    reply.integer(this.#count(wait));
  }

  sessionClosed(session: Session): void {
    this.#waiting.delete(session);
  }
}
