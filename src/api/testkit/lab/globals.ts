/**
 * Replaces Node's clocks and random number sources during a simulated run of a test. Application
 * code in the simulation (a *program*) sees the clocks and random numbers of its simulated machine.
 * All other code still sees the real ones.
 */
import crypto from 'node:crypto';
import { syncBuiltinESMExports } from 'node:module';
import { performance } from 'node:perf_hooks';
import type { Random } from '../../../common/platform/random.ts';
import { currentProgram } from './program.ts';

type Method = (...args: never[]) => unknown;

/** Installs the replacements. Returns a function that removes them. */
export function replaceGlobals(): () => void {
  const undo: (() => void)[] = [];
  const replace = (owner: object, name: string, value: unknown): void => {
    const before = Object.getOwnPropertyDescriptor(owner, name);
    Object.defineProperty(owner, name, { value, configurable: true, writable: true });
    undo.push(() => {
      if (before === undefined) Reflect.deleteProperty(owner, name);
      else Object.defineProperty(owner, name, before);
    });
  };
  replaceClocks(replace);
  replaceChance(replace);
  syncBuiltinESMExports();
  return () => {
    for (const restore of undo.reverse()) restore();
    syncBuiltinESMExports();
  };
}

type Replace = (owner: object, name: string, value: unknown) => void;

function replaceClocks(replace: Replace): void {
  const RealDate = Date;
  const realNow = Date.now;
  const now = (): number => currentProgram()?.nowMs() ?? realNow();
  const construct = (_: unknown, args: unknown[], wanted: Method): object => {
    const given = args.length === 0 ? [now()] : args;
    return Reflect.construct(RealDate, given, wanted === SimDate ? RealDate : wanted);
  };
  const SimDate = new Proxy(RealDate, {
    construct,
    apply: () => new RealDate(now()).toString(),
  }) as unknown as Method;
  replace(RealDate, 'now', now);
  replace(globalThis, 'Date', SimDate);

  const realPerformance = performance.now.bind(performance);
  replace(performance, 'now', () => currentProgram()?.monotonicMs() ?? realPerformance());

  const { hrtime, uptime } = process;
  const realNanoseconds = hrtime.bigint;
  const nanoseconds = (): bigint => {
    const program = currentProgram();
    if (program === undefined) return realNanoseconds();
    return BigInt(program.platform.clock.monotonicUs()) * 1000n;
  };
  const simHrtime = (before?: [number, number]): [number, number] => {
    if (currentProgram() === undefined) return hrtime(before);
    const [seconds, rest] = before ?? [0, 0];
    const passed = nanoseconds() - BigInt(seconds) * 1_000_000_000n - BigInt(rest);
    return [Number(passed / 1_000_000_000n), Number(passed % 1_000_000_000n)];
  };
  replace(hrtime, 'bigint', nanoseconds);
  replace(process, 'hrtime', Object.assign(simHrtime, { bigint: nanoseconds }));
  const seconds = (): number => (currentProgram()?.monotonicMs() ?? 0) / 1000;
  replace(process, 'uptime', () => (currentProgram() === undefined ? uptime() : seconds()));
}

function replaceChance(replace: Replace): void {
  /** Replaces a method so that it calls `simulated` inside a program and the original elsewhere. */
  const replaceMethod = (
    owner: object,
    name: string,
    simulated: (random: Random, ...args: never[]) => unknown,
  ): void => {
    const real = Reflect.get(owner, name) as Method;
    replace(owner, name, (...args: never[]) => {
      const program = currentProgram();
      if (program === undefined) return Reflect.apply(real, owner, args);
      return simulated(program.platform.random, ...args);
    });
  };
  replaceMethod(Math, 'random', (random) => random.float());
  replaceMethod(crypto, 'randomBytes', (random, size: number, done?: Done<Buffer>) =>
    answer(Buffer.from(random.bytes(size)), done),
  );
  replaceMethod(crypto, 'randomInt', randomInt);
  replaceMethod(crypto, 'randomFillSync', fill);
  replaceMethod(crypto, 'randomFill', (random, into: ArrayBufferView, ...more: unknown[]) => {
    const done = more.pop() as Done<ArrayBufferView>;
    const [offset, size] = more as number[];
    return answer(fill(random, into, offset, size), done);
  });
  for (const owner of [crypto, crypto.webcrypto]) {
    replaceMethod(owner, 'randomUUID', uuid);
    // In `node:crypto`, `getRandomValues` is a non-configurable getter that delegates to
    // `webcrypto`.
    if (owner !== crypto) replaceMethod(owner, 'getRandomValues', fill);
  }
}

type Done<Value> = (error: null, value: Value) => void;

/** Passes the value to the callback asynchronously. Without a callback, returns the value. */
function answer<Value>(value: Value, done: Done<Value> | undefined): Value | undefined {
  if (done === undefined) return value;
  setImmediate(done, null, value);
  return undefined;
}

function randomInt(random: Random, ...args: unknown[]): number | undefined {
  const done = typeof args.at(-1) === 'function' ? (args.pop() as Done<number>) : undefined;
  const [min, max] = args.length === 1 ? [0, args[0] as number] : (args as [number, number]);
  return answer(min + Math.floor(random.float() * (max - min)), done);
}

function fill<View extends ArrayBufferView>(
  random: Random,
  into: View,
  offset = 0,
  size?: number,
): View {
  const { buffer, byteLength, byteOffset } = into;
  const unit = (into as { readonly BYTES_PER_ELEMENT?: number }).BYTES_PER_ELEMENT ?? 1;
  const length = size === undefined ? byteLength - offset * unit : size * unit;
  new Uint8Array(buffer, byteOffset + offset * unit, length).set(random.bytes(length));
  return into;
}

function uuid(random: Random): string {
  const bytes = random.bytes(16);
  bytes[6] = (bytes[6] & 0x0f) | 0x40;
  bytes[8] = (bytes[8] & 0x3f) | 0x80;
  const hex = Buffer.from(bytes).toString('hex');
  return [
    ...[hex.slice(0, 8), hex.slice(8, 12), hex.slice(12, 16)],
    ...[hex.slice(16, 20), hex.slice(20)],
  ].join('-');
}
