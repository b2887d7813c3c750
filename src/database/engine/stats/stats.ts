/** Server-wide counters, and per-command counters indexed by command id. */
import type { Session } from '../session.ts';
import { RecentPeak } from './recent-peak.ts';
import { SnapshotSizes } from './snapshot-sizes.ts';

const outputLimitTimesMax = 100;

export class CommandStats {
  readonly calls: Float64Array;
  readonly usec: Float64Array;
  readonly rejected: Float64Array;
  readonly failed: Float64Array;
  /** The calls that entered the slow log, and their total and maximum durations. */
  readonly slowCalls: Float64Array;
  readonly slowUs: Float64Array;
  readonly slowUsMax: Float64Array;

  constructor(commands: number) {
    this.calls = new Float64Array(commands);
    this.usec = new Float64Array(commands);
    this.rejected = new Float64Array(commands);
    this.failed = new Float64Array(commands);
    this.slowCalls = new Float64Array(commands);
    this.slowUs = new Float64Array(commands);
    this.slowUsMax = new Float64Array(commands);
  }

  reset(): void {
    for (const column of [this.calls, this.usec, this.rejected, this.failed]) column.fill(0);
    for (const column of [this.slowCalls, this.slowUs, this.slowUsMax]) column.fill(0);
  }
}

export class Stats {
  readonly commands: CommandStats;
  /** CONFIG RESETSTAT leaves these alone, because they describe the data. */
  readonly snapshotSizes = new SnapshotSizes();
  /** The largest query buffer and the most unsent output of any client. */
  readonly inputPeak = new RecentPeak();
  readonly outputPeak = new RecentPeak();
  /** Error replies by code (`ERR`, `WRONGTYPE`, …). */
  readonly errors = new Map<string, number>();
  commandsRun = 0;
  errorReplies = 0;
  /** The text of the latest error reply. */
  latestError = '';
  /** Errors sent to a primary, a replica or the AOF loader, none of which reads replies. */
  unexpectedErrors = 0;
  /**
   * The number of error replies that are already attributed to a command. This count prevents the
   * errors of queued commands from also counting as a failure of EXEC.
   */
  errorsAttributed = 0;
  connectionsReceived = 0;
  connectionsRejected = 0;
  outputLimitDisconnections = 0;
  /** The monotonic times of the latest of those disconnections. */
  readonly outputLimitTimesUs: number[] = [];
  /** True if the last CONFIG REWRITE has failed. */
  hasRewriteFailed = false;
  queryLimitDisconnections = 0;
  evictedClients = 0;
  /** How often a session's share of the reply buffers has shrunk and grown. */
  replyShrinks = 0;
  replyExpansions = 0;
  bytesIn = 0;
  bytesOut = 0;
  /** Bytes received from the primary, and bytes sent to replicas. */
  replicationBytesIn = 0;
  replicationBytesOut = 0;
  /** Full resyncs, accepted partial resyncs and refused partial resyncs. */
  fullSyncs = 0;
  partialSyncs = 0;
  refusedSyncs = 0;
  /** Outcomes of partial resync requests, by reason. */
  readonly syncReasons = new Map<string, number>();
  /** The numbers of non-empty socket reads and of socket writes. */
  reads = 0;
  writes = 0;
  /**
   * `inputPasses` counts the times that client input was parsed. `pipelines` counts the passes that
   * found at least one request, and `pipelinedRequests` counts the requests found.
   */
  inputPasses = 0;
  pipelines = 0;
  pipelinedRequests = 0;
  /** The number of request batches whose keys were prefetched, and the number of those keys. */
  prefetchBatches = 0;
  prefetchedKeys = 0;
  /** The number of commands that entered the slow log, and their total and maximum durations. */
  slowCommands = 0;
  slowUs = 0;
  slowUsMax = 0;
  /**
   * Total command time in microseconds. The commands of a transaction count only as part of EXEC.
   */
  commandUs = 0;
  /**
   * The number of values in RESTORE payloads that were checked for duplicate elements
   * (`sanitize-dump-payload`).
   */
  payloadsSanitized = 0;
  /** Changes to the data set since the last save. */
  dirty = 0;
  #savedChanges = 0;

  constructor(commands: number) {
    this.commands = new CommandStats(commands);
  }

  countRead(session: Session, bytes: number, nowMs: number): void {
    session.lastInteractionMs = nowMs;
    session.lastReadMs = nowMs;
    session.bytesRead += bytes;
    session.reads++;
    if (session.isForwarded) return;
    this.bytesIn += bytes;
    this.reads++;
  }

  countInputPass(session: Session, requests: number): void {
    this.inputPasses++;
    if (requests === 0) return;
    this.pipelines++;
    this.pipelinedRequests += requests;
    session.pipelines++;
    session.pipelinedRequests += requests;
  }

  countSlowCommand(id: number, us: number): void {
    const { commands } = this;
    this.slowCommands++;
    this.slowUs += us;
    this.slowUsMax = Math.max(this.slowUsMax, us);
    commands.slowCalls[id]++;
    commands.slowUs[id] += us;
    commands.slowUsMax[id] = Math.max(commands.slowUsMax[id], us);
  }

  countOutputLimitDisconnection(nowUs: number): void {
    this.outputLimitDisconnections++;
    if (this.outputLimitTimesUs.push(nowUs) > outputLimitTimesMax) this.outputLimitTimesUs.shift();
  }

  /** Changes to the data set since start-up. */
  get changes(): number {
    return this.#savedChanges + this.dirty;
  }

  /** Records that the oldest `count` of the unsaved changes have been saved. */
  saved(count: number = this.dirty): void {
    const saved = Math.min(count, this.dirty);
    this.dirty -= saved;
    this.#savedChanges += saved;
  }

  /** CONFIG RESETSTAT. Keeps `dirty` and `hasRewriteFailed`, which are state and not statistics. */
  reset(): void {
    this.commands.reset();
    this.errors.clear();
    this.syncReasons.clear();
    this.commandsRun = 0;
    this.errorReplies = 0;
    this.errorsAttributed = 0;
    this.unexpectedErrors = 0;
    this.connectionsReceived = 0;
    this.connectionsRejected = 0;
    this.outputLimitDisconnections = 0;
    this.outputLimitTimesUs.length = 0;
    this.queryLimitDisconnections = 0;
    this.evictedClients = 0;
    this.replyShrinks = 0;
    this.replyExpansions = 0;
    this.bytesIn = 0;
    this.bytesOut = 0;
    this.replicationBytesIn = 0;
    this.replicationBytesOut = 0;
    this.fullSyncs = 0;
    this.partialSyncs = 0;
    this.refusedSyncs = 0;
    this.reads = 0;
    this.writes = 0;
    this.inputPasses = 0;
    this.pipelines = 0;
    this.pipelinedRequests = 0;
    this.prefetchBatches = 0;
    this.prefetchedKeys = 0;
    this.slowCommands = 0;
    this.slowUs = 0;
    this.slowUsMax = 0;
    this.commandUs = 0;
    this.payloadsSanitized = 0;
  }
}
