/**
 * One process's `getaddrinfo`, as libuv runs it: on few threads, in order, and without a way to
 * cancel. Queries for a machine without power time out, as if it had been its own name server.
 */
import type { Prng } from '../../../common/base/prng.ts';
import { type Done, Failure } from '../../../common/platform/failure.ts';
import type { Machine, SimProcess } from '../machine.ts';
import type { World } from '../world.ts';
import type { Conditions } from './conditions.ts';

/** libuv gives lookups half of its four threads. */
const threads = 2;
/** glibc's default: two attempts of 5 s. */
const timeoutMs = 10_000;
/** A lookup that takes this long has run into a timeout, or waits behind one. */
const stuckMs = 500;
const temporary = new Failure('EAI_AGAIN', 'Temporary failure in name resolution');
const unknown = new Failure('ENOTFOUND', 'Name or service not known');

export interface StuckLookup {
  readonly asker: SimProcess;
  /** The machine whose name is being looked up. */
  readonly machine: Machine;
  readonly untilUs: number;
}

/** Returns true while a program cannot find a machine that has power, because of a timeout. */
export function hasNameOutage({ nowUs, wire }: World): boolean {
  return wire.stuckLookups.some(({ asker, machine, untilUs }) => {
    return nowUs < untilUs && machine.isPowered && !asker.isOver;
  });
}

export function simResolver(simProcess: SimProcess, conditions: Conditions, random: Prng) {
  const { world } = simProcess.machine;
  const freeAtUs = new Array<number>(threads).fill(0);
  return (name: string, done: Done<readonly string[]>): void => {
    const machine = world.machineNamed(name);
    const isSilent = machine?.isPowered === false;
    const fails = isSilent || random.chance(conditions.lookupFailureShare);
    freeAtUs.sort((a, b) => a - b);
    freeAtUs[0] =
      Math.max(freeAtUs[0], world.nowUs) + 1000 * (isSilent ? timeoutMs : conditions.lookupMs);
    const delayUs = freeAtUs[0] - world.nowUs;
    if (machine !== undefined && delayUs >= 1000 * stuckMs) {
      world.wire.stuckLookups.push({ asker: simProcess, machine, untilUs: freeAtUs[0] });
    }
    simProcess.after(delayUs, () => {
      if (fails) done(temporary);
      else done(machine === undefined ? unknown : [machine.address]);
    });
  };
}
