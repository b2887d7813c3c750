/**
 * Plans a restore: chooses the recovery point, and the snapshot and change files to read. There is
 * one plan for a single server, or one for each shard of a cluster.
 *
 * (1) A plan that ends before the requested point is an error, with two exceptions: the user passed
 *     `--allow-gaps`, or the server appears to have been idle since its last upload. In both cases
 *     the user is warned.
 */
import { Failure } from '../../common/platform/failure.ts';
import { type RestorePlan, recoveryPointMs } from '../../server/services/backup/catalog.ts';
import {
  type Change,
  type FoundChange,
  isChangeId,
} from '../../server/services/backup/change-search.ts';
import {
  type ClusterRestore,
  type ClusterTarget,
  planCluster as fitShards,
} from '../../server/services/backup/cluster/shard-plan.ts';
import { ambiguityOf } from '../../server/services/backup/history/ambiguity.ts';
import {
  type BackupSource,
  gapAfter,
  gapCode,
  isRaftShard,
  logEndText,
  planFor,
  pointText,
  secondText,
  severalBackups,
} from '../../server/services/backup/source.ts';
import { refusal, required } from '../client/refusal.ts';
import { findBefore, notFound } from './before.ts';
import type { Context } from './context.ts';
import { KeySelection } from './key-selection.ts';
import { outcome } from './outcome.ts';
import { commandText } from './report.ts';
import { isShard, ownersAt, planShards, readShard, type Shard } from './shards.ts';
import { SlotMoves } from './slot-moves.ts';
import { awaitTarget, type ListedBackup } from './uploads.ts';

/** The part of a restore that comes from the backup of one server or one shard. */
export interface Part {
  readonly source: BackupSource;
  readonly plan: RestorePlan;
  /** The value of `--before`, and the change that it was found to name. */
  readonly before?: { readonly typed: string; readonly change: Change; readonly isFirst: boolean };
  readonly pointMs: number;
  /** The slots whose keys are restored; absent outside a cluster. */
  readonly slots?: ReadonlySet<number>;
}

/**
 * If several shards ran the `--before` command within this many seconds of each other, the matches
 * count as one command that was sent to the whole cluster.
 */
const incidentSeconds = 60;

export async function planRecovery(context: Context): Promise<readonly Part[]> {
  const { options } = context;
  const { second, sources } = await awaitTarget(context, isSearch(context));
  required(ambiguityOf(sources));
  if (sources.some(isRaftShard)) {
    const parts = await planRaftCluster(context, sources, second);
    if (parts !== undefined) return parts;
  }
  if (options.shard !== '') throw refusal('--shard needs the backup of a cluster of Raft groups');
  const shardSources = sources.filter(isShard);
  const isCluster = shardSources.length > 0 && options.into !== '' && !namesOneBackup(sources);
  if (isCluster) return planCluster(context, shardSources, second);
  if (shardSources.length > 1) {
    const { message } = severalBackups(options.destination, sources);
    throw refusal(`Use --into to restore a whole cluster. ${message}`);
  }
  if (sources.length > 1) throw severalBackups(options.destination, sources);
  const [source] = sources;
  if (options.before === '') return [partAt(context, source, second)];
  const moves = new SlotMoves(sources);
  const found = await findBefore(context, source, { moves, toSecond: second });
  if (found === undefined) throw notFound(context, sources);
  checkSearched(context, source, { fromMs: found.second * 1000, toSecond: second });
  return [partBefore(context, source, found)];
}

/** Returns true if the recovery point depends on which command in the log is the last match. */
function isSearch({ options }: Context): boolean {
  return options.before !== '' && !isChangeId(options.before);
}

/**
 * Returns true if the destination is the backup directory of one server, rather than the parent of
 * such directories.
 */
export function namesOneBackup(sources: readonly BackupSource[]): boolean {
  return sources.length === 1 && sources[0].parent !== undefined;
}

