/**
 * The resync journal records how each PSYNC was answered and why, so that operators can see what
 * caused a full sync.
 *
 * (1) It keeps the latest `entriesMax` entries, with consecutive IDs.
 */
import type { Continuation, History } from './history.ts';

/**
 * `oldProtocol` means that the replica used SYNC. `refused` means that our primary refused a
 * partial resync, for a reason that we cannot see.
 */
export type ResyncReason =
  Continuation | 'oldProtocol' | 'refused' | 'unsupportedWrite' | SyncFailure;

/** Why a full sync did not finish. */
export type SyncFailure = 'outputLimit' | 'spillLimit' | 'spillFailed' | 'timeout' | 'interrupted';

/** Each text completes a sentence whose subject is the full sync. */
export const syncFailureTexts: Readonly<Record<SyncFailure, string>> = {
  outputLimit: 'exceeded client-output-buffer-limit; raise the limit or set repl-spill to yes',
  spillLimit: 'exceeded repl-spill-max-size',
  spillFailed: 'failed because the replication stream could not be spilled to disk',
  timeout: 'made no progress within repl-timeout',
  interrupted: 'was interrupted',
};

/** The names used in INFO and REPLICATION JOURNAL. */
export const reasonNames: Readonly<Record<ResyncReason, string>> = {
  continue: 'continued',
  askedForAll: 'first_sync',
  oldProtocol: 'old_protocol',
  unknownId: 'unknown_id',
  behindSecondId: 'past_second_id',
  noBacklog: 'no_backlog',
  behindBacklog: 'fell_out_of_backlog',
  beyondBacklog: 'ahead_of_primary',
  refused: 'refused_by_primary',
  unsupportedWrite: 'unsupported_write',
  outputLimit: 'output_buffer_limit',
  spillLimit: 'spill_limit',
  spillFailed: 'spill_failed',
  timeout: 'sync_timeout',
  interrupted: 'sync_interrupted',
};

export interface Resync {
  readonly atMs: number;
  /** This server's role in the exchange. */
  readonly role: 'primary' | 'replica';
  /** The peer, as named in the log. */
  readonly peer: string;
  readonly reason: ResyncReason;
  /**
   * The replication ID that the replica asked for, and the offset (1-based) of the first byte that
   * it wanted. The offset is -1 if a full sync was requested.
   */
  readonly askedId: string;
  readonly askedOffset: number;
  /** The number of bytes by which the requested offset is out of range, or 0 if not applicable. */
  readonly missingBytes: number;
  /** The primary's replication ID and offset at the time. */
  readonly id: string;
  readonly offset: number;
}

export interface JournalEntry extends Resync {
  readonly entryId: number;
}

const entriesMax = 128;

export class ResyncJournal {
  /** Oldest first. */
  readonly #entries: JournalEntry[] = [];
  #nextId = 0;

  /** The most recent full sync. */
  latestFull: Resync | undefined;

  add(resync: Resync): void {
    this.#entries.push({ ...resync, entryId: this.#nextId++ });
    if (this.#entries.length > entriesMax) this.#entries.shift();
    if (resync.reason !== 'continue') this.latestFull = resync;
  }

  /** Returns the latest entries, newest first. */
  latest(count: number): JournalEntry[] {
    return count <= 0 ? [] : this.#entries.slice(-count).reverse();
  }
}

/**
 * Returns the reason to record. A request for the first byte of a stream counts as a first sync,
 * even if it names a replication ID that the primary does not know. `failure` is why the
 * replica's previous full sync did not finish.
 */
export function reasonOf(
  answer: ResyncReason,
  askedOffset: number,
  failure?: SyncFailure,
): ResyncReason {
  const isFirst = (answer === 'unknownId' || answer === 'refused') && askedOffset <= 1;
  const reason = isFirst ? 'askedForAll' : answer;
  if (failure === undefined || reason === 'continue') return reason;
  // Any other reason says more than an interruption does.
  return failure === 'interrupted' && reason !== 'askedForAll' ? reason : failure;
}

/** Returns the number of bytes by which the requested offset is out of range. */
export function missingBytes(history: History, answer: ResyncReason, wanted: number): number {
  const { backlog, secondOffset } = history;
  if (answer === 'behindSecondId') return wanted - secondOffset;
  if (backlog === undefined) return 0;
  if (answer === 'behindBacklog') return backlog.start - (wanted - 1);
  return answer === 'beyondBacklog' ? wanted - 1 - backlog.end : 0;
}

/** Returns a human-readable reason for a full sync. */
export function explain({ askedId, askedOffset, missingBytes: bytes, reason }: Resync): string {
  switch (reason) {
    case 'askedForAll':
      return 'the replica has no replication history to resume from';
    case 'oldProtocol':
      return 'the replica used SYNC, which does not support partial resync';
    case 'unknownId':
      return `the replication ID ${askedId} is unknown`;
    case 'behindSecondId':
      return `the replica is ${bytes} bytes past the point where the replication histories diverged`;
    case 'noBacklog':
      return 'there is no replication backlog';
    case 'behindBacklog':
      return `offset ${askedOffset} has fallen out of the replication backlog by ${bytes} bytes`;
    case 'beyondBacklog':
      return `offset ${askedOffset} is ${bytes} bytes ahead of this server`;
    case 'refused':
      return `the primary refused a partial resync from offset ${askedOffset} of ${askedId}`;
    case 'unsupportedWrite':
      return 'the backlog has a write that the replica cannot apply';
    case 'continue':
      return 'a partial resync is possible';
    default:
      return `the previous full sync ${syncFailureTexts[reason]}`;
  }
}
