/**
 * Creates the members that a path lacks, for `json-auto-create-deep-paths`. Only the plain names at
 * the end of a path are created, below each object that the steps before them match.
 *
 * (1) A receiver needs no directive to repeat what Starling has created. A static path
 *     is sent as JSON.SET or JSON.MERGE. These are propagated only if they succeed, so a receiver
 *     always creates their paths. For any other path, the whole document is sent.
 * (2) Redis propagates every command unchanged, so the directive applies to what may come from it.
 *     It does not apply to Starling's own logs, which may be older than the directive's value.
 */
import { asciiLower } from '../../../../common/base/ascii.ts';
import type { Context } from '../../../engine/context.ts';
import { fail } from '../../../engine/reply-error.ts';
import { Budget, bytesPerStep } from '../budget.ts';
import { sizeOf } from '../editor.ts';
import { depthMax, limitErrors } from '../limits.ts';
import { Locations } from '../locations.ts';
import type { JsonNode } from '../node.ts';
import type { ParsedText } from '../parser.ts';
import { isStaticPath, type JsonPath } from '../path.ts';
import { selectAll } from '../selection.ts';
import { chars } from '../text.ts';
import { TextBuffer } from '../text-buffer.ts';
import { propagateDocument, type Targets } from './support.ts';

export interface Creation {
  readonly value: ParsedText;
  /** An upper bound on the bytes that it adds. */
  readonly growth: number;
  /** Adds the members. This invalidates nodes, but no `Locations`. */
  readonly create: () => void;
  /** Puts `created` between the results of the existing matches, once for each new value. */
  results<T>(existing: readonly T[], created: T): T[];
  /** Propagates a finished command that appends, inserts or increments. */
  propagate(): void;
}

/** See (2). Raft applies its log in a primary's session that is not counted. */
export function createsPaths({ engine, session }: Context): boolean {
  const value = engine.config.text('json-auto-create-deep-paths');
  if (value === '' || asciiLower(value) !== 'yes') return false;
  return session.carriesMemberTimes || (session.isPrimary && session.isCounted);
}

/** Returns undefined if nothing can be created. Otherwise `newValue` is called, and may throw. */
export function planCreation(
  ctx: Context,
  { editor, path }: Omit<Targets, 'matches'>,
  newValue: () => ParsedText,
  budget = new Budget(),
): Creation | undefined {
  const names = trailingNames(path);
  if (names.length === 0) return undefined;
  const steps = path.steps.slice(0, -names.length);
  const parents = selectAll(editor.root(), { ...path, steps }, budget);
  const nameBytes = names.reduce((sum, { length }) => sum + length + 3, 0);
  /** One entry for each match that the path will have. */
  const isNew: boolean[] = [];
  let depth = 0;
  const incomplete = new Locations(parents, (parent) => {
    const { found, node } = descend(parent, names);
    budget.spendSteps(found + nameBytes / bytesPerStep);
    const isMissing = found < names.length && node.kind === 'object';
    if (isMissing || found === names.length) isNew.push(isMissing);
    if (isMissing) depth = Math.max(depth, parent.depth + names.length);
    return isMissing;
  });
  if (depth === 0) return undefined;
  const value = newValue();
  if (depth + value.depth > depthMax) {
    return ctx.session.repeats ? undefined : fail(limitErrors.depth);
  }
  return {
    value,
    growth: isNew.filter(Boolean).length * (nameBytes + sizeOf(value)),
    create: () =>
      incomplete.deepestFirst((location) => {
        const { found, node } = descend(incomplete.find(editor, location), names);
        if (found === names.length || node.kind !== 'object') return;
        editor.addMember(node, names[found], nested(names.slice(found + 1), value));
      }),
    results(existing, created) {
      let next = 0;
      return isNew.map((is) => (is ? created : existing[next++]));
    },
    propagate() {
      const { args } = ctx;
      if (!isStaticPath(path)) return propagateDocument(ctx, 1);
      const text = value.bytes.subarray(value.start, value.end);
      ctx.propagateAs('JSON.SET', args.slice(1), args.slice(2), text);
    },
  };
}

/** Returns a document that has only `value`, at `path`, if that consists of plain names. */
export function documentWith(path: JsonPath, value: ParsedText): ParsedText | undefined {
  const names = trailingNames(path);
  if (names.length < path.steps.length) return undefined;
  return names.length + value.depth > depthMax ? fail(limitErrors.depth) : nested(names, value);
}

function trailingNames({ steps }: JsonPath): Uint8Array[] {
  const first = steps.findLastIndex((step) => step.is !== 'names' || step.names.length > 1) + 1;
  return steps.slice(first).flatMap((step) => (step.is === 'names' ? step.names : []));
}

/** Follows `names` as far as they exist. */
function descend(parent: JsonNode, names: readonly Uint8Array[]) {
  let node = parent;
  let found = 0;
  for (; found < names.length && node.kind === 'object'; found++) {
    const member = node.member(names[found]);
    if (member === undefined) break;
    node = member;
  }
  return { found, node };
}

function nested(names: readonly Uint8Array[], value: ParsedText): ParsedText {
  const out = new TextBuffer();
  for (const name of names) {
    out.byte(chars.openObject);
    out.append(name, 0, name.length);
    out.byte(chars.colon);
  }
  out.text(value);
  out.ascii('}'.repeat(names.length));
  return { ...out.take(value.marks), depth: names.length + value.depth };
}
