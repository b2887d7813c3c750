/**
 * Provides Lua scripts with what they need from the server: a memory allowance, a clock, and a way
 * to continue a long-running script in a later iteration of the event loop.
 */
import { systemMemory } from '../common/base/system-memory.ts';
import type { Host } from '../common/platform/host.ts';
import { Debuggers } from '../database/scripting/debugger/debuggers.ts';
import { FunctionRunner } from '../database/scripting/function-runner.ts';
import { FlagGuard } from '../database/scripting/guard.ts';
import { ScriptRunner } from '../database/scripting/runner.ts';
import { Scripts } from '../database/scripting/scripts.ts';
import type { HeapUse } from '../storage/keyspace/heap-use.ts';
import type { Server } from './server.ts';

/**
 * Heap usage is checked again after scripts have allocated this many bytes, or sooner if the heap
 * is nearly full. If a single string or table needs more, the whole amount is granted at once,
 * provided that the heap has room for twice that amount.
 */
const stepBytesMax = 64 * 1024 * 1024;
/** Scripts get this share of what a system limit leaves, because V8 copies what they keep. */
const spareShareMax = 1 / 4;
/**
 * After a garbage collection, at least this share of the heap must be available to scripts. With
 * less, another collection would soon be needed, so the script fails instead.
 */
const freedShareMin = 1 / 16;
/** A script is small until it has been granted this share of the heap. */
const smallShareMax = 1 / 64;

export class Scripting {
  readonly runner: ScriptRunner;
  readonly scripts: Scripts;
  readonly functions: FunctionRunner;
  readonly debuggers: Debuggers;

  constructor(server: Server) {
    const { engine, platform } = server;
    const small = platform.host.sharing === 'heap' ? new SmallScripts(engine.heapUse) : undefined;
    this.runner = new ScriptRunner(engine, {
      monotonicUs: engine.monotonicUs,
      // No script is running while one is compiled.
      allowance: (wanted) =>
        small?.allowance(this.runner.run ?? engine.stats.commandsRun, wanted) ||
        allowanceFrom(engine.heapUse, platform.host, wanted),
      scheduleSlice: (slice) => {
        platform.clock.after(0, () => {
          server.event(() => {
            slice();
            // The next script may start before the next tick.
            server.replication.link?.applyDeferred();
          });
        });
      },
    });
    this.scripts = new Scripts(engine, this.runner);
    this.functions = new FunctionRunner(engine, this.runner);
    this.debuggers = new Debuggers(engine, this.runner, this.scripts);
    engine.scriptGuard = new FlagGuard(engine, this.scripts, this.functions);
  }
}

/**
 * An application's own objects can take more of a shared heap than scripts may. A small script then
 * still runs, and without a garbage collection, which would stop the whole application.
 */
class SmallScripts {
  readonly #heap: HeapUse;
  #script: unknown;
  #leftBytes = 0;

  constructor(heap: HeapUse) {
    this.#heap = heap;
  }

  /** Returns 0 if the usual rules apply. `script` identifies one run or compilation. */
  allowance(script: unknown, wanted: number): number {
    const heap = this.#heap;
    const smallBytes = heap.limitBytes * smallShareMax;
    if (heap.roomBytes >= smallBytes) return 0;
    if (script !== this.#script) this.#leftBytes = smallBytes;
    this.#script = script;
    if (2 * wanted > this.#leftBytes) return 0;
    if (heap.lastRoomBytes < this.#leftBytes) heap.makeLastRoom(heap.limitBytes * freedShareMin);
    const spareBytes = systemMemory.spareBytes() * spareShareMax;
    const granted = allowanceOf(Math.min(this.#leftBytes, heap.lastRoomBytes, spareBytes), wanted);
    this.#leftBytes -= granted;
    return granted;
  }
}

/**
 * Returns the number of bytes that scripts may allocate before the next check. If the heap is full,
 * this function collects garbage before letting the script fail.
 */
function allowanceFrom(heap: HeapUse, host: Host, wanted: number): number {
  const allowance = allowanceOf(availableBytes(heap), wanted);
  if (allowance >= wanted) return allowance;
  const neededBytes = Math.max(2 * wanted, heap.limitBytes * freedShareMin);
  if (systemMemory.isLimited) host.releaseMemory();
  if (!heap.hasRoom(neededBytes) || systemMemory.spareBytes() * spareShareMax < neededBytes)
    return 0;
  // The heap may have grown a little since it was found to have room.
  return allowanceOf(Math.max(neededBytes, availableBytes(heap)), wanted);
}

function allowanceOf(room: number, wanted: number): number {
  // Use small steps near the limit, because object sizes are sometimes underestimated.
  const step = Math.min(stepBytesMax, room / 4);
  if (wanted <= step) return step;
  // Require twice the space, because a concatenated string is copied when V8 flattens it.
  return 2 * wanted <= room ? wanted : 0;
}

/** Returns the number of bytes that scripts may still allocate. */
function availableBytes(heap: HeapUse): number {
  return Math.min(heap.roomBytes, systemMemory.spareBytes() * spareShareMax);
}
