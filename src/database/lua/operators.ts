/**
 * The slow paths of Lua's operators. Compiled code handles numbers inline and calls these functions
 * for everything else: other types, metatables and string-to-number coercion.
 *
 * (1) An operator returns `pending` if its metamethod was suspended. The operator's result is then
 *     delivered when the caller is resumed (`continuation.ts`).
 */
import { pow } from '../../common/base/portable-math/precise.ts';
import { callNested, continuation, hasRoom, postponed } from './continuation.ts';
import { LuaError } from './error.ts';
import { flat } from './heap.ts';
import { numberText, parseNumber } from './number-text.ts';
import type { State } from './state.ts';
import { hashOfString, LuaTable } from './table.ts';
import { typeName } from './type-name.ts';
import {
  first,
  isTrue,
  LuaFunction,
  type LuaValue,
  nativeFunction,
  pending,
  Userdata,
} from './value.ts';

/** The maximum length of an `__index` or `__newindex` chain. */
const chainMax = 100;

export type Arithmetic = '__add' | '__sub' | '__mul' | '__div' | '__mod' | '__pow' | '__unm';

type Operated = LuaValue | typeof pending;

const toFirst = continuation(first);
const toBoolean = continuation((results) => isTrue(first(results)));
const toNegation = continuation((results) => !isTrue(first(results)));

const indexHash = hashOfString('__index');
const eventHashes = new Map<string, number>();

/** Returns the metamethod for an event such as `__index`, or nil if the metatable has none. */
function metaEvent(meta: LuaTable | undefined, event: string): LuaValue {
  if (meta === undefined) return undefined;
  let hash = eventHashes.get(event);
  if (hash === undefined) {
    hash = hashOfString(event);
    eventHashes.set(event, hash);
  }
  return meta.getString(event, hash);
}

export function toNumber(value: LuaValue): number | undefined {
  if (typeof value === 'number') return value;
  return typeof value === 'string' ? parseNumber(value) : undefined;
}

export function modulo(a: number, b: number): number {
  return a - Math.floor(a / b) * b;
}

function compute(event: Arithmetic, a: number, b: number): number {
  switch (event) {
    case '__add':
      return a + b;
    case '__sub':
      return a - b;
    case '__mul':
      return a * b;
    case '__div':
      return a / b;
    case '__mod':
      return modulo(a, b);
    case '__pow':
      return pow(a, b);
    case '__unm':
      return -a;
  }
}

export class Operators {
  readonly #state: State;

  constructor(state: State) {
    this.#state = state;
  }

  metatable(value: LuaValue): LuaTable | undefined {
    if (typeof value === 'string') return this.#state.stringMeta;
    return value instanceof LuaTable || value instanceof Userdata ? value.meta : undefined;
  }

  /** Calls a metamethod and returns its first result. */
  invoke(called: LuaValue, ...args: LuaValue[]): Operated {
    const state = this.#state;
    const { slots } = state;
    const target = this.callable(called);
    const results = hasRoom(state, args.length)
      ? target.run(...args)
      : postponed(state, target, args);
    state.slots = slots;
    return results === pending ? this.#state.suspend(toFirst) : first(results);
  }

