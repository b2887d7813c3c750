/**
 * One migration of slots, as a node remembers it. The words for its state are Valkey's, since tools
 * read them (CLUSTER GETSLOTMIGRATIONS).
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

export interface JobPlan {
  readonly name: string;
  readonly operation: 'import' | 'export';
  readonly ranges: SlotRanges;
  /** Empty where this node only knows that the slots' keys are incomplete. */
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
  /** These times are those of the day, in milliseconds. */
  updatedMs: number;
  heardMs: number;
  message = '';
  /** When what is waited for has to have come, on the machine's clock; 0: there is no limit. */
  deadlineMs = 0;
  /** When the handing over was asked for or granted. */
  decidedMs = 0;
  /** The source's epoch when it granted. */
  grantEpoch = 0;
  /** When the target was asked whether it has taken the slots after all; 0: it was not. */
  probedMs = 0;
  /** How long writers have waited, at the source. */
  pausedMs = 0;
  /** Since when they do; 0: they do not. */
  heldMs = 0;
  /** What it becomes when its keys are gone. */
  endsAs: EndState = 'failed';
  /** No migration, only keys that are deleted since their slots have left. */
  isRest = false;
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

  /** Nothing is left to be done: it is only remembered. */
  get isFinished(): boolean {
    return ['success', 'cancelled', 'failed'].includes(this.#state);
  }

  /** It may still succeed. */
  get isRunning(): boolean {
    return !this.isFinished && this.#state !== 'cleaning-up';
  }

  /** The other end speaks to another node, or spoke to this one before it ended. */
  get isTold(): boolean {
    return this.sourceId === '';
  }

  /** As the log calls it. */
  get shown(): string {
    const [side, id] =
      this.operation === 'export'
        ? ['target_node_id', this.targetId]
        : ['source_node_id', this.sourceId || 'unknown'];
    const slots = slotRangesText(this.ranges);
    return `{name: ${this.name}, operation: ${this.operation}, ${side}: ${id}, slots: ${slots}}`;
  }
}
