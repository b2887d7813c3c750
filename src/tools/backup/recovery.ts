/**
 * Plans a restore: chooses the recovery point, and the snapshot and change files to read. There is
 * one plan for a single server, or one for each shard of a cluster.
 *
 * (1) A plan that ends before the requested point is an error, with two exceptions: the user passed
 *     `--allow-gaps`, or the server appears to have been idle since its last upload. In both cases
 *     the user is warned.
 */
import { setTimeout as delay } from 'node:timers/promises';
import { Failure } from '../../platform/failure.ts';
import { type RestorePlan, recoveryPointMs } from '../../services/backup/catalog.ts';
import { notFoundCode, type PlanBefore, planBefore } from '../../services/backup/latest-command.ts';
import type { CommandFilter } from '../../services/backup/segment.ts';
import {
  type BackupSource,
  gapAfter,
  gapCode,
  idleMsMax,
  planFor,
  pointText,
  secondText,
  severalBackups,
} from '../../services/backup/source.ts';
import { targetSecond } from '../../services/backup/target-time.ts';
import { type Context, openSources } from './context.ts';
import { KeySelection } from './key-selection.ts';
import { outcome, refusal, required } from './outcome.ts';
import { totalSize } from './report.ts';
import { isShard, ownersAt, planShards, readShard, type Shard } from './shards.ts';

/** The part of a restore that comes from the backup of one server or one shard. */
export interface Part {
  readonly source: BackupSource;
  readonly plan: RestorePlan;
  readonly before?: CommandFilter;
  readonly pointMs: number;
  /** The slots whose keys are restored; absent outside a cluster. */
  readonly slots?: ReadonlySet<number>;
}

/**
 * Changes are usually uploaded within this time. If less time has passed since the requested
 * recovery point, the restore waits for the upload.
 */
const uploadMs = 7000;
const pollMs = 1000;
/**
 * If several shards ran the `--before` command within this many seconds of each other, the matches
 * count as one command that was sent to the whole cluster.
 */
const incidentSeconds = 60;

export async function planRecovery(context: Context): Promise<readonly Part[]> {
  const { options, platform } = context;
  const second = required(targetSecond(platform.clock, options.to));
  const startSecond = Math.floor(platform.clock.nowMs() / 1000);
  const sources = await sourcesReaching(context, second);
  try {
    return await planParts(context, sources, second);
  } catch (error) {
    const isNotFound = error instanceof Failure && error.code === notFoundCode;
    const liveSinceMs = startSecond * 1000 - idleMsMax;
    const isLive = sources.some(({ files }) => files.some(({ atMs }) => atMs > liveSinceMs));
    if (!isNotFound || !isLive || second !== undefined) throw error;
    // The `--before` command may be too recent to have been uploaded. Wait and search again.
    return planParts(context, await sourcesReaching(context, startSecond), second);
  }
}

async function planParts(
  context: Context,
  sources: readonly BackupSource[],
  second: number | undefined,
): Promise<readonly Part[]> {
  const { options } = context;
  const shardSources = sources.filter(isShard);
  const isCluster =
    shardSources.length > 0 && options.into !== '' && !namesOneBackup(context, sources);
  if (isCluster) return planCluster(context, shardSources, second);
  if (shardSources.length > 1) {
    const { message } = severalBackups(options.destination, sources);
    throw refusal(`Use --into to restore a whole cluster. ${message}`);
  }
  if (sources.length > 1) throw severalBackups(options.destination, sources);
  const [source] = sources;
  if (options.before === '') return [partAt(context, source, second)];
  return [partBefore(context, source, required(await search(context, source, second)))];
}

/**
 * Returns true if the destination is the backup directory of one server, rather than the parent of
 * such directories.
 */
export function namesOneBackup({ options }: Context, sources: readonly BackupSource[]): boolean {
  const name = options.destination.split(/[\\/]/).findLast((part) => part !== '');
  return sources.length === 1 && name === sources[0].directory;
}

/**
 * Lists the backups in the destination. Repeats the listing for as long as the changes made in
 * `second` may still be uploading.
 */
async function sourcesReaching(
  context: Context,
  second: number | undefined,
): Promise<readonly BackupSource[]> {
  const endMs = ((second ?? Number.NEGATIVE_INFINITY) + 1) * 1000;
  for (;;) {
    const sources = await openSources(context);
    const leftMs = endMs + uploadMs - context.platform.clock.nowMs();
    const isReached = sources.every(({ files }) => files.some(({ atMs }) => atMs >= endMs));
    if (second === undefined || isReached || leftMs <= 0) return sources;
    if (leftMs > 2 * uploadMs) throw refusal(`${secondText(second)} is in the future`);
    context.report.progress('Waiting for the latest changes to be uploaded');
    await delay(pollMs);
  }
}

