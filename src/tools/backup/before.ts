/**
 * Finds the change that `restore --before` names, by its ID or as an occurrence of a command: the
 * last, or the first since some time.
 *
 * (1) The log does not show which command a client sent. The user is warned whenever the match may
 *     stand for another command, or a later change may stand for the named one.
 */
import { asciiLower } from '../../common/base/ascii.ts';
import { Failure } from '../../common/platform/failure.ts';
import {
  type Change,
  changeId,
  type FoundChange,
  findChangeById,
  findChanges,
  isChangeId,
  type Matcher,
} from '../../server/services/backup/change-search.ts';
import {
  type BackupSource,
  isRaftShard,
  logEndText,
  pointText,
  secondText,
} from '../../server/services/backup/source.ts';
import { required } from '../client/refusal.ts';
import type { Context } from './context.ts';
import { KeySelection } from './key-selection.ts';
import { commandMatchers } from './matchers.ts';
import { outcome } from './outcome.ts';
import { dropsIndex, resemblesMigration, runsOtherCommands } from './replicated-forms.ts';
import { commandText } from './report.ts';
import type { SlotMoves } from './slot-moves.ts';

const lookBackSeconds = 60;
const advice = 'starling-backup changes lists the changes of a key, with IDs for --before.';

export async function findBefore(
  { options, report, sinceSecond }: Context,
  source: BackupSource,
  { moves, toSecond }: { readonly moves: SlotMoves; readonly toSecond: number | undefined },
): Promise<FoundChange | undefined> {
  const { before } = options;
  type Found = readonly FoundChange[];
  if (isChangeId(before)) {
    return required(await outcome<Found>((done) => findChangeById(source, before, done))).at(0);
  }
  const refine = resemblesMigration(nameOf(before)) ? moves.skipping(source) : undefined;
  const find = async (
    newMatcher: () => Matcher,
    period = { sinceSecond, toSecond },
  ): Promise<FoundChange | undefined> => {
    const watched = report.searching(source);
    const search = { newMatcher, refine, count: 1, ...period };
    return required(await outcome<Found>((done) => findChanges(watched, search, done))).at(0);
  };
  const matchers = commandMatchers(before, options);
  const usual = await find(matchers.usual);
  const exceptional = matchers.exceptional && (await find(matchers.exceptional));
  const found = usual ?? exceptional;
  if (sinceSecond !== undefined) {
    const earlier = await find(matchers.usual, {
      sinceSecond: sinceSecond - lookBackSeconds,
      toSecond: sinceSecond - 1,
    });
    if (earlier !== undefined) {
      const hint = 'If it belongs to the incident, give an earlier time.';
      report.warn(`${source.directory}: ${describe(earlier)} is just before --since. ${hint}`);
    }
  }
  // Outside Raft mode, a client's deletion during a migration is skipped too.
  const skipped = [...moves.secondsOf(source)]
    .filter((second) => second >= (sinceSecond ?? found?.second ?? 0))
    .sort((a, b) => a - b);
  if (skipped.length > 0 && !isRaftShard(source)) {
    const period = `from ${secondText(skipped[0])} to ${secondText(skipped[skipped.length - 1])}`;
    report.warn(`${source.directory}: ignoring deletions in migrating slots ${period}. ${advice}`);
  }
  if (found === undefined) return undefined;
  const [typed, logged] = [nameOf(before), asciiLower(found.words[0])];
  if (typed !== logged && !dropsIndex(typed)) {
    report.warn(`${source.directory}: taking ${describe(found)} for ${before}. ${advice}`);
  }
  const isLast = sinceSecond === undefined;
  if (
    exceptional !== undefined &&
    exceptional !== found &&
    isLater(exceptional, found) === isLast
  ) {
    const order = isLast ? 'later' : 'earlier';
    const other = `the ${order} ${describe(exceptional)} could also stand for ${before}`;
    report.warn(`${source.directory}: ${other}. If so, use --before ${changeId(exceptional)}.`);
  }
  return found;
}

export function notFound({ options }: Context, sources: readonly BackupSource[]): Failure {
  const { before } = options;
  const hasSelection = KeySelection.of(options) !== undefined;
  const isCluster = sources.length > 1;
  const since = options.since === '' ? '' : ` since ${options.since}`;
  const command = `${before} command${hasSelection ? ' for the selected keys' : ''}${since}`;
  const what = isChangeId(before)
    ? `restorable change with the ID ${before}`
    : `${isCluster ? 'matching ' : ''}${command}`;
  const where = isCluster ? 'in any shard' : searchedPeriod(sources[0]);
  const needsKeys = runsOtherCommands(nameOf(before)) && !hasSelection;
  const hint = needsKeys ? 'The log has only the commands that it ran. ' : '';
  return new Failure('ENOCOMMAND', `No ${what} was found ${where}. ${hint}${advice}`);
}

function searchedPeriod({ files }: BackupSource): string {
  const first = files.find(({ is }) => is === 'snapshot');
  if (first === undefined) return 'because the backup has no snapshot';
  return `after the snapshot of ${pointText(first.atMs)}. The backup ends at ${logEndText(files)}`;
}

function nameOf(typed: string): string {
  return asciiLower(typed.trim().split(/[ |]/)[0]);
}

function describe({ second, words }: Change): string {
  return `${commandText(words)} at ${secondText(second)}`;
}

function isLater(one: Change, other: Change): boolean {
  const { atMs, number } = one.file;
  return (atMs - other.file.atMs || number - other.file.number || one.unitAt - other.unitAt) > 0;
}
