/** The call stack of a script or a coroutine. */
import { objectArray } from '../../common/base/shapes.ts';
import type { Continuation } from './continuation.ts';
import type { LuaFunction, LuaObject, LuaValue } from './value.ts';

export type ThreadStatus = 'suspended' | 'running' | 'normal' | 'dead';

export class Thread implements LuaObject {
  address = 0;
  /** The suspended calls, with the innermost last. */
  readonly frames: Continuation[] = objectArray();
  status: ThreadStatus = 'suspended';
  /** The function to run, or undefined once it has started. */
  body: LuaFunction | undefined;
  /** The thread that resumed this one and is waiting for it. */
  resumer: Thread | undefined = undefined;

  constructor(body: LuaFunction | undefined) {
    this.body = body;
  }
}

/** A library function's request to switch to another thread. */
export class Switch {
  /** The thread to resume, or undefined to return to the resumer. */
  readonly to: Thread | undefined;
  readonly values: readonly LuaValue[];

  constructor(to: Thread | undefined, values: readonly LuaValue[]) {
    this.to = to;
    this.values = values;
  }
}
