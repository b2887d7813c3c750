/**
 * Decides whether the background build of an index may continue. No client sends its input, so the
 * gates that limit writes do not apply to it.
 *
 * Exceeding `maxmemory` alone does not stop a build: a full server must be able to rebuild its
 * indexes after a restart, and a replica may ignore that limit.
 */
import type { Engine } from '../../../engine/engine.ts';
import { fail } from '../../../engine/reply-error.ts';
import type { IndexEntry } from './catalog.ts';

const excessBytesMax = 16 * 1024 * 1024;

/** `waits`: a snapshot or eviction must catch up first. `stopped`: only an operator can help. */
type BuildRoom = 'fits' | 'waits' | 'stopped';

export function buildRoom({ gates, memoryLimit }: Engine, entry: IndexEntry): BuildRoom {
  const { content, scan } = entry;
  if (content === undefined || scan === undefined) return 'fits';
  const isTight = memoryLimit.limitBytes > 0 && memoryLimit.largeWrites.spareBytes < 0;
  if (isTight && Math.min(memoryLimit.excessBytes, content.bytes) > excessBytesMax) {
    return memoryLimit.canFree ? 'waits' : 'stopped';
  }
  return gates.isOn('snapshot') ? 'waits' : 'fits';
}

/** A query would otherwise wait forever. */
export function checkBuildContinues(engine: Engine, entry: IndexEntry): void {
  if (buildRoom(engine, entry) !== 'stopped') return;
  fail(`OOM Index ${entry.definition.name} cannot be built when used memory > 'maxmemory'`);
}
