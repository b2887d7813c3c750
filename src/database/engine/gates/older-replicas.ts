/** For commands that replicas of an earlier release could not apply as they are. */
import type { Context } from '../context.ts';
import { fail } from '../reply-error.ts';

/**
 * True if the command must be propagated in a form that a member of group version 1 runs with the
 * same result. Handlers ask this themselves, because scripts and imports pass no gate.
 */
export function hasOlderReplicas({ engine, session }: Context): boolean {
  return engine.gates.raft?.hasOlderReplicas(session) === true;
}

/** Refuses a write that has no such form. Must be called before the first change. */
export function requireCurrentReplicas(ctx: Context, what: string): void {
  if (!hasOlderReplicas(ctx)) return;
  fail(`ERR ${what} needs RAFT UPGRADE first, because the previous release cannot apply it`);
}
