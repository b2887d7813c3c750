/**
 * Looks out of a test runner's sandbox. Jest and Vitest's `vm` pools run each test file in a new
 * `vm` context, with a `require` that compiles every module again.
 */
import { readFileSync } from 'node:fs';
import { type Context, isContext, runInThisContext, Script } from 'node:vm';

interface Sandbox {
  readonly context: Context;
  /** Node's own `require`, whose modules all test files share. It needs absolute paths. */
  readonly requireOutside: NodeJS.Require;
}

/** Node's functions come from outside. Two are checked, because a test may mock a module. */
export function isInSandbox(): boolean {
  return !(readFileSync instanceof Function && Script instanceof Function);
}

/** Returns undefined if the sandbox is of an unknown kind. */
export function findSandbox(): Sandbox | undefined {
  try {
    // Despite its name, this function always uses the thread's main context.
    const outer: NodeJS.Process = runInThisContext('process');
    const requireOutside = outer.getBuiltinModule('node:module').createRequire(outer.execPath);
    const context = ownContext();
    return isContext(context) ? { context, requireOutside } : undefined;
  } catch {
    return undefined;
  }
}

/**
 * `vm` identifies a context by the object that was passed to `createContext`. The global object
 * forwards its properties to that object, which is therefore the receiver of a global getter.
 */
function ownContext(): Context {
  const name = 'starlingContext';
  let receiver: Context = globalThis;
  Object.defineProperty(globalThis, name, {
    configurable: true,
    get() {
      receiver = this;
      return undefined;
    },
  });
  Reflect.get(globalThis, name);
  Reflect.deleteProperty(globalThis, name);
  return receiver;
}
