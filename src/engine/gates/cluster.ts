/** The cluster gate redirects commands whose keys are served by another node. */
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
