/**
 * Lua's `coroutine` library. Each coroutine has its own stack, and `Machine` switches between the
 * stacks.
 */
import { continuation } from '../continuation.ts';
import { LuaError } from '../error.ts';
import { objectBytes } from '../heap.ts';
import type { Machine } from '../machine.ts';
import type { State } from '../state.ts';
import { Switch, Thread } from '../thread.ts';
import {
  isTrue,
  LuaFunction,
  type LuaValue,
  type Outcome,
  pending,
  type Results,
} from '../value.ts';
import { type Args, type Library, plain } from './arguments.ts';

export function coroutineLibrary(machine: Machine, state: State): Library {
  const create = (args: Args): Thread => {
    state.heap.charge(objectBytes.thread);
    return threadOf(args);
  };
  return {
    create: plain((...args) => create(args)),
    resume: plain((...args) => resume(state, threadArg(args), args.slice(1))),
    running: plain(() => {
      const { thread } = machine;
      return thread.resumer === undefined ? undefined : thread;
    }),
    status: plain((...args) => threadArg(args).status),
    wrap: plain((...args) => wrap(state, create(args))),
    yield: plain((...args) => leave(state, machine, args)),
  };
}

function threadOf(args: Args): Thread {
  const body = args[0];
  if (!(body instanceof LuaFunction) || body.isNative) {
    throw LuaError.argument(1, 'Lua function expected');
  }
  return new Thread(body);
}

function threadArg(args: Args): Thread {
  const thread = args[0];
  if (thread instanceof Thread) return thread;
  throw LuaError.argument(1, 'coroutine expected');
}

function resume(state: State, thread: Thread, values: readonly LuaValue[]): Outcome {
  if (thread.status !== 'suspended') return [false, `cannot resume ${thread.status} coroutine`];
  state.request = new Switch(thread, values);
  return pending;
}

function wrap(state: State, thread: Thread): LuaFunction {
  return plain((...args) => {
    const results = resume(state, thread, args);
    return results === pending ? state.suspend(toUnwrapped) : unwrapped(results);
  });
}

const toUnwrapped = continuation(unwrapped);

function unwrapped(results: Results): Results {
  const values = results as readonly LuaValue[];
  if (isTrue(values[0])) return values.slice(1);
  throw new LuaError(values[1], 1);
}

function leave(state: State, { thread }: Machine, values: readonly LuaValue[]): Outcome {
  if (thread.resumer === undefined) {
    throw LuaError.runtime('attempt to yield across metamethod/C-call boundary');
  }
  state.request = new Switch(undefined, values);
  return pending;
}
