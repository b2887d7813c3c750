/**
 * Decides whether the build of an index may continue. No client sends its input, so the
 * gates that limit writes do not apply to it.
 *
 * Exceeding `maxmemory` alone does not stop a build: a full server must be able to rebuild its
 * indexes after a restart, and a replica may ignore that limit.
 */
import type { Engine } from '../../../engine/engine.ts';
import { fail } from '../../../engine/reply-error.ts';
import type { IndexEntry } from './catalog.ts';

type BuildRoomEngine = Pick<Engine, 'gates' | 'memoryLimit'>;

const excessBytesMax = 16 * 1024 * 1024;

/** `waits`: a snapshot or eviction must catch up first. `stopped`: only an operator can help. */
type BuildRoom = 'fits' | 'waits' | 'stopped';

export function buildRoom(engine: BuildRoomEngine, entry: IndexEntry, grownBytes = 0): BuildRoom {
  if (entry.content === undefined || entry.scan === undefined) return 'fits';
  if (exceedsLimit(engine, entry, grownBytes))
    return engine.memoryLimit.canFree ? 'waits' : 'stopped';
  return engine.gates.isOn('snapshot') ? 'waits' : 'fits';
}

/**
 * Returns true if the index is being built, and must not grow any further. The spare memory is not
 * measured during a command, so `grownBytes` is what the running command has added to the index.
 */
export function exceedsLimit(
  { memoryLimit }: BuildRoomEngine,
  { content, scan }: IndexEntry,
  grownBytes = 0,
): boolean {
  if (content === undefined || scan === undefined || memoryLimit.limitBytes === 0) return false;
  if (Math.min(memoryLimit.excessBytes, content.bytes) <= excessBytesMax) return false;
  return memoryLimit.largeWrites.spareBytes < grownBytes;
}

/** A query would otherwise wait forever. */
export function checkBuildContinues(
  engine: BuildRoomEngine,
  entry: IndexEntry,
  grownBytes = 0,
): void {
  if (buildRoom(engine, entry, grownBytes) !== 'stopped') return;
  fail(`OOM Index ${entry.definition.name} cannot be built when used memory > 'maxmemory'`);
}
