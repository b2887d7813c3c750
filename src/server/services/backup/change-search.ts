/**
 * Searches the change log for changes of some kind, and plans a restore to just before each of
 * them. The log is searched one section at a time. A section has the files between two snapshots.
 *
 * (1) The ID of a change consists of its file's stream ID and number, and the offset of its unit in
 *     that file. Files never change, so an ID stays valid while more changes are uploaded.
 * (2) Around a handover, several servers upload the same changes. The search follows one chain of
 *     files for as long as it lasts, so it sees each change once.
 */

import { assert } from '../../../common/base/assert.ts';
import { type Done, Failure } from '../../../common/platform/failure.ts';
import { type RestorePlan, type Span, spansOf } from './catalog.ts';
import type { ChangesFile } from './names.ts';
import { ChangesScan, type LoggedCommand } from './segment.ts';
import type { BackupSource } from './source.ts';
import { readFiles } from './transfer/read-ahead.ts';

const wordsMax = 8;
const wordBytesMax = 64;
const idPattern = /^([0-9a-f]{8})-(\d{1,15})-\d{1,15}$/;

/** A command in the change log. */
export interface Change {
  readonly file: ChangesFile;
  /** The offset in `file` of the command's unit: the command itself, or its transaction. */
  readonly unitAt: number;
  readonly second: number;
  readonly database: number;
  /** The command's name and arguments, abbreviated with `...` if there is much text. */
  readonly words: readonly string[];
}

export interface FoundChange extends Change {
  /** Restores the data as it was just before the change's unit. */
  readonly plan: RestorePlan;
}

/**
 * Receives the commands of a section in order, and returns the change that a command reveals, if
 * any. That is usually `changeAt(file, command)`, but can be an earlier command of the section.
 */
export type Matcher = (file: ChangesFile, command: LoggedCommand) => Change | undefined;

export interface ChangeSearch {
  readonly newMatcher: () => Matcher;
  /** Wraps a section's matcher in one that depends on other files. */
  readonly refine?:
    | ((matcher: Matcher, section: SectionStart, done: Done<Matcher>) => void)
    | undefined;
  /** The maximum number of changes to return. */
  readonly count: number;
  /** Changes after this second are ignored. */
  readonly toSecond?: number | undefined;
  /** If set, the first changes from this second on are wanted instead of the most recent. */
  readonly sinceSecond?: number | undefined;
}

export interface SectionStart {
  /** Restores the data as it was before the section's first file. */
  readonly plan: RestorePlan;
  /** The time of the section's last file. */
  readonly endMs: number;
}

interface Section {
  readonly changes: ChangesFile[];
  /** Later changes belong to another chain. */
  readonly toSecond: number;
}

/** Returns the matching changes, oldest first. */
export function findChanges(
  source: BackupSource,
  search: ChangeSearch,
  done: Done<readonly FoundChange[]>,
): void {
  const { count, sinceSecond, toSecond = Number.POSITIVE_INFINITY } = search;
  const spans = spansOf(source.files).filter(
    ({ snapshot }) => snapshot.atMs < (toSecond + 1) * 1000,
  );
  const sections = sectionsOf(spans, (sinceSecond ?? 0) * 1000);
  const isForward = sinceSecond !== undefined;
  const next = (found: readonly Change[]): void => {
    const section = isForward ? sections.shift() : sections.pop();
    if (section === undefined || found.length === count) {
      done(found.map((one) => withPlan(spans, one)));
      return;
    }
    const limits = { count: count - found.length, toSecond: Math.min(toSecond, section.toSecond) };
    const scan: Done<Matcher> = (matcher) => {
      if (matcher instanceof Failure) {
        done(matcher);
        return;
      }
      scanFiles(source, { ...search, ...section, ...limits, newMatcher: () => matcher }, (more) => {
        if (more instanceof Failure) done(more);
        else next(isForward ? [...found, ...more] : [...more, ...found]);
      });
    };
    if (search.refine === undefined) scan(search.newMatcher());
    else search.refine(search.newMatcher(), startOf(spans, section, toSecond), scan);
  };
  next([]);
}

/** Finds the change with this ID; see (1). Returns no change if it cannot be restored. */
export function findChangeById(
  source: BackupSource,
  id: string,
  done: Done<readonly FoundChange[]>,
): void {
  const isWanted = (file: ChangesFile): boolean => id.startsWith(idPrefix(file));
  const span = spansOf(source.files).findLast(({ changes }) => changes.some(isWanted));
  const file = span?.changes.find(isWanted);
  if (span === undefined || file === undefined) {
    done([]);
    return;
  }
  const unitAt = Number(id.slice(idPrefix(file).length));
  const matcher: Matcher = (_, command) =>
    command.unitAt === unitAt && !isFraming(command) ? changeAt(file, command) : undefined;
  scanFiles(source, { changes: [file], count: 1, newMatcher: () => matcher }, (found) =>
    done(found instanceof Failure ? found : found.map((one) => withPlan([span], one))),
  );
}

