/** Logs and dispatches the aux fields of an RDB file during loading. */
import type { EngineLog } from '../engine/engine.ts';
import type { Loading } from './loading.ts';
import { slotImportField } from './rdb/types.ts';

const mebibyte = 1024 * 1024;

/** Returns the aux field handler for a file loaded at `nowMs` (Unix milliseconds). */
export function auxTaker(log: EngineLog, loading: Loading, nowMs: number) {
  return (name: string, value: string): void => {
    if (name === 'redis-ver') {
      loading.isFromNewerRedis = isNewerRedis(value);
      log('notice', `Loading RDB produced by version ${value}`);
    } else if (name === 'ctime') {
      const age = Math.max(0, Math.floor(nowMs / 1000) - (Number.parseInt(value, 10) || 0));
      log('notice', `RDB age ${age} seconds`);
    } else if (name === 'used-mem') {
      loading.memoryBytes = Number.parseInt(value, 10) || 0;
      log(
        'notice',
        `RDB memory usage when created ${(loading.memoryBytes / mebibyte).toFixed(2)} Mb`,
      );
    } else if (name === 'aof-preamble') {
      if (value !== '0') log('notice', 'RDB has an AOF tail');
    } else if (name === 'aof-base') {
      if (value !== '0') log('notice', 'RDB is base AOF');
    } else if (name === slotImportField) {
      loading.slotImport(value);
    } else if (name.startsWith(ownPrefix)) {
      loading.memo(name, value);
    } else if (name.startsWith('%')) {
      log('notice', `RDB '${name}': ${value}`);
    } else if (!knownNames.has(name)) {
      log('debug', `Unrecognized RDB AUX field: '${name}'`);
    }
  };
}

/** The name prefix of the aux fields that only Starling writes. */
export const ownPrefix = 'starling-';

const knownNames = new Set(['redis-bits', 'repl-stream-db', 'repl-id', 'repl-offset', 'lua']);

/** Returns true if this value of the field `redis-ver` is later than Redis 8.8. */
export function isNewerRedis(version: string): boolean {
  const [major, minor] = version.split('.').map(Number);
  return major > 8 || (major === 8 && minor > 8);
}
