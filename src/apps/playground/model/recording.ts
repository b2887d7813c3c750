/**
 * What a visitor did to a deployment, and when. The simulator is deterministic, so this is all that
 * a link needs to reproduce a run.
 *
 * (1) A link is untrusted. `readRecording` accepts only what the page itself could have recorded.
 */

/** Virtual time advances in steps of this length, and actions happen between steps. */
export const stepMs = 10;
/** These bound the memory of a run, and the time that its replay takes. */
export const runMsMax = 30 * 60_000;
export const actionsMax = 500;
export const lineLengthMax = 2000;

const faults = ['kill', 'power', 'start', 'pause', 'resume', 'cut', 'heal'] as const;
export type Fault = (typeof faults)[number];

/** `next` continues a scenario. */
export type Action =
  | readonly [is: Fault, node: string]
  | readonly [is: 'command', node: string, line: string]
  | readonly [is: 'next'];

export type TimedAction = readonly [atMs: number, ...Action];

export interface Recording {
  readonly actions: readonly TimedAction[];
  readonly endMs: number;
  /** The simulator's hash of every packet, disk write and log line up to `endMs`. */
  readonly hash: string;
}

export function recordingText({ actions, endMs, hash }: Recording): string {
  return JSON.stringify([endMs, hash, ...actions]);
}

/** Returns true if a run has the actions and the length of a link's. Its outcome may differ. */
export function isRunOfLink({ actions, endMs }: Recording, link: string): boolean {
  const linked = readRecording(link);
  return linked?.endMs === endMs && JSON.stringify(linked.actions) === JSON.stringify(actions);
}

/** Returns undefined if the text is not a recording. */
export function readRecording(text: string): Recording | undefined {
  let parsed: unknown;
  try {
    parsed = JSON.parse(text);
  } catch {
    return undefined;
  }
  if (!Array.isArray(parsed)) return undefined;
  const [endMs, hash, ...actions] = parsed;
  if (typeof hash !== 'string' || actions.length > actionsMax) return undefined;
  if (!actions.every(isTimedAction)) return undefined;
  const times: unknown[] = [0, ...actions.map(([atMs]) => atMs), endMs, runMsMax];
  const isInOrder = times.every(
    (ms, i) => typeof ms === 'number' && ms % stepMs === 0 && ms >= Number(times[i - 1] ?? 0),
  );
  return isInOrder ? { actions, endMs, hash } : undefined;
}

function isTimedAction(value: unknown): value is TimedAction {
  if (!Array.isArray(value)) return false;
  const [, is, ...texts] = value;
  if (!texts.every((text) => typeof text === 'string' && text.length <= lineLengthMax))
    return false;
  if (is === 'next') return texts.length === 0;
  return is === 'command' ? texts.length === 2 : faults.includes(is) && texts.length === 1;
}
