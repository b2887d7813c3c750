/**
 * Commands whose effects cannot be predicted from their arguments when they arrive. A script may
 * write keys that it has not declared, and a blocked command writes during another client's
 * command.
 */

/**
 * Runs the command in `ARGV`. Afterwards the declared key exists, as a real application's would.
 */
const script = `local reply = redis.call(unpack(ARGV))
if KEYS[1] then redis.call('INCR', KEYS[1]) end
return reply`;

/** Wraps a command in a script that declares no key, or only another one. */
export function undeclared<Word>(words: readonly Word[], declared?: string): (Word | string)[] {
  return ['EVAL', script, ...(declared === undefined ? ['0'] : ['1', declared]), ...words];
}

/** Pops the head of a list as LPOP does, but waits briefly and pushes it to another list. */
export function blockingMove(source: string, destination: string): string[] {
  return ['BLMOVE', source, destination, 'LEFT', 'RIGHT', '0.1'];
}
