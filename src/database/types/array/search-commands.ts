/**
 * ARSCAN returns all elements in a range of indexes. ARGREP returns those that match predicates.
 *
 * (1) The time to match an element is at most proportional to the element's length times the
 *     pattern's length.
 * (2) All regular expressions of a command share one work budget. The command fails if the budget
 *     runs out.
 */
import { globMatch } from '../../../common/base/glob.ts';
import { addIntegers, type Integer } from '../../../common/base/integer.ts';
import { TextFinder } from '../../../common/base/text-finder.ts';
import { Element } from '../../../storage/structures/element.ts';
import { replyElement } from '../../commands/reply-element.ts';
import type { Args } from '../../engine/args.ts';
import type { Context } from '../../engine/context.ts';
import { fail, replyErrors, wrongArity } from '../../engine/reply-error.ts';
import { indexAt, readArray, replyIndex } from './command-support.ts';
import { ArrayCursor } from './cursor.ts';
import { Budget, RegularExpression } from './regular-expression.ts';
import { arraysOf } from './tag.ts';

const predicatesMax = 250;
const expressionBytesMax = 2048;
const element = new Element();

/** Returns true if the value matches. */
type Predicate = (bytes: Uint8Array, start: number, end: number) => boolean;

interface Search {
  readonly predicates: readonly Predicate[];
  /** The work budget shared by all regular expressions. */
  readonly effort: Budget;
  readonly needsAll: boolean;
  readonly withValues: boolean;
  readonly limit: number;
}

/** ARSCAN key start end [LIMIT count] */
export function arscan(ctx: Context): void {
  const { args } = ctx;
  const from = indexAt(args, 2);
  const to = indexAt(args, 3);
  let limit = Number.POSITIVE_INFINITY;
  if (args.count === 6) limit = args.is(4, 'limit') ? limitAt(args, 5) : fail(replyErrors.syntax);
  else if (args.count !== 4) fail(wrongArity('arscan'));
  replyFound(ctx, from, to, { limit, withValues: true, fits: () => true });
}

function limitAt(args: Args, at: number): number {
  const limit = args.integer(at);
  return limit > 0 ? limit : fail('ERR LIMIT must be positive');
}

/**
 * ARGREP key start end (EXACT text | MATCH text | GLOB pattern | RE expression) ... [AND | OR]
 * [LIMIT count] [WITHVALUES] [NOCASE]
 */
export function argrep(ctx: Context): void {
  const { args } = ctx;
  const from = boundAt(args, 2);
  const to = boundAt(args, 3);
  const { effort: budget, limit, needsAll, predicates, withValues } = readSearch(args);
  const fits = ({ bytes, end, start }: Element): boolean => {
    const isFitting = (predicate: Predicate) => predicate(bytes, start, end);
    const isFound = needsAll ? predicates.every(isFitting) : predicates.some(isFitting);
    if (budget.isExhausted) {
      fail('ERR the regular expression is too expensive to evaluate, use a smaller range');
    }
    return isFound;
  };
  replyFound(ctx, from, to, { limit, withValues, fits });
}

/**
 * Parses one end of a range. `-` means index 0. `+` means the array's last index, and is returned
 * as undefined.
 */
function boundAt(args: Args, at: number): Integer | undefined {
  if (args.is(at, '-')) return 0;
  return args.is(at, '+') ? undefined : indexAt(args, at);
}

function replyFound(
  ctx: Context,
  from: Integer | undefined,
  to: Integer | undefined,
  {
    fits,
    limit,
    withValues,
  }: {
    readonly limit: number;
    readonly withValues: boolean;
    readonly fits: (element: Element) => boolean;
  },
): void {
  const { keyspace, reply } = ctx;
  const root = readArray(ctx);
  if (root === 0) {
    reply.array(0);
    return;
  }
  const cursor = new ArrayCursor(keyspace.arena);
  const last = addIntegers(arraysOf(keyspace.values).length(root), -1);
  const mark = reply.mark();
  const gap = reply.deferArray();
  let found = 0;
  cursor.begin(root, from ?? last, to ?? last);
  try {
    while (found < limit && !reply.isOverflown && cursor.next()) {
      cursor.read(element);
      if (!fits(element)) continue;
      if (withValues) reply.array(2);
      replyIndex(reply, cursor.index);
      if (withValues) replyElement(reply, element);
      found++;
    }
  } catch (error) {
    reply.rewind(mark);
    throw error;
  }
  reply.closeArray(gap, found);
}

// Arguments.

function readSearch(args: Args): Search {
  const ignoresCase = hasWord(args, 'nocase');
  const predicates: Predicate[] = [];
  const budget = new Budget();
  const sources: number[] = [];
  let needsAll = false;
  let withValues = false;
  let limit = Number.POSITIVE_INFINITY;
  for (let i = 4; i < args.count; i++) {
    const hasNext = i + 1 < args.count;
    const kind = kinds.find((word) => args.is(i, word));
    if (kind !== undefined && hasNext) {
      if (predicates.length + sources.length === predicatesMax) {
        fail(`ERR too many predicates, maximum is ${predicatesMax}`);
      }
      i++;
      if (kind !== 're') predicates.push(predicateOf(args, i, kind, ignoresCase));
      else sources.push(checkedLength(args, i));
    } else if (args.is(i, 'limit') && hasNext) limit = limitAt(args, ++i);
    else if (args.is(i, 'withvalues')) withValues = true;
    else if (args.is(i, 'and') || args.is(i, 'or')) needsAll = args.is(i, 'and');
    else if (!args.is(i, 'nocase')) fail(replyErrors.syntax);
  }
  if (predicates.length + sources.length === 0) fail(replyErrors.syntax);
  for (const at of sources) {
    const expression = expressionOf(args, at, ignoresCase, budget);
    predicates.push((bytes, start, end) => expression.matches(bytes, start, end));
  }
  return { predicates, effort: budget, needsAll, withValues, limit };
}

const kinds = ['exact', 'match', 'glob', 're'] as const;

/** Returns true if `word` appears as an option, not as another option's argument. */
function hasWord(args: Args, word: string): boolean {
  for (let i = 4; i < args.count; i++) {
    if (args.is(i, word)) return true;
    if (args.is(i, 'limit') || kinds.some((kind) => args.is(i, kind))) i++;
  }
  return false;
}

function checkedLength(args: Args, at: number): number {
  if (args.length(at) <= expressionBytesMax) return at;
  return fail(`ERR regular expression is too long, maximum is ${expressionBytesMax} bytes`);
}

function predicateOf(
  args: Args,
  at: number,
  kind: 'exact' | 'match' | 'glob',
  ignoresCase: boolean,
): Predicate {
  const first = args.start(at);
  const last = args.end(at);
  if (kind === 'glob') {
    return (bytes, start, end) =>
      globMatch(args.bytes, first, last, bytes, start, end, ignoresCase);
  }
  const finder = new TextFinder(args.bytes, first, last, ignoresCase);
  if (kind === 'match') return (bytes, start, end) => finder.isIn(bytes, start, end);
  return (bytes, start, end) => end - start === last - first && finder.isIn(bytes, start, end);
}

function expressionOf(
  args: Args,
  at: number,
  ignoresCase: boolean,
  budget: Budget,
): RegularExpression {
  if (args.length(at) === 0) fail('ERR regular expression is empty');
  try {
    return new RegularExpression(args.copy(at), ignoresCase, budget);
  } catch (error) {
    if (!(error instanceof SyntaxError)) throw error;
    return fail(`ERR ${error.message}`);
  }
}
