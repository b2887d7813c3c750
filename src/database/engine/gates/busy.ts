/**
 * Gates (checks that run before a command) that allow only a few commands while a script is busy or
 * is being debugged.
 */
import { commandFlags } from '../command.ts';
import { type Gate, kept } from './gate.ts';

export const busyGate: Gate = {
  concerns: ({ flags }) => (flags & commandFlags.allowBusy) === 0,
  stop: ({ gates }, session) => (session.isPrimary ? undefined : gates.busy),
};

/** Commands that terminate the debugged script or the server. */
const endingNames = new Set(['script|kill', 'shutdown']);

/** Synchronous script debugging: other clients wait until the script ends. */
export const debugGate: Gate = {
  concerns: ({ name }) => !endingNames.has(name),
  stop({ waits }, session, command) {
    if (session.isPrimary) return undefined;
    waits.begin(session, command, 'debugger');
    return kept;
  },
};