  /**
   * Returns the function to run when the value is called. If the value is not callable, returns a
   * function that throws the error. This delays the error until the arguments have been evaluated.
   */
  callable(value: LuaValue): LuaFunction {
    if (value instanceof LuaFunction) return value.prepare();
    const target = metaEvent(this.metatable(value), '__call');
    if (!(target instanceof LuaFunction)) {
      const fail = (): never => {
        throw LuaError.operand('call', typeName(value), 0);
      };
      return nativeFunction(fail);
    }
    return nativeFunction((...args) => callNested(this.#state, target.prepare(), [value, ...args]));
  }

  index(object: LuaValue, key: LuaValue): Operated {
    if (object instanceof LuaTable) {
      const value = typeof key === 'number' ? object.getNumber(key) : object.get(key);
      if (value !== undefined || object.meta === undefined) return value;
    }
    return this.#indexByMeta(object, key);
  }

  /** Like `index`, for a key that is a string constant with a precomputed hash. */
  field(object: LuaValue, key: string, hash: number): Operated {
    if (object instanceof LuaTable) {
      const value = object.getString(key, hash);
      if (value !== undefined || object.meta === undefined) return value;
    }
    // A method of a string or of a class.
    const holder = this.metatable(object)?.getString('__index', indexHash);
    const inherited = holder instanceof LuaTable ? holder.getString(key, hash) : undefined;
    return inherited ?? this.#indexByMeta(object, key);
  }

  #indexByMeta(object: LuaValue, key: LuaValue): Operated {
    let at = object;
    for (let i = 0; i < chainMax; i++) {
      let handler: LuaValue;
      if (at instanceof LuaTable) {
        const value = at.get(key);
        if (value !== undefined) return value;
        handler = metaEvent(at.meta, '__index');
        if (handler === undefined) return undefined;
      } else {
        handler = metaEvent(this.metatable(at), '__index');
        if (handler === undefined) throw LuaError.operand('index', typeName(at), 0);
      }
      if (handler instanceof LuaFunction) return this.invoke(handler, at, key);
      at = handler;
    }
    throw LuaError.runtime('loop in gettable');
  }

  /** Assigns `object[key]`. Returns `pending` if a metamethod still has to run. */
  setIndex(object: LuaValue, key: LuaValue, value: LuaValue): Operated {
    if (object instanceof LuaTable && object.meta === undefined && !object.isReadOnly) {
      object.set(key, value);
      return undefined;
    }
    return this.#setByMeta(object, key, value);
  }

  setField(object: LuaValue, key: string, hash: number, value: LuaValue): Operated {
    if (object instanceof LuaTable && !object.isReadOnly) {
      if (object.replaceString(key, hash, value)) return undefined;
    }
    return this.setIndex(object, key, value);
  }

  #setByMeta(object: LuaValue, key: LuaValue, value: LuaValue): Operated {
    let at = object;
    for (let i = 0; i < chainMax; i++) {
      let handler: LuaValue;
      if (at instanceof LuaTable) {
        if (at.isReadOnly) throw LuaError.runtime('Attempt to modify a readonly table');
        handler = at.get(key) === undefined ? metaEvent(at.meta, '__newindex') : undefined;
        // A nil or NaN key is an error even if there is a `__newindex` handler.
        if (handler === undefined || key === undefined || Number.isNaN(key)) {
          at.set(key, value);
          return undefined;
        }
      } else {
        handler = metaEvent(this.metatable(at), '__newindex');
        if (handler === undefined) throw LuaError.operand('index', typeName(at), 0);
      }
      if (handler instanceof LuaFunction) return this.invoke(handler, at, key, value);
      at = handler;
    }
    throw LuaError.runtime('loop in settable');
  }

  arithmetic(event: Arithmetic, a: LuaValue, b: LuaValue): Operated {
    const left = toNumber(a);
    const right = left === undefined ? undefined : toNumber(b);
    if (left !== undefined && right !== undefined) return compute(event, left, right);
    const handler = metaEvent(this.metatable(a), event) ?? metaEvent(this.metatable(b), event);
    if (handler !== undefined) return this.invoke(handler, a, b);
    throw left === undefined
      ? LuaError.operand('perform arithmetic on', typeName(a), 0)
      : LuaError.operand('perform arithmetic on', typeName(b), 1);
  }

  concat(a: LuaValue, b: LuaValue): Operated {
    const result = this.concatInner(a, b);
    return typeof result === 'string' ? flat(result) : result;
  }

