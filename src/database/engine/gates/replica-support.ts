/**
 * Keeps writes from replicas that would skip them. A Redis or Valkey replica ignores a command that
 * it cannot run and still acknowledges it, so a failover to that replica would lose the write.
 *
 * A *need* is what a replica must have to apply a write: a command's name in lower case, one of
 * `payloadNeeds`, or `valkeyLuaNeed`.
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

/** What it takes to load a function library whose top level uses Valkey's names. */
export const valkeyLuaNeed = 'valkey-lua';

export interface ReplicaSupport {
  /** Returns the name of a replica of this primary that is known to lack `need`. */
  replicaWithout(need: string): string | undefined;
  /** Returns true if every replica of this primary is known to have `need`. */
  isSupported(need: string): boolean;
  /** Records that the stream needs this. A replica that lacks it must then do a full sync. */
  use(need: string): void;
}

/**
 * Call before the first change of a write that Redis 7.0 could not apply. `what` names the need in
 * the error, if it is not a command.
 */
export function requireOnReplicas({ engine, session }: Context, need: string, what?: string): void {
  const { replicaSupport } = engine;
  if (replicaSupport === undefined) return;
  const replica = session.repeats ? undefined : replicaSupport.replicaWithout(need);
  if (replica !== undefined) {
    fail(
      `ERR Replica ${replica} does not support ${what ?? asciiUpper(need)}, so it would lose ` +
        'this write. Upgrade or remove that replica',
    );
  }
  replicaSupport.use(need);
}

/** Returns false if a replica may need the write in another form. Otherwise records the need. */
export function replicasHave({ engine: { replicaSupport } }: Context, need: string): boolean {
  if (replicaSupport?.isSupported(need) === false) return false;
  replicaSupport?.use(need);
  return true;
}