function partAt(context: Context, source: ListedBackup, second: number | undefined): Part {
  const { files, directory } = source;
  let plan = planFor(files, second);
  if (plan instanceof Failure) {
    acceptGap(context, directory, plan);
    plan = required(planFor(files, second, true));
  } else if (plan.toSecond === undefined && (second !== undefined || source.reach !== 'complete')) {
    const end = pointText(recoveryPointMs(plan));
    const when = second === undefined ? 'now' : `at ${secondText(second)}`;
    context.report.warn(
      `${directory}: the change log ends at ${end}. ` +
        `The data is the same ${when} only if the server was idle in between.`,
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

function partBefore({ options }: Context, source: BackupSource, change: FoundChange): Part {
  const before = { typed: options.before, change, isFirst: options.since !== '' };
  return { source, plan: change.plan, before, pointMs: change.second * 1000 };
}

/**
 * Checks that the change log is complete from `fromMs` on. A gap, or changes that have not been
 * uploaded, could hide a more recent occurrence of the `--before` command than the one found.
 * With `--since`, it is the time before `fromMs` that must be complete.
 */
function checkSearched(
  context: Context,
  { directory, files, reach }: ListedBackup,
  { fromMs, toSecond }: { readonly fromMs: number; readonly toSecond: number | undefined },
): void {
  if (!isSearch(context)) return;
  const { options, report, sinceSecond } = context;
  const gap =
    sinceSecond === undefined
      ? gapAfter(files, fromMs, toSecond)
      : gapAfter(files, sinceSecond * 1000, fromMs / 1000 - 1);
  if (gap !== undefined) acceptGap(context, directory, gap);
  if (gap !== undefined || reach === 'complete' || sinceSecond !== undefined) return;
  const end = logEndText(files);
  const missed = `the change log ends at ${end}, so a later ${options.before} would not be found`;
  if (reach === 'silent' || options.allowsGaps) report.warn(`${directory}: ${missed}.`);
  else {
    const advice = 'Request a snapshot to upload the changes now, and then add --allow-gaps';
    throw refusal(`${directory}: ${missed}. The next upload is minutes away. ${advice}.`);
  }
}

async function planCluster(
  context: Context,
  sources: readonly ListedBackup[],
  second: number | undefined,
): Promise<Part[]> {
  const shards: Shard[] = [];
  for (const source of sources) shards.push(await readShard(source));
  const found =
    context.options.before === '' ? undefined : await searchAll(context, sources, second);
  const first = found && Math.min(...[...found.values()].map((change) => change.second));
  // A shard that did not run the `--before` command is restored to the last whole second before any
  // shard ran it.
  const at = first === undefined ? second : first - 1;
  const owners = required(first === undefined ? planShards(shards, at) : ownersAt(shards, first));
  const selection = KeySelection.of(context.options);
  return sources.flatMap((source) => {
    const slots = owners.find(({ directory }) => directory === source.directory)?.slots;
    if (slots === undefined || selection?.mayBeIn(slots) === false) return [];
    const change = found?.get(source);
    if (first !== undefined) {
      const fromMs = (change?.second ?? first) * 1000;
      checkSearched(context, source, { fromMs, toSecond: second });
    }
    if (change !== undefined) return [{ ...partBefore(context, source, change), slots }];
    return [{ ...partAt(context, source, at), slots }];
  });
}

/** Returns undefined if the backup is to be restored as that of a single server. */
async function planRaftCluster(
  context: Context,
  listed: readonly ListedBackup[],
  second: number | undefined,
): Promise<Part[] | undefined> {
  const { options, report } = context;
  const [{ directory, parent }] = listed;
  if (options.into === '') {
    if (listed.length > 1) {
      const { message } = severalBackups(options.destination, listed);
      throw refusal(`Use --into to restore a whole cluster. ${message}`);
    }
    report.warn(
      `${directory} is the backup of one shard. During a move it also has keys of slots that it does not own.`,
    );
    return undefined;
  }
  const named = parent === undefined ? undefined : directory;
  const whole = { ...context, options: { ...options, destination: parent ?? '' } };
  const all = parent === undefined ? listed : (await awaitTarget(whole, isSearch(context))).sources;
  const planAt = async (target: ClusterTarget): Promise<ClusterRestore | undefined> =>
    required(await outcome<ClusterRestore | undefined>((done) => fitShards(all, target, done)));
  const shard = options.shard || undefined;
  let cluster = await planAt({ second, named, shard });
  if (cluster === undefined) return undefined;
  let found: ReadonlyMap<BackupSource, FoundChange> | undefined;
  if (options.before !== '') {
    const searched = all.filter((one) => cluster?.shards.some(({ source }) => source === one));
    found = await searchAll(context, searched, second);
    const first = Math.min(...[...found.values()].map((change) => change.second));
    for (const source of searched) {
      const fromMs = (found.get(source)?.second ?? first) * 1000;
      checkSearched(context, source, { fromMs, toSecond: second });
    }
    const plans = new Map([...found].map(([source, { plan }]) => [source.directory, plan]));
    cluster = await planAt({ second: first - 1, named, shard, plans });
    if (cluster === undefined) return undefined;
  }
  for (const warning of cluster.warnings) report.warn(warning);
  const selection = KeySelection.of(options);
  return cluster.shards.flatMap(({ gap, plan, source, slots: owned }): Part[] => {
    const slots = new Set(owned);
    const change = found?.get(source);
    if (selection?.mayBeIn(slots) === false) return [];
    if (gap !== undefined) acceptGap(context, source.directory, gap);
    if (change?.plan === plan) return [{ ...partBefore(context, source, change), slots }];
    return [{ source, plan, pointMs: recoveryPointMs(plan), slots }];
  });
}

/**
 * Searches all shards for the last occurrence of the `--before` command. Returns the match of each
 * shard that ran the command within `incidentSeconds` of that occurrence. Throws if no shard ran
 * the command. With `--since`, each shard's first match counts.
 */
export async function searchAll(
  context: Context,
  sources: readonly BackupSource[],
  second: number | undefined,
): Promise<ReadonlyMap<BackupSource, FoundChange>> {
  const found: [BackupSource, FoundChange][] = [];
  const moves = new SlotMoves(sources);
  for (const source of sources) {
    const change = await findBefore(context, source, { moves, toSecond: second });
    if (change !== undefined) found.push([source, change]);
  }
  if (found.length === 0) throw notFound(context, sources);
  const last = Math.max(...found.map(([, change]) => change.second));
  const fromSecond = context.sinceSecond ?? last - incidentSeconds;
  const incident = found.filter(([, change]) => change.second >= fromSecond);
  const first = Math.min(...incident.map(([, change]) => change.second));
  // A shard must not be restored past a migration that the other shard is restored to before.
  const followsMove = ([source, change]: (typeof found)[number]): boolean =>
    change.second > first &&
    [...moves.secondsOf(source)].some((moved) => moved >= first && moved <= change.second);
  return new Map(incident.filter((match) => !followsMove(match)));
}

/** Describes the recovery point, for example `2026-12-21T14:02:59Z, just before FLUSHALL`. */
export function describePoint({ before, pointMs }: Part): string {
  if (before === undefined) return pointText(pointMs);
  const { change, isFirst, typed } = before;
  const what = isFirst || isChangeId(typed) ? commandText(change.words) : typed;
  return `${pointText(pointMs)}, just before ${what}`;
}
