/** The interface that Sentinel commands use: the state machine and its configuration file. */
import type { Context } from '../../database/engine/context.ts';
import { fail } from '../../database/engine/reply-error.ts';
import type { Sentinel } from './sentinel.ts';
import type { Primary } from './watched.ts';

export interface SentinelMachine {
  readonly sentinel: Sentinel;
  /** Writes the state to the configuration file. Returns false on failure. */
  save(): boolean;
  /** Why a restart would not have the settings of the latest save, if so. */
  readonly unsaved?: string | undefined;
  /** Resolves a host name. `done` runs later, in a separate event. */
  lookUp(host: string, done: (isFound: boolean) => void): void;
}

export const notSaved = 'Failed to save config file. Check server logs.';

export function saveAndReply({ reply }: Context, machine: SentinelMachine): void {
  save(machine);
  reply.ok();
}

export function flushConfig({ reply }: Context, machine: SentinelMachine): void {
  save(machine);
  if (machine.unsaved !== undefined) fail(`ERR ${machine.unsaved}`);
  reply.ok();
}

function save(machine: SentinelMachine): void {
  if (!machine.save()) fail(`ERR ${notSaved}`);
}

/** Returns the primary named by argument 2, or throws an error reply. */
export function primaryArgument({ args }: Context, { sentinel }: SentinelMachine): Primary {
  return sentinel.state.primaries.get(args.text(2)) ?? fail('ERR No such master with that name');
}
