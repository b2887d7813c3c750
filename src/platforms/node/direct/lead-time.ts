/**
 * The time that this thread has waited outside libuv (`lead.ts`). Node's event loop utilization
 * counts that time as active.
 */
import { performance } from 'node:perf_hooks';

const { eventLoopUtilization } = performance;
const waited = new Float64Array(1);

export function addWaitTime(ms: number): void {
  waited[0] += ms;
}

/** Returns the thread's total idle and active time, in milliseconds. */
export function threadTimes(): { readonly idle: number; readonly active: number } {
  const { active, idle } = eventLoopUtilization();
  return { idle: idle + waited[0], active: active - waited[0] };
}
