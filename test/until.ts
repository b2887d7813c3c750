/** Polling, for tests and benchmarks that wait for another process. */
import { setImmediate, setTimeout } from 'node:timers/promises';

type Find<T> = () => Promise<T | undefined | false> | T | undefined | false;
type Condition<T> = [Find<T>] | [what: string, Find<T>];

/** The limit only ends a wait that would never end. A test must not depend on it. */
const timeoutMs = 180_000 * Number(process.env.STARLING_SLOWNESS ?? 1);
const pauseMsMax = 50;

/**
 * Calls `find` until it returns a truthy value, and returns that value. `what` names the condition
 * in the timeout's message; by default the message quotes `find`.
 */
export function until<T>(...args: Condition<T>): Promise<T> {
  return poll(args, 0.2);
}

/** Like `until`, for a wait whose duration is measured. It takes more CPU time. */
export function untilPrecisely<T>(...args: Condition<T>): Promise<T> {
  return poll(args, 0.01);
}

/** Each pause is `share` of the time so far. */
async function poll<T>(args: Condition<T>, share: number): Promise<T> {
  const find = args.length === 1 ? args[0] : args[1];
  const startMs = performance.now();
  for (;;) {
    const found = await find();
    if (found) return found;
    const waitedMs = performance.now() - startMs;
    if (waitedMs > timeoutMs) throw new Error(`timed out waiting until: ${args[0]}`);
    await (waitedMs < 10 ? setImmediate() : setTimeout(Math.min(waitedMs * share, pauseMsMax)));
  }
}

/** Like `until`, for a condition that throws while a server is down or starting. */
export async function untilDespiteErrors<T>(what: string, find: Find<T>): Promise<T> {
  let cause: unknown;
  const tolerant = async () => {
    try {
      return await find();
    } catch (error) {
      cause = error;
      await setTimeout(pauseMsMax);
      return undefined;
    }
  };
  return until(what, tolerant).catch((error: Error) => {
    throw Object.assign(error, { cause });
  });
}
