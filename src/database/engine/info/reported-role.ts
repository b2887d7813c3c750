/** The role that HELLO reports. */
import type { Engine } from '../engine.ts';
import type { Session } from '../session.ts';

/** True if the server that the client is connected to presents itself as a replica. */
export function isOnReplica(
  { config, gates }: Pick<Engine, 'config' | 'gates'>,
  session: Session,
): boolean {
  return gates.raft?.isOnReplica(session) === true || config.replicaOf() !== undefined;
}
