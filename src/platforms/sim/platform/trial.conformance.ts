/**
 * Lets the platform conformance suites run on a simulated machine. When a test waits for a
 * condition, the simulation runs until the condition holds.
 */
import type { Trial } from '../../../common/platform/trial.conformance.ts';
import { World } from '../world.ts';

/** The timeout: one hour of virtual time. */
const timeoutUs = 3_600_000_000;

export function simTrial(seed: number): Trial {
  const world = new World(seed);
  const platform = world.addMachine('machine').boot();
  platform.disk.mkdirNow('/trial');
  return {
    platform,
    directory: '/trial',
    until(condition) {
      if (world.runUntil(condition, timeoutUs)) return Promise.resolve();
      return Promise.reject(new Error('the simulation became idle before the condition was met'));
    },
    close() {},
  };
}
