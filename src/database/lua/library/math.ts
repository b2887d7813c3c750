/**
 * Lua's `math` library. Random numbers come from the drand48 generator, as in Redis, so a given
 * seed produces the same sequence on every machine.
 */

import { exp, log, log10, pow } from '../../../common/base/portable-math/precise.ts';
import { LuaError } from '../error.ts';
import type { LuaFunction, LuaValue } from '../value.ts';
import { type Args, intArg, type Library, numberArg, plain } from './arguments.ts';

const randomMax = 0x7fffffff;
const half = 2 ** 24;
/** The seed that drand48 uses by default. */
const firstSeed = 0x1234abcd;

/** A linear congruential generator. Its 48-bit state is stored as two 24-bit halves. */
export class Random {
  #high = 0;
  #low = 0;

  constructor() {
    this.seed(firstSeed);
  }

  seed(value: number): void {
    const state = (value >>> 0) * 0x10000 + 0x330e;
    this.#high = Math.floor(state / half);
    this.#low = state % half;
  }

  /** The complete state of the generator. */
  get state(): readonly [high: number, low: number] {
    return [this.#high, this.#low];
  }

  set state([high, low]: readonly [high: number, low: number]) {
    this.#high = high;
    this.#low = low;
  }

  /** Advances the generator and returns 31 random bits. */
  next(): number {
    // The multiplier 0x5deece66d is split into 24-bit halves, so the products stay below 2^53.
    const low = this.#low * 0xece66d + 0xb;
    const high = this.#high * 0xece66d + this.#low * 0x5de + Math.floor(low / half);
    this.#low = low % half;
    this.#high = high % half;
    return Math.floor((this.#high * half + this.#low) / 0x20000);
  }
}

const oneArgument = {
  abs: Math.abs,
  acos: Math.acos,
  asin: Math.asin,
  atan: Math.atan,
  ceil: Math.ceil,
  cos: Math.cos,
  cosh: Math.cosh,
  deg: (value: number): number => value / (Math.PI / 180),
  exp,
  floor: Math.floor,
  log,
  log10,
  rad: (value: number): number => value * (Math.PI / 180),
  sin: Math.sin,
  sinh: Math.sinh,
  sqrt: Math.sqrt,
  tan: Math.tan,
  tanh: Math.tanh,
} as const;

export function mathLibrary(random: Random): Library {
  const fmod = ofTwo((a, b) => a % b);
  const simple = Object.entries(oneArgument).map(([name, compute]) => [
    name,
    plain((...args) => compute(numberArg(args, 0))),
  ]);
  return {
    ...Object.fromEntries(simple),
    atan2: ofTwo(Math.atan2),
    fmod,
    frexp: plain((...args) => frexp(numberArg(args, 0))),
    ldexp: plain((...args) => {
      const exponent = intArg(args, 1);
      return ldexp(numberArg(args, 0), exponent);
    }),
    max: plain((...args) => pick(args, true)),
    min: plain((...args) => pick(args, false)),
    mod: fmod,
    modf: plain((...args) => modf(numberArg(args, 0))),
    pow: ofTwo(pow),
    random: plain((...args) => randomNumber(random, args)),
    randomseed: plain((...args) => {
      random.seed(intArg(args, 0));
      return [];
    }),
  };
}

/**
 * Wraps a function of two numbers. It reads the second argument first, as PUC Lua's compiled C code
 * does, so that the error names the same argument if both are invalid.
 */
function ofTwo(compute: (a: number, b: number) => number): LuaFunction {
  return plain((...args) => {
    const second = numberArg(args, 1);
    return compute(numberArg(args, 0), second);
  });
}

function pick(args: Args, isMax: boolean): number {
  let best = numberArg(args, 0);
  for (let i = 1; i < args.length; i++) {
    const value = numberArg(args, i);
    if (isMax ? value > best : value < best) best = value;
  }
  return best;
}

function modf(value: number): LuaValue[] {
  const whole = Math.trunc(value);
  const isInfinite = value === Infinity || value === -Infinity;
  const fraction = isInfinite ? 0 : value - whole;
  return [whole, fraction === 0 && (value < 0 || Object.is(value, -0)) ? -0 : fraction];
}

/** Splits `value` into fraction * 2^exponent, where 0.5 <= |fraction| < 1. */
function frexp(value: number): LuaValue[] {
  if (value === 0 || !Number.isFinite(value)) return [value, 0];
  let exponent = Math.max(-1023, Math.floor(Math.log2(Math.abs(value))) + 1);
  let fraction = value * 2 ** -exponent;
  while (Math.abs(fraction) < 0.5) {
    fraction *= 2;
    exponent--;
  }
  while (Math.abs(fraction) >= 1) {
    fraction /= 2;
    exponent++;
  }
  return [fraction, exponent];
}

/** Returns value * 2^exponent, with only one rounding. */
function ldexp(value: number, exponent: number): number {
  const steps = Math.max(-2200, Math.min(2200, exponent));
  if (steps > 1023) return ldexp(value * 2 ** 1023, steps - 1023);
  if (steps >= -1021) return value * 2 ** steps;
  // Scale to just above the subnormal range first, so that only the last step rounds.
  const [fraction, valueExponent] = frexp(value) as [number, number];
  const target = valueExponent + steps;
  return target < -1080 ? fraction * 0 : fraction * 2 ** (target + 1021) * 2 ** -1021;
}

function randomNumber(random: Random, args: Args): number {
  const part = (random.next() % randomMax) / randomMax;
  if (args.length === 0) return part;
  if (args.length > 2) throw LuaError.runtime('wrong number of arguments');
  const low = args.length === 1 ? 1 : intArg(args, 0);
  const high = intArg(args, args.length - 1);
  if (low > high) throw LuaError.argument(args.length, 'interval is empty');
  return Math.floor(part * ((high - low + 1) | 0)) + low;
}
