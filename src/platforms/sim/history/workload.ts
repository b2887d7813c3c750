/**
 * Generates operations for the history checker, and records their outcomes. It does no I/O and
 * reads no clock, so simulated and real clients can share it. All times must come from one clock.
 *
 * (1) Every written value is unique, and the keys of an object share a hash tag.
 * (2) The cost of a check is exponential in an object's unknown operations, so objects are replaced
 *     as they are used. `finalReads` covers them all, so a write that is lost later is still found.
 */
import type { Prng } from '../../../common/base/prng.ts';
import type { Answer } from '../answer.ts';
import { blockingMove, undeclared } from '../indirect-writes.ts';
import { type Command, isRead, type Operation } from './operation.ts';

export type Request = Pick<Operation, 'object' | 'form' | 'commands'>;

const kinds = ['register', 'counter', 'queue', 'lists'] as const;
/** An object is replaced after this many operations. An unknown write counts as several. */
const usesMax = 60;
const unknownUses = 20;
const script = `local results = {}
for i, key in ipairs(KEYS) do
  if ARGV[i] == '' then results[i] = redis.call('LRANGE', key, 0, -1)
  else results[i] = redis.call('RPUSH', key, ARGV[i]) end
end
return results`;

export class Workload {
  readonly history: Operation[] = [];
  readonly #ambiguous: RegExp | undefined;
  readonly #uses = new Map<string, number>();
  readonly #generations = kinds.map(() => 0);
  #values = 0;
  /** The latest value that a register returned or accepted, which compare-and-set expects. */
  #expected = '';

  /** An error means that the operation had no effect, unless its text matches `ambiguous`. */
  constructor(ambiguous?: RegExp) {
    this.#ambiguous = ambiguous;
  }

  next(random: Prng): Request {
    const kind = random.below(kinds.length);
    const current = (): string => `{${kinds[kind]}:${this.#generations[kind]}}`;
    if ((this.#uses.get(current()) ?? 0) >= usesMax) this.#generations[kind]++;
    const object = current();
    const write = (name: string, key = object): Command => [name, key, `v${++this.#values}`];
    if (kinds[kind] === 'lists') {
      const commands = Array.from({ length: 1 + random.below(4) }, () => {
        const key = random.pick(listsOf(object));
        return random.chance(0.5) ? write('RPUSH', key) : range(key);
      });
      return { object, form: random.pick(['multi', 'script']), commands };
    }
    const get: Command = ['GET', object];
    const choices: Command[][] = [
      [get, get, write('SET'), [...write('SET'), 'IFEQ', this.#expected]],
      [get, ['INCRBY', object, String(1 + random.below(9))]],
      [write('RPUSH'), ['LPOP', object]],
    ];
    return { object, form: 'command', commands: [random.pick(choices[kind])] };
  }

  /** Returns a read of each object, to be run after the faults have ended. */
  finalReads(): Request[] {
    return [...new Set(this.history.map(({ object }) => object))].map((object): Request => {
      if (object.includes('lists'))
        return { object, form: 'multi', commands: listsOf(object).map(range) };
      const read: Command = object.includes('queue') ? range(object) : ['GET', object];
      return { object, form: 'command', commands: [read] };
    });
  }

  /** Records an invocation. Call it before sending `commandsToSend(request)`. */
  invoke(client: string, request: Request, invokedUs: number): Operation {
    const operation: Operation = {
      ...request,
      client,
      invokedUs,
      returnedUs: 0,
      outcome: 'unknown',
    };
    this.history.push(operation);
    return operation;
  }

  /** Records the reply to the last command sent, or undefined if there was none. */
  complete(operation: Operation, answer: Answer | undefined, returnedUs: number): void {
    const { commands, form, object } = operation;
    const isError = typeof answer === 'string' && answer.startsWith('-');
    let uses = 0;
    operation.returnedUs = returnedUs;
    if (answer === undefined || (isError && this.#ambiguous?.test(answer.slice(1)))) {
      if (!isRead(operation)) uses = unknownUses;
    } else if (isError) operation.outcome = 'failed';
    else {
      uses = 1;
      operation.outcome = form !== 'command' && Array.isArray(answer) ? answer : [answer];
      if (object.includes('register') && answer !== null)
        this.#expected = commands[0][2] ?? String(answer);
    }
    this.#uses.set(object, (this.#uses.get(object) ?? 0) + uses);
  }
}

/** Returns the commands that perform a request, to be pipelined on one connection. */
export function commandsToSend({ commands, form }: Request): readonly (readonly string[])[] {
  if (form !== 'script') return form === 'multi' ? [['MULTI'], ...commands, ['EXEC']] : commands;
  const values = commands.map(([name, , value]) => (name === 'RPUSH' ? value : ''));
  return [['EVAL', script, String(commands.length), ...commands.map(([, key]) => key), ...values]];
}

/** Like `commandsToSend`, but half of the single writes change their key indirectly. */
export function indirectCommandsToSend(
  request: Request,
  random: Prng,
): readonly (readonly string[])[] {
  if (request.form !== 'command' || isRead(request) || random.chance(0.5))
    return commandsToSend(request);
  const [command] = request.commands;
  const [name, key] = command;
  if (name === 'LPOP') return [blockingMove(key, `${key}:taken`)];
  return [undeclared(command, `${key}:declared`)];
}

function listsOf(object: string): string[] {
  return [`${object}a`, `${object}b`, `${object}c`];
}

function range(key: string): Command {
  return ['LRANGE', key, '0', '-1'];
}
