/** The kind of deployment that a server is part of, and what follows from it for commands. */
import type { Config } from './config.ts';

export interface Mode {
  readonly isRaft: boolean;
  readonly hasClusterBus: boolean;
  /** Every replica must have exactly the primary's data and indexes, after every command. */
  readonly hasExactReplicas: boolean;
  /** A session may continue on another server without its client noticing. */
  readonly movesSessions: boolean;
  /** Slots move without an operator's command. */
  readonly movesSlots: boolean;
}

/** The directives that decide the mode cannot change while the server runs. */
export function modeOf(config: Config): Mode {
  const isRaft = config.text('raft-members') !== '';
  const isCluster = config.bool('cluster-enabled');
  return {
    isRaft,
    hasClusterBus: isCluster && !isRaft,
    hasExactReplicas: isRaft,
    movesSessions: isRaft,
    movesSlots: isCluster && isRaft,
  };
}