function partAt(context: Context, source: BackupSource, second: number | undefined): Part {
  const { files, directory } = source;
  let plan = planFor(files, second);
  if (plan instanceof Failure) {
    acceptGap(context, directory, plan);
    plan = required(planFor(files, second, true));
  } else if (second !== undefined && plan.toSecond === undefined) {
    const end = pointText(recoveryPointMs(plan));
    context.report.warn(
      `${directory}: the change log ends at ${end}. ` +
        `The data is the same at ${secondText(second)} ` +
        'only if the server was idle in between.',
    );
  }
  return { source, plan, pointMs: recoveryPointMs(plan) };
}

/** Throws the failure unless it is a gap and the user accepts gaps. */
function acceptGap({ options, report }: Context, directory: string, failure: Failure): void {
  const { code } = failure;
  const message = `${directory}: ${failure.message}`;
  if (code !== gapCode) throw new Failure(code, message);
  if (options.allowsGaps) report.warn(message);
  else throw new Failure(code, `${message}. Use --allow-gaps to restore the data before the gap.`);
}

function filterOf({ options }: Context): CommandFilter {
  const selection = KeySelection.of(options);
  const isKey = selection && ((key: string) => selection.has(key));
  return { name: options.before, isKey, database: options.database };
}

function search(
  context: Context,
  source: BackupSource,
  toSecond: number | undefined,
): Promise<PlanBefore | Failure> {
  const changes = source.files.filter(({ is }) => is === 'changes');
  const watched = context.report.watching(source, 'Searching', totalSize(changes));
  return outcome((done) => planBefore(watched, { ...filterOf(context), toSecond }, done));
}

function partBefore(context: Context, source: BackupSource, plan: PlanBefore): Part {
  const pointMs = plan.commandSecond * 1000;
  checkSearched(context, source, { fromMs: pointMs, toSecond: plan.toSecond });
  return { source, plan, before: filterOf(context), pointMs };
}

/**
 * Checks for a gap in the change log after `fromMs`. Such a gap could hide a more recent occurrence
 * of the `--before` command than the one that was found.
 */
function checkSearched(
  context: Context,
  { files, directory }: BackupSource,
  { fromMs, toSecond }: { readonly fromMs: number; readonly toSecond: number | undefined },
): void {
  const gap = gapAfter(files, fromMs, toSecond);
  if (gap !== undefined) acceptGap(context, directory, gap);
}

async function planCluster(
  context: Context,
  sources: readonly BackupSource[],
  second: number | undefined,
): Promise<Part[]> {
  const shards: Shard[] = [];
  for (const source of sources) shards.push(await readShard(source));
  const found =
    context.options.before === '' ? undefined : await searchAll(context, sources, second);
  const first = found && Math.min(...[...found.values()].map((plan) => plan.commandSecond));
  // A shard that did not run the `--before` command is restored to the last whole second before any
  // shard ran it.
  const at = first === undefined ? second : first - 1;
  const owners = required(first === undefined ? planShards(shards, at) : ownersAt(shards, first));
  const selection = KeySelection.of(context.options);
  return sources.flatMap((source) => {
    const slots = owners.find(({ directory }) => directory === source.directory)?.slots;
    if (slots === undefined || selection?.mayBeIn(slots) === false) return [];
    const plan = found?.get(source);
    if (plan !== undefined) return [{ ...partBefore(context, source, plan), slots }];
    if (first !== undefined)
      checkSearched(context, source, { fromMs: first * 1000, toSecond: second });
    return [{ ...partAt(context, source, at), slots }];
  });
}

/**
 * Searches all shards for the last occurrence of the `--before` command. Returns a plan for each
 * shard that ran the command within `incidentSeconds` of that occurrence. Throws if no shard ran
 * the command.
 */
async function searchAll(
  context: Context,
  sources: readonly BackupSource[],
  second: number | undefined,
): Promise<ReadonlyMap<BackupSource, PlanBefore>> {
  const found: [BackupSource, PlanBefore][] = [];
  for (const source of sources) {
    const plan = await search(context, source, second);
    if (plan instanceof Failure && plan.code === notFoundCode) continue;
    found.push([source, required(plan)]);
  }
  if (found.length === 0) {
    throw new Failure(
      notFoundCode,
      `No matching ${context.options.before} command was found in any shard`,
    );
  }
  const last = Math.max(...found.map(([, plan]) => plan.commandSecond));
  return new Map(found.filter(([, plan]) => plan.commandSecond >= last - incidentSeconds));
}

/** Describes the recovery point, for example `2026-12-21T14:02:59Z, just before FLUSHALL`. */
export function describePoint({ before, pointMs }: Part): string {
  return pointText(pointMs) + (before === undefined ? '' : `, just before ${before.name}`);
}
