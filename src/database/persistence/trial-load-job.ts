/**
 * The background job that verifies that a server could start from an RDB file, by loading the file
 * in a separate thread and keyspace. It reports an error message on failure.
 *
 * Loaded keys are discarded periodically, so a file that is larger than memory can be verified.
 */
import { trimEnds } from '../../common/base/ascii.ts';
import { Prng } from '../../common/base/prng.ts';
import { Failure } from '../../common/platform/failure.ts';
import type { Job, JobFile, JobKind, ThreadData } from '../../common/platform/threads.ts';
import { Keyspace } from '../../storage/keyspace/keyspace.ts';
import type { LoadSettings } from './load-options.ts';
import { RdbReader } from './rdb/rdb-reader.ts';

export interface TrialLoadData {
  readonly path: string;
  readonly databases: number;
  readonly nowMs: number;
  readonly settings: LoadSettings;
  readonly [name: string]: ThreadData;
}

/** Bytes loaded in one step. Between steps, the thread checks for messages from the job's owner. */
const pieceBytes = 64 * 1024;
const keysMax = 10_000;

export const trialLoadJob: JobKind<TrialLoadData> = {
  module: 'database/persistence/trial-load-job',
  name: 'trialLoadJob',
  begin({ databases, nowMs, path, settings }, { disk, report }): Job {
    const keyspace = new Keyspace({ databases, random: new Prng(nowMs) });
    keyspace.setTime(nowMs);
    const reader = new RdbReader({
      ...settings,
      keyspace,
      nowMs,
      dropsExpired: false,
      // Finding damage is the purpose of this load.
      checksSum: true,
      sanitizes: true,
      replaces: true,
    });
    const piece = new Uint8Array(pieceBytes);
    let file: JobFile | undefined;
    let at = 0;
    /** Feeds the next chunk. Returns false if the file cannot be read. */
    const feed = (): boolean => {
      const opened = file ?? disk.openNow(path, 'read');
      const count = opened instanceof Failure ? opened : opened.readAtNow(at, piece, 0, pieceBytes);
      if (opened instanceof Failure || count instanceof Failure) {
        report((count as Failure).message);
        return false;
      }
      file = opened;
      at += count;
      if (count === 0) reader.end();
      else reader.feed(piece, 0, count);
      return true;
    };
    const end = (): true => {
      file?.closeNow();
      return true;
    };
    return {
      step() {
        const progress = reader.step(pieceBytes);
        if (progress === 'failed') report(trimEnds(reader.error?.lines.join(' ') ?? ''));
        if (progress === 'failed' || progress === 'done') return end();
        if (progress === 'hungry' && !feed()) return end();
        for (const database of keyspace.databases) {
          if (database.size > keysMax) keyspace.empty(database, false);
        }
        return false;
      },
      receive() {},
    };
  },
};
