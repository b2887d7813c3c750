/**
 * Keeps writes from replicas that would skip them. A Redis or Valkey replica ignores a command that
 * it cannot run and still acknowledges it, so a failover to that replica would lose the write.
 *
 * A *need* is what a replica must have to apply a write: a command's name in lower case, or one of
 * `payloadNeeds`.
 */
import { asciiUpper } from '../../../common/base/ascii.ts';
import type { Context } from '../context.ts';
import { fail } from '../reply-error.ts';

/** What it takes to read a DUMP payload that Redis 7.0 cannot read. */
export const payloadNeeds = {
  redis72: 'rdb11',
  /** Redis 8.8 added this command together with its format of streams. */
  redis88: 'xnack',
  starling: 'starling',
} as const;

export interface ReplicaSupport {
  /** Returns the name of a connected replica that lacks `need`, if this server is its primary. */
  replicaWithout(need: string): string | undefined;
  /** Records that the stream needs this. A replica that lacks it must then do a full sync. */
  use(need: string): void;
}

/** Call before the first change of a write that is propagated as a command that Redis 7.0 lacks. */
export function requireOnReplicas({ engine, session }: Context, command: string): void {
  const { replicaSupport } = engine;
  if (replicaSupport === undefined) return;
  const replica = session.repeats ? undefined : replicaSupport.replicaWithout(command);
  if (replica !== undefined) {
    fail(
      `ERR Replica ${replica} does not support ${asciiUpper(command)}, so it would lose this ` +
        'write. Upgrade or remove that replica',
    );
  }
  replicaSupport.use(command);
}

/** Returns false if a replica needs the write in another form. Otherwise records the need. */
export function replicasHave({ engine: { replicaSupport } }: Context, need: string): boolean {
  if (replicaSupport?.replicaWithout(need) !== undefined) return false;
  replicaSupport?.use(need);
  return true;
}