export function changeId({ file, unitAt }: Change): string {
  return idPrefix(file) + unitAt;
}

export function isChangeId(text: string): boolean {
  return idPattern.test(text);
}

function idPrefix({ number, stream }: ChangesFile): string {
  return `${stream.split('.')[0]}-${number}-`;
}

/** Returns true for the commands that structure the log but change nothing. */
export function isFraming({ name }: LoggedCommand): boolean {
  return name === 'multi' || name === 'exec' || name === 'select';
}

export function changeAt(file: ChangesFile, command: LoggedCommand): Change {
  const { count, database, second, unitAt } = command;
  const words = Array.from({ length: Math.min(count, wordsMax) }, (_, i) => {
    const word = command.argument(i, wordBytesMax + 1);
    return word.length > wordBytesMax ? `${word.slice(0, wordBytesMax)}...` : word;
  });
  return { file, unitAt, second, database, words: count > wordsMax ? [...words, '...'] : words };
}

/** The plan is made on demand, because it can have as many files as the whole backup. */
function withPlan(spans: readonly Span[], change: Change): FoundChange {
  let plan: RestorePlan | undefined;
  return {
    ...change,
    get plan() {
      plan ??= planBefore(spans, change);
      return plan;
    },
  };
}

function startOf(spans: readonly Span[], { changes }: Section, toSecond: number): SectionStart {
  const { changes: files, snapshot } = planBefore(spans, { file: changes[0], unitAt: 0 });
  return {
    plan: { snapshot, changes: files.slice(0, -1), toSecond: undefined },
    endMs: Math.min(changes[changes.length - 1].atMs, toSecond * 1000),
  };
}

function planBefore(
  spans: readonly Span[],
  { file, unitAt }: Pick<Change, 'file' | 'unitAt'>,
): RestorePlan {
  const span = spans.findLast(({ changes }) => changes.includes(file));
  assert(span !== undefined, 'change search: a searched file belongs to a span');
  const changes = span.changes.slice(0, span.changes.indexOf(file) + 1);
  return { snapshot: span.snapshot, changes, toSecond: undefined, stopAt: unitAt };
}

function scanFiles(
  source: BackupSource,
  search: ChangeSearch & { readonly changes: readonly ChangesFile[] },
  done: Done<readonly Change[]>,
): void {
  const { changes, count, sinceSecond, toSecond } = search;
  const matcher = search.newMatcher();
  const reader = readFiles(source, changes);
  let found: Change[] = [];
  let index = 0;
  const hasEnough = (): boolean => sinceSecond !== undefined && found.length === count;
  const scan = new ChangesScan(toSecond, (command) => {
    const change = hasEnough() ? undefined : matcher(changes[index], command);
    if (change === undefined || change.second < (sinceSecond ?? 0)) return;
    if (found.push(change) > 2 * count) found = found.slice(-count);
  });
  const next = (): void => {
    if (index === changes.length || scan.isOver || hasEnough()) {
      done(found.slice(-count));
      return;
    }
    reader.next((bytes) => {
      const fault = bytes instanceof Failure ? bytes : scan.addFile(changes[index], bytes);
      index++;
      if (fault === undefined) next();
      else done(fault);
    });
  };
  next();
}

/** Returns the sections that have files from `sinceMs` on, in order; see (2). */
function sectionsOf(spans: readonly Span[], sinceMs: number): Section[] {
  let untilMs = Number.NEGATIVE_INFINITY;
  const chains = spans.filter((span) => {
    const isFurther = span.changes.length > 0 && span.untilMs > untilMs;
    if (isFurther) untilMs = span.untilMs;
    return isFurther;
  });
  const sections: Section[] = [];
  for (const [i, { changes }] of chains.entries()) {
    const endMs = chains.at(i + 1)?.snapshot.atMs ?? Number.POSITIVE_INFINITY;
    const taken = chains.at(i + 1)?.changes[0];
    let sectionEndMs = Number.NEGATIVE_INFINITY;
    for (const file of changes) {
      if (file === taken) break;
      if (file.atMs < sinceMs) continue;
      if (file.atMs > sectionEndMs) {
        const following = spans.find(({ snapshot }) => snapshot.atMs >= file.atMs);
        sectionEndMs = following?.snapshot.atMs ?? Number.POSITIVE_INFINITY;
        sections.push({ changes: [], toSecond: Math.floor(endMs / 1000) });
      }
      sections[sections.length - 1].changes.push(file);
      if (file.atMs >= endMs) break;
    }
  }
  return sections;
}
