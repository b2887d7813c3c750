/**
 * The gate (a check that runs before a command) that redirects a command if another cluster node
 * serves its keys.
 */
import type { Gate } from './gate.ts';

/**
 * Applies to every command, because any command clears the ASKING flag. Commands from this node's
 * primary are exempt.
 */
export const clusterGate: Gate = {
  concerns: () => true,
  stop(engine, session, command) {
    return session.isPrimary ? undefined : engine.cluster?.redirect(session, command);
  },
};
