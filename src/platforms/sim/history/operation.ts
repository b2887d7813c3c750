/**
 * The operations of a history, and the sequential model that defines their correct results. The
 * model is a small Redis with registers (GET, SET, SET IFEQ), counters (INCRBY), queues (RPUSH,
 * LPOP) and append-only lists (RPUSH, LRANGE).
 */
import { assert } from '../../../common/base/assert.ts';
import type { Answer } from '../answer.ts';

export type Command = readonly [name: string, key: string, ...args: string[]];

/** Commands that must take effect atomically, at one moment between invocation and return. */
export interface Operation {
  readonly client: string;
  /** Names a group of keys. Operations on different objects share no key. */
  readonly object: string;
  readonly form: 'command' | 'multi' | 'script';
  readonly commands: readonly Command[];
  readonly invokedUs: number;
  returnedUs: number;
  /**
   * One result per command. A `failed` operation must have had no effect. An `unknown` one may take
   * effect at any time after its invocation, or never.
   */
  outcome: readonly Answer[] | 'failed' | 'unknown';
}

export type State = Readonly<Record<string, string | readonly string[]>>;

export function isRead({ commands }: Pick<Operation, 'commands'>): boolean {
  return commands.every(([name]) => name === 'GET' || name === 'LRANGE');
}

/** Returns the state after the operation, or undefined if its results are wrong for `before`. */
export function apply(before: State, { commands, outcome }: Operation): State | undefined {
  const state = { ...before };
  const results = commands.map((command) => execute(state, command));
  const isRight = outcome === 'unknown' || JSON.stringify(results) === JSON.stringify(outcome);
  return isRight ? state : undefined;
}

function execute(state: Record<string, State[string]>, command: Command): Answer {
  const [name, key, value, , expected] = command;
  const old = state[key];
  const list = typeof old === 'object' ? old : [];
  switch (name) {
    case 'GET':
      return old ?? null;
    case 'SET':
      if (expected !== undefined && old !== expected) return null;
      state[key] = value;
      return 'OK';
    case 'INCRBY':
      state[key] = String(Number(old ?? 0) + Number(value));
      return Number(state[key]);
    case 'RPUSH':
      state[key] = [...list, value];
      return list.length + 1;
    case 'LPOP':
      state[key] = list.slice(1);
      return list[0] ?? null;
    default:
      assert(name === 'LRANGE', 'history: the model knows the command');
      return list;
  }
}
