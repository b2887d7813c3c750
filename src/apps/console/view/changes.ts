/** Applies a user's edit to the value of a key. The edit is applied completely or not at all. */

import { useRef } from 'preact/hooks';
import { bytesOf, errorOf, listOf, numberOf, type Reply } from '../../../common/replies/reply.ts';
import { brokenBasis, type Change, holds, refusalText, scriptOf } from '../model/edits.ts';
import { ApiError, run, runAll, runOne, withOutcome } from './api.ts';
import type { OpenKey } from './key.tsx';
import { type May, useMay } from './may.ts';

export interface Editing {
  /** Applies the edit, or throws. Returns the reply to its last command. */
  readonly make: (change: Change) => Promise<Reply>;
  /** Call it when the dialog closes. A reload before that could discard what the user typed. */
  readonly finish: () => void;
}

export function useEditing(keyed: OpenKey): Editing {
  const may = useMay();
  const wasTried = useRef(false);
  return {
    async make(change) {
      wasTried.current = true;
      if (Date.now() > keyed.deadlineMs) {
        throw new ApiError('The TTL that was shown has run out. Nothing was written.');
      }
      // The dialog may be closed before the reply arrives.
      return makeChange(keyed, change, may)
        .catch((reason: unknown) => Promise.reject(withOutcome(reason)))
        .finally(() => wasTried.current || keyed.changed());
    },
    finish() {
      if (wasTried.current) keyed.changed();
      wasTried.current = false;
    },
  };
}

async function makeChange(keyed: OpenKey, edit: Change, may: May): Promise<Reply> {
  const { name, target, type } = keyed;
  const problem = 'The key has expired, or was deleted or replaced by another client.';
  const { bases = [], ...rest } = await withTtl(keyed, edit);
  const change = { ...rest, bases: [{ command: ['TYPE', name], reply: type, problem }, ...bases] };
  if (!may('eval')) return withoutScript(keyed, change);
  const [reply] = await run([scriptOf(name, change)], target);
  const error = errorOf(reply);
  if (error === undefined) return reply;
  const broken = brokenBasis(change, error);
  throw new ApiError(broken === undefined ? error : refusalText(broken));
}

/** The checks and the write are separate requests, so another client can come between them. */
async function withoutScript(
  { target }: OpenKey,
  { bases = [], commands }: Change,
): Promise<Reply> {
  for (const basis of bases) {
    const stringBytes = (basis.reply?.length ?? 0) + 1;
    const now = await runOne(basis.command, { ...target, stringBytes });
    if (!holds(basis, now)) throw new ApiError(refusalText(basis));
  }
  if (commands.length === 1) return runOne(commands[0], target);
  const replies = listOf((await runAll([['MULTI'], ...commands, ['EXEC']], target)).at(-1));
  const error = replies.map(errorOf).find((text) => text !== undefined);
  if (error !== undefined) throw new ApiError(error);
  return replies.at(-1) ?? null;
}

/**
 * HSET clears the TTL of a hash field. If the edited field has a TTL, this adds a command to the
 * edit that sets the TTL again.
 */
async function withTtl({ name, target }: OpenKey, change: Change): Promise<Change> {
  const { bases = [], commands, keepsTtl } = change;
  if (keepsTtl === undefined) return change;
  const command = ['HPEXPIRETIME', name, 'FIELDS', '1', keepsTtl.from];
  const [reply] = await run([command], target);
  const error = errorOf(reply);
  // A server that lacks HPEXPIRETIME has no field TTLs. A key of another type fails a precondition.
  if (/^(?:ERR unknown command|WRONGTYPE)/.test(error ?? '')) return change;
  if (error !== undefined) throw new ApiError(`Cannot read the TTL of the field: ${error}`);
  const [time] = listOf(reply);
  const checked = [...bases, { command, reply: bytesOf(time) }];
  if (numberOf(time) < 0) return { bases: checked, commands };
  const restore = ['HPEXPIREAT', name, bytesOf(time), 'FIELDS', '1', keepsTtl.to];
  return { bases: checked, commands: [...commands, restore] };
}
