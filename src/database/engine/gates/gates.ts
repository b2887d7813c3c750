/**
 * The ordered list of gates. A gate is a check that runs before a command and can reject, delay
 * or queue the command. The order decides which error a client sees when several apply, so it
 * follows Redis's processCommand. To add a gate, write it in this directory and add it to `rows`.
 *
 * Some gates are enabled server-wide and others per session. In both cases, one bit of a mask
 * enables a gate. Only the gates that are enabled and apply to the command are evaluated.
 */

import type { Command } from '../command.ts';
import type { Engine } from '../engine.ts';
import type { Session } from '../session.ts';
import { authenticationGate, protectedGate } from './access.ts';
import { aclGate } from './acl.ts';
import { busyGate, debugGate } from './busy.ts';
import { clusterGate } from './cluster.ts';
import {
  arenaGate,
  asyncLoadingGate,
  diskGate,
  loadingGate,
  redirectGate,
  roleGate,
  spaceGate,
  staleGate,
} from './data.ts';
import type { Gate } from './gate.ts';
import { memoryGate, memoryQueueGate, snapshotGate } from './memory.ts';
import { type RaftHooks, raftGate, sentinelPortGate, sharedSettingGate } from './raft.ts';
import { claimGate, earlierWritesGate, freeingGate, lockGate, timeGate } from './scheduling.ts';
import {
  movingGate,
  noMultiGate,
  pauseGate,
  queueGate,
  replicaGate,
  subscriberGate,
} from './sessions.ts';

const rows = {
  sentinelPort: sentinelPortGate,
  protected: protectedGate,
  unauthenticated: authenticationGate,
  noMulti: noMultiGate,
  acl: aclGate,
  cluster: clusterGate,
  raft: raftGate,
  redirect: redirectGate,
  freeing: freeingGate,
  arena: arenaGate,
  memory: memoryGate,
  memoryQueue: memoryQueueGate,
  disk: diskGate,
  space: spaceGate,
  role: roleGate,
  subscriber: subscriberGate,
  stale: staleGate,
  loading: loadingGate,
  asyncLoading: asyncLoadingGate,
  debug: debugGate,
  busy: busyGate,
  replica: replicaGate,
  pause: pauseGate,
  moving: movingGate,
  snapshot: snapshotGate,
  lock: lockGate,
  claim: claimGate,
  time: timeGate,
  earlierWrites: earlierWritesGate,
  sharedSetting: sharedSettingGate,
  queue: queueGate,
} as const satisfies Record<string, Gate>;

export type GateName = keyof typeof rows;

const gates: readonly Gate[] = Object.values(rows);

/** The bit of each gate, assigned in the order of the list. */
export const gateBits = Object.fromEntries(
  Object.keys(rows).map((name, i) => [name, 1 << i]),
) as Readonly<Record<GateName, number>>;

/** Returns the bits of the gates that apply to this command. */
export function gatesOf(command: Command): number {
  let bits = 0;
  // Avoid `entries`, which allocates an array per element: 500 KB at every server start.
  for (let i = 0; i < gates.length; i++) if (gates[i].concerns(command)) bits |= 1 << i;
  return bits;
}

/**
 * Evaluates the gates in `bits` in order. Returns the result of the first gate that stops the
 * command, or undefined if none does. One gate can turn off a later one, as when eviction ends the
 * wait for a snapshot. Nothing would resume a command that then waited at the later gate.
 */
export function stopAt(
  bits: number,
  engine: Engine,
  session: Session,
  command: Command,
): string | undefined {
  for (let rest = bits; rest !== 0; rest &= (rest - 1) & (engine.gates.bits | session.gates)) {
    const answer = gates[31 - Math.clz32(rest & -rest)].stop(engine, session, command);
    if (answer !== undefined) return answer;
  }
  return undefined;
}

/** The gates that are enabled server-wide. */
export class ServerGates {
  bits = gateBits.protected | gateBits.earlierWrites;
  #busy: string | undefined;
  #noSpace: string | undefined;
  /** The error for a Sentinel's PING, which makes the Sentinel mark this server as down. */
  sentinelRefusal: string | undefined;
  /** Tells whether the session's small writes may pass the `snapshot` gate. */
  isLightWriter: ((session: Session) => boolean) | undefined;
  #raft: RaftHooks | undefined;

  /** Undefined outside Raft mode. */
  get raft(): RaftHooks | undefined {
    return this.#raft;
  }

  set raft(hooks: RaftHooks) {
    this.#raft = hooks;
    this.set('raft', true);
  }

  /** The error that other clients get during a busy script, or undefined. */
  get busy(): string | undefined {
    return this.#busy;
  }

  set busy(text: string | undefined) {
    this.#busy = text;
    this.set('busy', text !== undefined);
  }

  /** The error for commands that may add data while a Raft group's disks are full, or undefined. */
  get noSpace(): string | undefined {
    return this.#noSpace;
  }

  set noSpace(text: string | undefined) {
    this.#noSpace = text;
    this.set('space', text !== undefined);
  }

  set(name: GateName, isOn: boolean): void {
    if (isOn) this.bits |= gateBits[name];
    else this.bits &= ~gateBits[name];
  }

  isOn(name: GateName): boolean {
    return (this.bits & gateBits[name]) !== 0;
  }
}
