/**
 * Merges the backups of a cluster's shards into one data set. A shard's changes can be replayed
 * only on that shard's data alone, so each backup is loaded by itself, and its slots are saved:
 *
 *   snapshot + changes ──▶ memory ──▶ an RDB file of the shard's slots ──▶ all files ──▶ memory
 *
 * (1) Only the first file has the functions and the index definitions, which all shards share.
 */

import { type Done, Failure } from '../../../../common/platform/failure.ts';
import { emptyManifest, type Manifest } from '../../../../database/persistence/aof/manifest.ts';
import { saveJob, threadPlan } from '../../../../database/persistence/save-job.ts';
import type { RestoreHost } from '../host.ts';
import { Restore, restoredLog } from '../restore.ts';
import { withLoggedProgress } from '../transfer/progress.ts';
import type { ShardRestore } from './shard-plan.ts';

/** Writes the files to load into the data directory. The keyspace must know its keys' slots. */
export function mergeShards(
  server: RestoreHost,
  shards: readonly ShardRestore[],
  done: Done<Manifest>,
): void {
  const increments = shards.map((_, i) => {
    return { name: `temp-restore-shard-${i + 1}.rdb`, sequence: i + 1, role: 'i' as const };
  });
  const next = (at: number): void => {
    const shard = shards[at];
    const failed = ({ code, message }: Failure): void =>
      done(new Failure(code, `${shard.source.directory}: ${message}`));
    if (shard === undefined) {
      done({ ...emptyManifest, increments });
      return;
    }
    load(server, shard, (unloaded) => {
      const file = { name: increments[at].name, slots: shard.slots, isFirst: at === 0 };
      if (unloaded !== undefined) failed(unloaded);
      else save(server, file, (unsaved) => (unsaved ? failed(unsaved) : next(at + 1)));
    });
  };
  next(0);
}

function load(server: RestoreHost, { plan, source }: ShardRestore, done: Done<undefined>): void {
  const { disk } = server.platform;
  const parts = restoredLog('temp-restore-shard');
  new Restore(disk, withLoggedProgress(server, { ...source, plan })).toParts(parts, (result) =>
    server.event(() => {
      if (result instanceof Failure) {
        done(result);
        return;
      }
      server.aof.log.loadOther('.', parts.manifest, ({ outcome }) => {
        for (const path of [parts.base, parts.increment]) disk.unlinkNow(path);
        server.loading.begin(0);
        done(outcome === 'ok' ? undefined : new Failure('EINVAL', 'its data cannot be loaded'));
      });
    }),
  );
}

interface SlotsFile {
  readonly name: string;
  readonly slots: readonly number[];
  readonly isFirst: boolean;
}

/** Saves the slots, and then empties the data set. */
function save(
  server: RestoreHost,
  { isFirst, name, slots }: SlotsFile,
  done: Done<undefined>,
): void {
  const { engine, platform, scripting, snapshots } = server;
  const format = { ...server.snapshotFormat(), aux: [] };
  const plan = threadPlan({
    directory: platform.host.currentDirectory(),
    temporary: name,
    target: name,
    databases: engine.keyspace.databases.flatMap((database) => database.traversal.rootsOf(slots)),
    format: isFirst ? format : { ...format, libraries: [], auxiliary: '' },
    syncsOften: false,
  });
  const failed = snapshots.run('backup', {
    kind: saveJob,
    data: ({ keyDelay, memory, progress }) => ({ keyDelay, memory, progress, plan }),
    done: (outcome) => {
      const stopped = outcome.is === 'failed' ? outcome.why : outcome.is;
      const error = outcome.is === 'done' ? outcome.reports[0] : stopped;
      platform.clock.soon(() =>
        server.event(() => {
          engine.keyspace.emptyAll(false);
          scripting.functions.clear();
          done(error === undefined ? undefined : new Failure('EIO', String(error)));
        }),
      );
    },
  });
  if (failed !== undefined) done(failed);
}
