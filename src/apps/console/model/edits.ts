/**
 * Describes an edit made in the console, and builds the script that applies it atomically if its
 * preconditions (`Basis`) hold.
 */
import { sha1OfText } from '../../../common/base/sha1.ts';
import { bytesOf, lengthOf, listOf, type Reply } from '../../../common/replies/reply.ts';

export type Words = readonly string[];

/**
 * A precondition of an edit: a command that reads the value, and the reply that the user saw. The
 * edit is applied only if the command still returns that reply. Of an array, one item counts.
 */
export interface Basis {
  readonly command: Words;
  readonly reply: string | null;
  /** The index of that item, by default 0. If it is an array too, its first item counts. */
  readonly at?: number;
  /** The length of the whole reply, if `reply` is only its start. */
  readonly length?: number | undefined;
  /** Says what is wrong if the reply differs. By default, another client has changed the value. */
  readonly problem?: string;
}

export interface Change {
  readonly commands: readonly Words[];
  readonly bases?: readonly Basis[];
  /** Copies the TTL of hash field `from` to field `to`, because HSET clears a field's TTL. */
  readonly keepsTtl?: { readonly from: string; readonly to: string };
  /** The key that the edit creates, if it renames one. */
  readonly newKey?: string;
  /** Changes with the same effect. The first whose preconditions hold is made instead. */
  readonly shortcuts?: readonly Change[];
  /** Lets the script run at `maxmemory`, because the commands together free memory. */
  readonly freesMemory?: boolean;
}

export function refusalText({ problem }: Basis): string {
  return `${problem ?? 'The value was changed by another client.'} Nothing was written.`;
}

/**
 * ARGV holds the number of `Basis` entries, then the command, the index, the compared length and
 * the fingerprint of each entry, and then the commands of the edit. Every command is preceded by
 * its number of words. The script returns the reply to the last command, or the first error. It
 * checks all permissions first, because a script cannot undo its writes.
 */
const script = `local at = 2
local function take()
  local count = tonumber(ARGV[at])
  local words = { unpack(ARGV, at + 1, at + count) }
  at = at + count + 1
  return words
end
local function failed(reply) return type(reply) == 'table' and reply.err end
for i = 1, tonumber(ARGV[1]) do
  local reply = redis.pcall(unpack(take()))
  if failed(reply) then return reply end
  if type(reply) == 'table' then reply = reply.ok or reply[ARGV[at] + 1] end
  if type(reply) == 'table' then reply = reply[1] end
  if type(reply) == 'number' then reply = string.format('%.0f', reply) end
  local found = reply and #reply .. ' ' .. redis.sha1hex(reply:sub(1, ARGV[at + 1])) or ''
  if found ~= ARGV[at + 2] then return redis.error_reply('CHANGED ' .. i) end
  at = at + 3
end
local steps, last = {}
while at <= #ARGV do
  local step = take()
  if not redis.acl_check_cmd(unpack(step)) then
    return redis.error_reply('NOPERM This edit needs permission to run ' .. step[1])
  end
  steps[#steps + 1] = step
end
for _, step in ipairs(steps) do
  last = redis.pcall(unpack(step))
  if failed(last) then break end
end
return last`;

export function scriptOf(key: string, change: Change): Words {
  const { bases = [], commands, freesMemory, newKey } = change;
  const code = freesMemory ? `#!lua flags=allow-oom\n${script}` : script;
  const withCount = (words: Words): Words => [String(words.length), ...words];
  const checks = bases.flatMap(({ at = 0, command, length, reply }) => [
    ...withCount(command),
    String(at),
    String(reply?.length ?? 0),
    reply === null ? '' : `${length ?? reply.length} ${sha1OfText(reply)}`,
  ]);
  const keys = withCount(newKey === undefined ? [key] : [key, newKey]);
  return ['EVAL', code, ...keys, String(bases.length), ...checks, ...commands.flatMap(withCount)];
}

/** Returns the precondition that an error of the script names, if any. */
export function brokenBasis({ bases = [] }: Change, error: string): Basis | undefined {
  return bases[Number(/^CHANGED (\d+)/.exec(error)?.[1]) - 1];
}

/** Returns the part of a reply that a `Basis` compares. */
export function comparedOf(reply: Reply, at = 0): Reply {
  const itemOf = (one: Reply, index: number): Reply =>
    Array.isArray(one) || listOf(one).length > 0 ? (listOf(one)[index] ?? null) : one;
  const item = itemOf(itemOf(reply, at), 0);
  return typeof item === 'boolean' ? Number(item) : item;
}

/** Compares as the script does, for a user who may not run scripts. */
export function holds({ at, length, reply }: Basis, now: Reply): boolean {
  const found = comparedOf(now, at);
  if (found === null || reply === null) return found === reply;
  return lengthOf(found) === (length ?? reply.length) && bytesOf(found).startsWith(reply);
}