  /**
   * Like `concat`, but leaves the result as a V8 rope instead of flattening it. It is used for the
   * right operand of another `..`, so that a chain of concatenations is flattened only once, by the
   * outermost `..`.
   */
  concatInner(a: LuaValue, b: LuaValue): Operated {
    if (isText(a) && isText(b)) {
      const left = typeof a === 'string' ? a : numberText(a);
      const right = typeof b === 'string' ? b : numberText(b);
      this.#state.heap.chargeString(left.length + right.length);
      return left + right;
    }
    const event = '__concat';
    const handler = metaEvent(this.metatable(a), event) ?? metaEvent(this.metatable(b), event);
    if (handler !== undefined) return this.invoke(handler, a, typeof b === 'string' ? flat(b) : b);
    throw isText(a)
      ? LuaError.operand('concatenate', typeName(b), 1)
      : LuaError.operand('concatenate', typeName(a), 0);
  }

  length(value: LuaValue): Operated {
    if (value instanceof LuaTable) return value.length;
    if (typeof value === 'string') return value.length;
    const handler = metaEvent(this.metatable(value), '__len');
    if (handler !== undefined) return this.invoke(handler, value, undefined);
    throw LuaError.operand('get length of', typeName(value), 0);
  }

  equal(a: LuaValue, b: LuaValue): Operated {
    if (a === b) return true;
    const areTables = a instanceof LuaTable && b instanceof LuaTable;
    if (!areTables && !(a instanceof Userdata && b instanceof Userdata)) return false;
    const handler = this.#sharedEvent(a, b, '__eq');
    return handler === undefined ? false : this.#test(handler, a, b);
  }

  less(a: LuaValue, b: LuaValue): Operated {
    if (typeof a === 'number' && typeof b === 'number') return a < b;
    if (typeof a === 'string' && typeof b === 'string') return a < b;
    const result = this.#order('__lt', a, b);
    return result === undefined ? failToCompare(a, b) : result;
  }

  /** Like `less`, for `<=`. Without a `__le` metamethod, it computes `not (b < a)`. */
  lessEqual(a: LuaValue, b: LuaValue): Operated {
    if (typeof a === 'number' && typeof b === 'number') return a <= b;
    if (typeof a === 'string' && typeof b === 'string') return a <= b;
    const result = this.#order('__le', a, b);
    return result === undefined ? this.#notLess(b, a) : result;
  }

  #notLess(a: LuaValue, b: LuaValue): Operated {
    const result = this.#order('__lt', a, b);
    if (result === undefined) return failToCompare(b, a);
    return result === pending ? this.#state.suspend(toNegation) : !isTrue(result);
  }

  #order(event: string, a: LuaValue, b: LuaValue): Operated {
    if (typeName(a) !== typeName(b)) return undefined;
    const handler = metaEvent(this.metatable(a), event);
    if (handler === undefined || handler !== metaEvent(this.metatable(b), event)) return undefined;
    return this.#test(handler, a, b);
  }

  #test(handler: LuaValue, a: LuaValue, b: LuaValue): Operated {
    const result = this.invoke(handler, a, b);
    return result === pending ? this.#state.suspend(toBoolean) : isTrue(result);
  }

  #sharedEvent(a: LuaValue, b: LuaValue, event: string): LuaValue {
    const left = this.metatable(a);
    const handler = metaEvent(left, event);
    if (handler === undefined) return undefined;
    const right = this.metatable(b);
    return left === right || metaEvent(right, event) === handler ? handler : undefined;
  }
}

export function isText(value: LuaValue): value is string | number {
  return typeof value === 'string' || typeof value === 'number';
}

function failToCompare(a: LuaValue, b: LuaValue): never {
  const left = typeName(a);
  const right = typeName(b);
  // PUC Lua compares only the third letter of the type names, so its message calls a string and a
  // thread "two string values".
  throw LuaError.runtime(
    left[2] === right[2]
      ? `attempt to compare two ${left} values`
      : `attempt to compare ${left} with ${right}`,
  );
}
