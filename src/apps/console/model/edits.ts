/**
 * Builds the commands that apply an edit made in the console. The edit is applied atomically. If it
 * has preconditions (`Basis`), it is applied only if the original value is unchanged.
 */

export type Words = readonly string[];

/**
 * A precondition of an edit: a command that reads the value, and the reply that it returned
 * earlier. The edit is applied only if the command still returns that reply. A nil reply counts as
 * an empty string.
 */
export interface Basis {
  readonly command: Words;
  readonly reply: string;
}

export interface Change {
  readonly commands: readonly Words[];
  readonly bases?: readonly Basis[];
  /** Copies the TTL of hash field `from` to field `to`, because HSET clears a field's TTL. */
  readonly keepsTtl?: { readonly from: string; readonly to: string };
}

export const changedText = 'The value was changed by another client. Nothing was written.';

/**
 * ARGV holds the number of `Basis` entries, then the command and expected reply of each entry, and
 * then the commands of the edit. Every command is preceded by its number of words. The script
 * returns the reply to the last command.
 */
const script = `local at = 2
local function take()
  local count = tonumber(ARGV[at])
  local words = { unpack(ARGV, at + 1, at + count) }
  at = at + count + 1
  return words
end
for _ = 1, tonumber(ARGV[1]) do
  local reply = redis.call(unpack(take())) or ''
  if type(reply) == 'table' then reply = reply[1] and string.format('%.0f', reply[1]) or '' end
  if reply ~= ARGV[at] then return redis.error_reply('CHANGED ${changedText}') end
  at = at + 1
end
local last
while at <= #ARGV do last = redis.call(unpack(take())) end
return last`;

export function commandsOf(key: string, { bases = [], commands }: Change): Words[] {
  const withCount = (words: Words): Words => [String(words.length), ...words];
  if (bases.length > 0) {
    const checks = bases.flatMap(({ command, reply }) => [...withCount(command), reply]);
    const steps = commands.flatMap(withCount);
    return [['EVAL', script, '1', key, String(bases.length), ...checks, ...steps]];
  }
  return commands.length === 1 ? [...commands] : [['MULTI'], ...commands, ['EXEC']];
}
