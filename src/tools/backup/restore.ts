/** `starling-backup restore`: to a directory, or into a running server or cluster. */

import { rmSync } from 'node:fs';
import { unicodeText } from '../../common/base/byte-text.ts';
import { Failure } from '../../common/platform/failure.ts';
import { blankRecord, recordPathOf } from '../../database/persistence/restart/record.ts';
import { writeRecord } from '../../database/persistence/restart/record-file.ts';
import { changeId } from '../../server/services/backup/change-search.ts';
import { originPath, writeOriginFile } from '../../server/services/backup/history/origin-file.ts';
import { Restore } from '../../server/services/backup/restore.ts';
import { isRaftShard, pointText } from '../../server/services/backup/source.ts';
import { privateMode } from '../../server/services/backup/stores.ts';
import { refusal, required } from '../client/refusal.ts';
import { type Context, withScratch } from './context.ts';
import { type CopiedPart, KeyCopy } from './key-copy.ts';
import { LiveTarget } from './live-target.ts';
import { outcome } from './outcome.ts';
import { rdbFilesOf, stageRdbFile } from './rdb-files.ts';
import { describePoint, type Part, planRecovery } from './recovery.ts';
import { totalSize } from './report.ts';
import { StagingServer } from './staging-server.ts';

interface StagedPart extends CopiedPart {
  readonly summary: object;
  /** Writes the verified data as an append-only directory inside `directory`. */
  stage(directory: string): Promise<void> | void;
}

export async function restore(context: Context): Promise<number> {
  const files = rdbFilesOf(context);
  if (files.length > 0)
    return intoServer(
      context,
      files.map((path) => filePart(context, path)),
    );
  const parts = await planRecovery(context);
  if (parts.some(({ source }) => source.settings?.length)) {
    context.report.warn(
      "The Raft group's users and shared directives are not restored. To restore them too, start a new group with restore-from.",
    );
  }
  if (context.options.into === '') return toDirectory(context, parts[0]);
  return intoServer(
    context,
    parts.map((part) => backupPart(context, part)),
  );
}

function backupPart(context: Context, part: Part): StagedPart {
  const { pointMs, slots, source } = part;
  const stage = (directory: string): Promise<void> => writeLog(context, part, directory);
  return {
    name: source.directory,
    point: describePoint(part),
    pointMs,
    slots,
    hidesStrays: isRaftShard(source),
    summary: summary(part),
    stage,
  };
}

function filePart(context: Context, path: string): StagedPart {
  const stage = (directory: string): void => stageRdbFile(context, path, directory);
  return { name: path, point: 'the export', pointMs: 0, summary: { file: path }, stage };
}

async function toDirectory(context: Context, part: Part): Promise<number> {
  const { options, platform, report } = context;
  const { directory } = options;
  const unmade = platform.disk.mkdirNow(directory, privateMode);
  const names = platform.disk.readDirectoryNow(directory);
  if (names instanceof Failure) throw refusal(`${directory}: ${(unmade ?? names).message}`);
  if (names.length > 0) throw refusal(`${directory} is not empty. Nothing was restored.`);
  const isSnapshot = part.plan.changes.length === 0;
  if (isSnapshot) {
    const path = `${directory}/dump.rdb`;
    required(await outcome<undefined>((done) => reader(context, part).toFile(path, done)));
  } else {
    await writeLog(context, part, directory);
    const record = { ...blankRecord, aofUse: 'sole' } as const;
    required(writeRecord(platform, recordPathOf(directory, 'dump.rdb'), { record, sync: 'now' }));
  }
  // A server that backs this data up to the same place continues from the restored history.
  const { history } = part.source;
  if (history !== undefined) {
    const origin = { ...history.beginning, id: history.own.id };
    required(writeOriginFile(platform.disk, originPath(directory), { origin, isPending: true }));
  }
  report.line(`Restored to ${describePoint(part)}. Start a server with it:`);
  report.line(`  starling-server --dir ${directory}${isSnapshot ? '' : ' --appendonly yes'}`);
  return report.finish({
    directory,
    format: isSnapshot ? 'rdb' : 'aof',
    restored: [summary(part)],
  });
}

function reader({ platform, report }: Context, { plan, source }: Part): Restore {
  const watched = report.watching(source, 'Reading', totalSize([plan.snapshot, ...plan.changes]));
  return new Restore(platform.disk, { ...watched, plan });
}

async function writeLog(context: Context, part: Part, directory: string): Promise<void> {
  const path = `${directory}/appendonlydir`;
  const result = await outcome((done) => reader(context, part).toLog(path, 'appendonly.aof', done));
  if (!(result instanceof Failure)) return;
  // Remove the partial output, because the next attempt needs an empty directory.
  rmSync(unicodeText(path), { recursive: true, force: true });
  throw result;
}

async function intoServer(context: Context, parts: readonly StagedPart[]): Promise<number> {
  const target = await LiveTarget.open(context.options);
  try {
    const copy = new KeyCopy(context, target);
    if (copy.isWhole) await target.requireEmpty();
    await withScratch(async (scratch) => {
      // All files are read first, so that a damaged one cannot leave a cluster half restored.
      for (const [i, part] of parts.entries()) {
        required(context.platform.disk.mkdirNow(`${scratch}/${i}`));
        await part.stage(`${scratch}/${i}`);
      }
      const loaded = async <T>(part: StagedPart, use: (staging: StagingServer) => Promise<T>) => {
        context.report.progress(`Loading ${part.name}`);
        const directory = `${scratch}/${parts.indexOf(part)}`;
        const staging = await StagingServer.start(context, directory, target);
        return use(staging).finally(() => staging.close());
      };
      const importing: StagedPart[] = [];
      for (const part of parts) {
        if (await loaded(part, (staging) => copy.copyPart(part, staging))) importing.push(part);
      }
      for (const part of importing) await loaded(part, (staging) => copy.copyStrays(part, staging));
    });
    return copy.finish({ restored: parts.map((part) => part.summary) });
  } finally {
    target.close();
  }
}

function summary({ before, plan, pointMs, source }: Part): object {
  return {
    backup: source.directory,
    recoveryPoint: pointText(pointMs),
    before: before?.typed,
    change: before && changeId(before.change),
    snapshot: plan.snapshot.name,
  };
}
