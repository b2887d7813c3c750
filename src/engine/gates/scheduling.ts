/** Gates (checks that run before a command) that park a client; see scheduling/parking.ts. */

import { mayPostpone, takesTurns } from '../scheduling/parking.ts';
import { mayWriteKeys } from '../scheduling/written-keys.ts';
import { type Gate, kept } from './gate.ts';

export const turnGate: Gate = {
  concerns: (command) => takesTurns(command),
  stop(engine, session, command) {
    const { turns } = engine;
    if (!mayPostpone(engine, session, command) || !turns.mustWait(session, command))
      return undefined;
    turns.postpone(session, command);
    return kept;
  },
};

/** Enabled for a client while the data that it has deleted is being freed. */
export const freeingGate: Gate = {
  concerns: () => true,
  stop(engine, session, command) {
    if (!mayPostpone(engine, session, command)) return undefined;
    engine.freeing.postpone(session, command);
    return kept;
  },
};

/** Enabled while long reads are in progress. */
export const readingGate: Gate = {
  concerns: (command) => mayWriteKeys(command),
  stop(engine, session, command) {
    if (!mayPostpone(engine, session, command)) return undefined;
    return engine.reads.postponesWriter(session, command) ? kept : undefined;
  },
};
