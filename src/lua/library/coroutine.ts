/**
 * Lua's `coroutine` library. Each coroutine has its own stack, and `Machine` switches between the
 * stacks.
 */
import { LuaError } from '../error.ts';
import { type Heap, objectBytes } from '../heap.ts';
import type { Machine } from '../machine.ts';
import { Stop } from '../stop.ts';
import { Switch, Thread } from '../thread.ts';
import { isTrue, LuaFunction, type LuaValue, type Steps } from '../value.ts';
import { type Args, type Library, plain, suspendingFunction } from './arguments.ts';

/**
 * Only a script that is compiled to generators (pausable mode, see `writer.ts`) can switch stacks.
 * If `canPause` is false, creating a coroutine stops the script, so that the host can restart it in
 * pausable mode.
 */
export function coroutineLibrary(machine: () => Machine, canPause: boolean, heap: Heap): Library {
  const create = (args: Args): Thread => {
    if (!canPause) throw new Stop('coroutine');
    heap.charge(objectBytes.thread);
    return threadOf(args);
  };
  return {
    create: plain((...args) => create(args)),
    resume: suspendingFunction((...args) => resume(threadArg(args), args.slice(1))),
    running: plain(() => {
      const { thread } = machine();
      return thread.resumer === undefined ? undefined : thread;
    }),
    status: plain((...args) => threadArg(args).status),
    wrap: plain((...args) => wrap(create(args))),
    yield: suspendingFunction((...args) => leave(machine(), args)),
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

function* resume(thread: Thread, values: readonly LuaValue[]): Steps {
  if (thread.status !== 'suspended') return [false, `cannot resume ${thread.status} coroutine`];
  return (yield new Switch(thread, values)) as LuaValue[];
}

function wrap(thread: Thread): LuaFunction {
  return suspendingFunction(function* (...args): Steps {
    const [isOk, ...values] = (yield* resume(thread, args)) as LuaValue[];
    if (isTrue(isOk)) return values;
    throw new LuaError(values[0], 1);
  });
}

function* leave({ thread }: Machine, values: readonly LuaValue[]): Steps {
  if (thread.resumer === undefined) {
    throw LuaError.runtime('attempt to yield across metamethod/C-call boundary');
  }
  return (yield new Switch(undefined, values)) as LuaValue[];
}
