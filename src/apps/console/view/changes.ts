/** Applies a user's edit to the value of a key. The edit is applied completely or not at all. */

import { bytesOf, errorOf, listOf, numberOf, type Reply } from '../../../common/replies/reply.ts';
import { type Change, changedText, commandsOf } from '../model/edits.ts';
import { ApiError, type CommandTarget, run, runAll, runOne } from './api.ts';
import type { May } from './may.ts';

export interface Target {
  readonly name: string;
  readonly target: CommandTarget;
}

/**
 * Applies the edit, or throws if the value has changed since it was read. If the edit consists of
 * one command, returns that command's reply. If the user lacks permission to run scripts, the check
 * and the write are separate requests. In that case the edit can overwrite a change that another
 * client makes between the two requests.
 */
export async function makeChange(target: Target, change: Change, may: May): Promise<Reply> {
  const { name, target: commandTarget } = target;
  const { bases = [], commands } = await withTtl(target, change, may);
  const isScript = may('eval');
  for (const { command, reply } of isScript ? [] : bases) {
    const now = await runOne(command, commandTarget);
    if (bytesOf(Array.isArray(now) ? now[0] : now) !== reply) throw new ApiError(changedText);
  }
  const replies = await runAll(
    commandsOf(name, isScript ? { bases, commands } : { commands }),
    commandTarget,
  );
  // Errors inside a transaction are in the reply to EXEC.
  const inside = replies.flatMap((reply) => (Array.isArray(reply) ? reply.map(errorOf) : []));
  const wrong = inside.find((text) => text !== undefined);
  if (wrong !== undefined) throw new ApiError(wrong);
  return replies[0];
}

/**
 * HSET clears the TTL of a hash field. If the edited field has a TTL, this adds a command to the
 * edit that sets the TTL again.
 */
async function withTtl(
  { name, target: commandTarget }: Target,
  change: Change,
  may: May,
): Promise<Change> {
  const { bases = [], commands, keepsTtl } = change;
  if (keepsTtl === undefined) return change;
  const command = ['HPEXPIRETIME', name, 'FIELDS', '1', keepsTtl.from];
  const [reply] = await run([command], commandTarget);
  const error = errorOf(reply);
  // A server that lacks HPEXPIRETIME does not support field TTLs.
  if (error?.startsWith('ERR unknown command')) return change;
  if (error !== undefined) throw new ApiError(`Cannot read the TTL of the field: ${error}`);
  const [time] = listOf(reply);
  const checked = [...bases, { command, reply: bytesOf(time) }];
  if (numberOf(time) < 0) return { bases: checked, commands };
  if (!may('hpexpireat')) {
    throw new ApiError('This field has a TTL. Keeping it requires permission to run HPEXPIREAT.');
  }
  const restore = ['HPEXPIREAT', name, bytesOf(time), 'FIELDS', '1', keepsTtl.to];
  return { bases: checked, commands: [...commands, restore] };
}
