/** The state of one waiting command. waits.ts owns it. */
import type { BlockedState } from '../blocking.ts';
import type { Job, Work } from '../scheduling/run-queue.ts';
import type { Session } from '../session.ts';
import type { WaitReason } from './reasons.ts';

export interface WaitOptions {
  /** Makes the wait a job of the run queue. By default, the job resumes the command. */
  readonly work?: Partial<Work>;
  /** Called when the wait is over, however it ends. */
  readonly left?: (() => void) | undefined;
  /** Called when the handler that began the wait has returned, with the start of its reply. */
  readonly returned?: ((mark: number) => void) | undefined;
  /** Replaces the resumption of the command. `resume` does that. */
  readonly finish?: ((resume: () => void) => void) | undefined;
  readonly replyBytes?: (() => number) | undefined;
}

export interface Wait extends BlockedState, Omit<WaitOptions, 'work'> {
  readonly session: Session;
  readonly reason: WaitReason;
  /** The command's number in the order of arrival (arrivals.ts). */
  readonly ticket: number;
  job: Job | undefined;
  /** What the wait has added to the budget. */
  chargedBytes: number;
}

export function waitOf({ blocked }: Session): Wait | undefined {
  return blocked?.reason === undefined ? undefined : (blocked as Wait);
}
