/**
 * The `Platform` of a server in a browser. It has the browser's clock and the in-process network.
 * Its disk, locks, process and background jobs are those of a simulated machine, whose events run
 * as soon as possible instead of in virtual time.
 */

import type { Host } from '../../common/platform/host.ts';
import type { Platform } from '../../common/platform/platform.ts';
import { InProcessNetwork } from '../../host/in-process/network.ts';
import type { SimEvent } from '../../platforms/sim/event-queue.ts';
import type { Machine } from '../../platforms/sim/machine.ts';
import { World } from '../../platforms/sim/world.ts';
import type { EventLoop } from './event-loop.ts';

export interface PlatformListener {
  readonly logged: (line: string) => void;
  readonly exited: (code: number) => void;
}

export function browserMachine(loop: EventLoop): Machine {
  return new ImmediateWorld(loop).addMachine('browser');
}

export function browserPlatform(
  machine: Machine,
  loop: EventLoop,
  { exited, logged }: PlatformListener,
): Platform {
  const simulated = machine.boot();
  return {
    ...simulated,
    clock: loop,
    network: new InProcessNetwork(loop.soon),
    random: { ...simulated.random, bytes: (count) => secureBytes(count) },
    log: { toFile: () => undefined, write: logged },
    host: Object.assign(simulated.host, unmeasuredHost, { exit: exited }),
    beacon: undefined,
    // The disk is in memory.
    buildId: undefined,
    warn: (message) => console.warn(message),
  };
}

/** A page cannot measure its process, so INFO shows zeros instead of the simulator's values. */
const unmeasuredHost: Partial<Host> = {
  osName: 'Browser',
  runtimeVersion: 'browser',
  sharing: 'heap',
  memory: () => ({ rssBytes: 0, heapUsedBytes: 0, heapLimitBytes: 1 << 30 }),
  cpu: () => ({
    userSeconds: 0,
    systemSeconds: 0,
    childrenUserSeconds: 0,
    childrenSystemSeconds: 0,
    mainThreadUserSeconds: 0,
    mainThreadSystemSeconds: 0,
  }),
};

function secureBytes(count: number): Uint8Array {
  return crypto.getRandomValues(new Uint8Array(count));
}

/** Runs its events in the order in which they were scheduled, and ignores their delays. */
class ImmediateWorld extends World {
  readonly #loop: EventLoop;

  constructor(loop: EventLoop) {
    super(crypto.getRandomValues(new Uint32Array(1))[0]);
    this.#loop = loop;
    this.isHashing = false;
  }

  override get wallMs(): number {
    return this.#loop.nowMs();
  }

  override after(_delayUs: number, run: () => void): SimEvent {
    const event: SimEvent = { dueUs: 0, order: 0, run };
    this.#loop.soon(() => event.run?.());
    return event;
  }
}
