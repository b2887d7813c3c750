/** `starling-backup check`: reads every file that a restore could use, and looks for gaps. */
import { Failure } from '../../common/platform/failure.ts';
import { spansOf } from '../../server/services/backup/catalog.ts';
import { manyClustersCode, planCluster } from '../../server/services/backup/cluster/shard-plan.ts';
import { brokenChains, describeChain } from '../../server/services/backup/gaps.ts';
import { decodeSettings } from '../../server/services/backup/group-files.ts';
import { ambiguityOf } from '../../server/services/backup/history/ambiguity.ts';
import type { ChangesFile, SnapshotFile } from '../../server/services/backup/names.ts';
import { Restore } from '../../server/services/backup/restore.ts';
import { ChangesScan } from '../../server/services/backup/segment.ts';
import type { BackupSource } from '../../server/services/backup/source.ts';
import { readFiles } from '../../server/services/backup/transfer/read-ahead.ts';
import { readWholeFile } from '../../server/services/backup/whole-file.ts';
import { type Context, openSources, withScratch } from './context.ts';
import { outcome } from './outcome.ts';
import { rdbProblem } from './rdb-files.ts';
import { namesOneBackup } from './recovery.ts';
import { counted, totalSize } from './report.ts';
import { isShard, isUnusedShard, planShards, readShard, type Shard } from './shards.ts';

interface Finding {
  readonly backup: string;
  readonly status: 'good' | 'bad' | 'gap';
  readonly file: string;
  readonly problem?: string | undefined;
}

const labels = { good: 'good', bad: 'BAD ', gap: 'GAP ' } as const;

export async function check(context: Context): Promise<number> {
  const { options, report } = context;
  const sources = await openSources(context);
  const findings: Finding[] = [];
  const found = (finding: Finding): void => {
    const { backup, file, problem, status } = finding;
    findings.push(finding);
    const path = sources.length > 1 && backup !== '' ? `${backup}/${file}` : file;
    report.line(`${labels[status]}  ${path}`);
    if (problem !== undefined) report.line(`      ${problem.replaceAll('\n', '\n      ')}`);
  };
  await withScratch(async (scratch) => {
    for (const source of sources) {
      if (sources.length > 1 && (await isUnusedShard(source))) continue;
      await checkBackup(context, source, { found, scratch });
    }
  });
  const ambiguity = ambiguityOf(sources)?.message;
  if (ambiguity !== undefined)
    found({ backup: '', status: 'bad', file: 'histories', problem: ambiguity });
  const problem = ambiguity === undefined ? await slotProblem(context, sources) : undefined;
  if (problem !== undefined) found({ backup: '', status: 'bad', file: 'slot map', problem });
  const { length } = findings.filter(
    ({ status }) => status === 'bad' || (status === 'gap' && !options.allowsGaps),
  );
  const error = length === 0 ? undefined : `The check found ${counted(length, 'problem')}`;
  return report.finish({ findings }, error);
}

async function checkBackup(
  context: Context,
  stored: BackupSource,
  { found, scratch }: { readonly found: (finding: Finding) => void; readonly scratch: string },
): Promise<void> {
  const { files, directory: backup } = stored;
  const source = context.report.watching(stored, 'Checking', totalSize(files));
  const spans = spansOf(files);
  if (spans.length === 0) {
    found({ backup, status: 'bad', file: '*.rdb', problem: 'The backup has no snapshot' });
  }
  // Consecutive snapshots share change files. Cache each file's result to read it only once.
  const known = new Map<string, string | undefined>();
  for (const { changes, snapshot } of spans) {
    let problem = await snapshotProblem(context, source, { snapshot, scratch });
    const reader = readFiles(
      source,
      changes.filter(({ name }) => !known.has(name)),
    );
    for (const file of changes) {
      if (problem !== undefined) break;
      if (!known.has(file.name)) {
        const bytes = await outcome<Uint8Array>((done) => reader.next(done));
        known.set(file.name, changesProblem(file, bytes));
      }
      problem = known.get(file.name);
    }
    found({ backup, status: problem === undefined ? 'good' : 'bad', file: snapshot.name, problem });
  }
  for (const file of stored.settings ?? []) {
    const bytes = await outcome<Uint8Array>((done) =>
      readWholeFile(stored.store, backup, file, done),
    );
    const text = bytes instanceof Failure ? bytes : decodeSettings(file.name, bytes);
    const problem = text instanceof Failure ? text.message : undefined;
    found({ backup, status: problem === undefined ? 'good' : 'bad', file: file.name, problem });
  }
  for (const chain of brokenChains(files)) {
    found({ backup, status: 'gap', file: chain.first.name, problem: describeChain(chain) });
  }
}

async function snapshotProblem(
  { platform }: Context,
  source: BackupSource,
  { scratch, snapshot }: { readonly snapshot: SnapshotFile; readonly scratch: string },
): Promise<string | undefined> {
  const path = `${scratch}/snapshot.rdb`;
  const plan = { snapshot, changes: [], toSecond: undefined };
  const restore = new Restore(platform.disk, { ...source, plan });
  const failed = await outcome<undefined>((done) => restore.toFile(path, done));
  return failed?.message ?? rdbProblem(path);
}

function changesProblem(file: ChangesFile, bytes: Uint8Array | Failure): string | undefined {
  if (bytes instanceof Failure) return `${file.name}: ${bytes.message}`;
  return new ChangesScan(undefined).addFile(file, bytes)?.message;
}

/** A cluster's backup must have readable slot files that cover all slots. */
async function slotProblem(
  context: Context,
  sources: readonly BackupSource[],
): Promise<string | undefined> {
  const target = { second: undefined, named: undefined };
  const all = namesOneBackup(sources) ? [] : sources;
  const fitted = await outcome((done) => planCluster(all, target, done));
  if (fitted instanceof Failure && fitted.code === manyClustersCode) {
    context.report.warn('The destination holds several clusters, so their slots were not checked.');
  } else if (fitted instanceof Failure) return fitted.message;
  try {
    const shards: Shard[] = [];
    for (const source of sources.filter(isShard)) shards.push(await readShard(source));
    if (shards.length === 0 || namesOneBackup(sources)) return undefined;
    const parts = planShards(shards, undefined);
    return parts instanceof Failure ? parts.message : undefined;
  } catch (error) {
    if (error instanceof Failure) return error.message;
    throw error;
  }
}
