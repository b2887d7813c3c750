/**
 * A node's record of one atomic slot migration. The state names are Valkey's, because tools read
 * them from CLUSTER GETSLOTMIGRATIONS.
 */
import { type SlotRanges, slotRangesText, slotsOfRanges } from './slot-ranges.ts';

export type ExportState =
  | 'connecting'
  | 'reading-establish-response'
  | 'waiting-to-snapshot'
  | 'snapshotting'
  | 'replicating'
  | 'waiting-to-pause'
  | 'failover-paused'
  | 'failover-granted';

export type ImportState =
  | 'waiting-for-ack'
  | 'receiving-snapshot'
  | 'waiting-for-paused'
  | 'failover-requested'
  | 'cleaning-up'
  | 'occurring-on-primary';

export type EndState = 'success' | 'cancelled' | 'failed';
export type JobState = ExportState | ImportState | EndState;

/**
 * How long after the target's request a grant is valid (exports.ts). `long` applies only if
 * both nodes have announced `longGrant`, which Valkey does not.
 */
export const grantMs = { short: 1000, long: 5000 } as const;
export const longGrant = 'long-grant';

export interface JobPlan {
  readonly name: string;
  readonly operation: 'import' | 'export';
  readonly ranges: SlotRanges;
  /**
   * The source's node ID. It is empty if this node knows that it has only some of the slots' keys,
   * but does not know which node they come from.
   */
  readonly sourceId: string;
  readonly targetId: string;
  readonly state: JobState;
}

export class SlotJob {
  readonly name: string;
  readonly operation: 'import' | 'export';
  readonly ranges: SlotRanges;
  readonly slots: readonly number[];
  sourceId: string;
  targetId: string;
  readonly createdMs: number;
  /** `createdMs`, `updatedMs` and `heardMs` are wall-clock times. */
  updatedMs: number;
  heardMs: number;
  message = '';
  /** Deadline of the current state on the monotonic clock, or 0 if there is none. */
  deadlineMs = 0;
  /**
   * On the target, this is the time at which it requested the handover of the slots. On the source,
   * this is the time at which it granted the handover.
   */
  decidedMs = 0;
  grantMsMax: number = grantMs.short;
  /** The source's config epoch at the time when it granted the handover. */
  grantEpoch = 0;
  /** The time at which the target was pinged to check whether it took the slots, or 0. */
  probedMs = 0;
  /** How long writes were paused on the source. */
  pausedMs = 0;
  /** The time at which the pause of writes began, or 0. */
  heldMs = 0;
  /** The final state to enter once the cleanup is done. */
  endsAs: EndState = 'failed';
  /** True if the job is not a migration, but only deletes the keys of slots that we lost. */
  isCleanupOnly = false;
  #state: JobState;

  constructor(plan: JobPlan, wallMs: number) {
    this.name = plan.name;
    this.operation = plan.operation;
    this.ranges = plan.ranges;
    this.slots = slotsOfRanges(plan.ranges);
    this.sourceId = plan.sourceId;
    this.targetId = plan.targetId;
    this.#state = plan.state;
    this.createdMs = wallMs;
    this.updatedMs = wallMs;
    this.heardMs = wallMs;
  }

  get state(): JobState {
    return this.#state;
  }

  become(state: JobState, wallMs: number): void {
    this.#state = state;
    this.updatedMs = wallMs;
  }

  /** Whether the job has ended and is kept only as history. */
  get isFinished(): boolean {
    return ['success', 'cancelled', 'failed'].includes(this.#state);
  }

  /** True if the job can still succeed. */
  get isRunning(): boolean {
    return !this.isFinished && this.#state !== 'cleaning-up';
  }

  /**
   * Whether we know of the job only from our primary or from data loaded after a restart. Such a
   * job has no connection to a source.
   */
  get isTold(): boolean {
    return this.sourceId === '';
  }

  /** The job's description for log messages. */
  get shown(): string {
    const [side, id] =
      this.operation === 'export'
        ? ['target_node_id', this.targetId]
        : ['source_node_id', this.sourceId || 'unknown'];
    const slots = slotRangesText(this.ranges);
    return `{name: ${this.name}, operation: ${this.operation}, ${side}: ${id}, slots: ${slots}}`;
  }
}
