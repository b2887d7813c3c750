/** JSON.SET, JSON.MSET and JSON.MERGE: the commands that create documents and members. */
import { asciiLower } from '../../../../common/base/ascii.ts';
import { encodings } from '../../../../storage/values/value.ts';
import type { Context } from '../../../engine/context.ts';
import { RequestBuilder } from '../../../engine/large-requests/request-builder.ts';
import { fail, replyErrors, wrongArity } from '../../../engine/reply-error.ts';
import { Budget, bytesPerStep } from '../budget.ts';
import { type JsonEditor, sizeOf } from '../editor.ts';
import { floatFormats, withFloatArrays } from '../floats.ts';
import { depthMax, documentBytesMax, limitErrors } from '../limits.ts';
import { Locations } from '../locations.ts';
import { mergePatch } from '../merge-patch.ts';
import { JsonNode } from '../node.ts';
import type { ParsedText } from '../parser.ts';
import { isStaticPath, type JsonPath } from '../path.ts';
import { selectAll, selectFirst } from '../selection.ts';
import { jsonTag } from '../tag.ts';
import { createsPaths, documentWith, planCreation } from './missing-paths.ts';
import {
  changed,
  checkGrowth,
  jsonAt,
  pathAt,
  propagateDocument,
  refusePackedElements,
  storeOf,
  wideningBytes,
  writeRecord,
} from './support.ts';

interface Assignment {
  /** The index of the argument that names the key. */
  readonly keyIndex: number;
  readonly path: JsonPath;
  readonly value: ParsedText;
  readonly condition: 'nx' | 'xx' | undefined;
  readonly isMerge: boolean;
  /** Set if the request has several assignments, which share this budget. */
  readonly budget?: Budget | undefined;
}

/**
 * The result of checking an assignment: a function that performs the assignment, an error message,
 * or undefined if there is nothing to do. If `sendsDocument` is set, the document is propagated.
 */
type Plan = { (): void; readonly sendsDocument?: boolean } | string | undefined;

export function set(ctx: Context): void {
  const { args } = ctx;
  let condition: Assignment['condition'];
  let format: number | undefined;
  for (let i = 4; i < args.count; i++) {
    if (args.is(i, 'nx') && condition === undefined) condition = 'nx';
    else if (args.is(i, 'xx') && condition === undefined) condition = 'xx';
    else if (args.is(i, 'format')) checkFormat(ctx, ++i);
    else if (args.is(i, 'fpha')) format = floatFormatAt(ctx, ++i);
    else fail(replyErrors.syntax);
  }
  const path = pathAt(ctx, 2);
  let value = jsonAt(ctx, 3);
  if (format !== undefined) value = { ...withFloatArrays(value, format), depth: value.depth };
  if (sizeOf(value) > documentBytesMax) fail(limitErrors.document);
  assign(ctx, { keyIndex: 1, path, value, condition, isMerge: false }, 'json.set');
}

export function merge(ctx: Context): void {
  const { args } = ctx;
  for (let i = 4; i < args.count; i += 2) {
    if (!args.is(i, 'format')) fail(replyErrors.syntax);
    checkFormat(ctx, i + 1);
  }
  const path = pathAt(ctx, 2);
  const value = jsonAt(ctx, 3);
  assign(ctx, { keyIndex: 1, path, value, condition: undefined, isMerge: true }, 'json.merge');
}

export function mset(ctx: Context): void {
  const { args } = ctx;
  const { count } = args;
  if (count % 3 !== 1) fail(wrongArity('json.mset'));
  // A command from a primary or an AOF succeeded where it first ran, whatever the limits were
  // there.
  const newBudget = () => (ctx.session.repeats ? undefined : new Budget());
  let budget = newBudget();
  const planAt = (keyIndex: number) => {
    const path = pathAt(ctx, keyIndex + 1);
    const value = jsonAt(ctx, keyIndex + 2);
    return plan(ctx, { keyIndex, path, value, condition: undefined, isMerge: false, budget });
  };
  for (let i = 1; i < count; i += 3) {
    const planned = planAt(i);
    if (typeof planned === 'string') fail(planned);
  }
  // Each assignment is planned again, because an earlier one may have changed the same document.
  budget = newBudget();
  const creates = createsPaths(ctx);
  let at = 1;
  try {
    for (; at < count; at += 3) {
      const planned = planAt(at);
      if (typeof planned !== 'function') continue;
      planned();
      if (planned.sendsDocument) propagateDocument(ctx, at);
      else if (creates) ctx.propagateAs('JSON.SET', ...[0, 1, 2].map((i) => args.slice(at + i)));
      changed(ctx, 'json.mset', at);
    }
  } catch (error) {
    // An assignment that passed the first check can still exceed a limit, because the earlier
    // assignments may have changed its document. Propagate only the assignments that were made.
    if (!creates) RequestBuilder.of().addRange(args, 0, at).propagate(ctx);
    throw error;
  }
  ctx.reply.ok();
}

function optionValue({ args }: Context, index: number): string {
  return index < args.count ? args.text(index) : fail(wrongArity(args.word(0)));
}

function checkFormat(ctx: Context, index: number): void {
  const format = optionValue(ctx, index);
  if (format === 'BSON') fail('ERR FORMAT BSON is not supported');
  if (format !== 'JSON' && format !== 'STRING') fail('ERR wrong format');
}

function floatFormatAt(ctx: Context, index: number): number {
  const name = asciiLower(optionValue(ctx, index));
  if (!Object.hasOwn(floatFormats, name)) fail('ERR invalid FPHA type');
  return floatFormats[name as keyof typeof floatFormats];
}

function assign(ctx: Context, assignment: Assignment, event: string): void {
  const planned = plan(ctx, assignment);
  if (typeof planned === 'string') fail(planned);
  if (planned === undefined) {
    ctx.reply.nullBulk();
    return;
  }
  planned();
  if (planned.sendsDocument) propagateDocument(ctx, 1);
  changed(ctx, event);
  ctx.reply.ok();
}

function plan(ctx: Context, assignment: Assignment): Plan {
  const { budget, condition, isMerge, keyIndex, path, value } = assignment;
  const store = storeOf(ctx);
  const ref = writeRecord(ctx, keyIndex, path);
  if (ref === 0) {
    if (condition === 'xx') return undefined;
    if (path.steps.length > 0) return planDocument(ctx, assignment);
    return () => createDocument(ctx, keyIndex, store.builder.block(value));
  }
  const editor = store.editor(ref);
  if (path.steps.length === 0 && !isMerge) {
    return condition === 'nx' ? undefined : () => editor.replace(editor.root(), value);
  }
  const matches = condition === 'nx' ? undefined : selectAll(editor.root(), path, budget);
  if (matches === undefined || matches.length === 0)
    return condition === 'xx' ? undefined : planMissing(ctx, editor, assignment);
  const creates = condition !== 'xx' && createsPaths(ctx) && !isStaticPath(path);
  const creation = creates ? planCreation(ctx, { editor, path }, () => value, budget) : undefined;
  if (isMerge) refusePackedElements(ctx, matches);
  const isTarget = (match: JsonNode): boolean => match.depth + value.depth <= depthMax;
  let previous: JsonNode | undefined;
  let growth = creation?.growth ?? 0;
  matches.visit((match) => {
    if (!isTarget(match)) return;
    const { parent, textBytes } = match;
    if (previous !== undefined) budget?.spendSteps(textBytes / bytesPerStep);
    growth += Math.max(0, sizeOf(value) - (isMerge ? 0 : textBytes));
    if (parent !== undefined && parent !== previous?.parent) growth += wideningBytes(parent);
    previous = match;
  });
  if (previous === undefined && creation === undefined) return undefined;
  checkGrowth(ctx, editor, growth);
  const { only } = matches;
  if (!isMerge && only !== undefined && !creation) return () => editor.replace(only, value);
  const apply = (): void => {
    const targets = new Locations(matches, isTarget);
    creation?.create();
    const isDone = new Uint8Array(targets.count);
    targets.deepestFirst((location) => {
      if (isDone[location] === 1) return;
      isDone[location] = 1;
      const find = (): JsonNode => targets.find(editor, location);
      if (isMerge) mergePatch(editor, find, JsonNode.ofText(store.host, value));
      else editor.replace(find(), value);
    });
  };
  return Object.assign(apply, { sendsDocument: creation !== undefined });
}

function planDocument(ctx: Context, { keyIndex, path, value }: Assignment): Plan {
  const document = createsPaths(ctx) ? documentWith(path, value) : undefined;
  if (document === undefined) return 'ERR new objects must be created at the root';
  if (sizeOf(document) > documentBytesMax) fail(limitErrors.document);
  const create = () => createDocument(ctx, keyIndex, storeOf(ctx).builder.block(document));
  return Object.assign(create, { sendsDocument: true });
}

/** Plans an assignment that replaces nothing. See (1) of missing-paths.ts. */
function planMissing(ctx: Context, editor: JsonEditor, assignment: Assignment): Plan {
  const { budget, path, value } = assignment;
  const planned = planMember(ctx, editor, assignment);
  if (typeof planned === 'function') return planned;
  // JSON.MSET is propagated with the assignments that it skipped.
  const hasSucceeded = ctx.session.repeats && ctx.command.name !== 'json.mset';
  if (!createsPaths(ctx) && !(hasSucceeded && isStaticPath(path))) return planned;
  const creation = planCreation(ctx, { editor, path }, () => value, budget);
  if (creation === undefined) return planned;
  checkGrowth(ctx, editor, creation.growth);
  return Object.assign(creation.create, { sendsDocument: !isStaticPath(path) });
}

/**
 * Plans an assignment that adds a new member to an object. The path must be static, which means
 * that it can match only one value. The path's last step must be a member name, and the steps
 * before it must lead to an existing object.
 */
function planMember(ctx: Context, editor: JsonEditor, { budget, path, value }: Assignment): Plan {
  if (!isStaticPath(path)) return 'Err wrong static path';
  if (selectFirst(editor.root(), path, budget) !== undefined) return undefined;
  const last = path.steps.at(-1)!;
  if (last.is !== 'names') return 'ERR array index out of range';
  const object = selectFirst(editor.root(), { ...path, steps: path.steps.slice(0, -1) }, budget);
  if (object?.kind !== 'object' || path.steps.length + value.depth > depthMax) return undefined;
  checkGrowth(ctx, editor, last.names[0].length + sizeOf(value) + 2);
  return () => editor.addMember(object, last.names[0], value);
}

function createDocument({ args, db }: Context, index: number, root: number): void {
  const { bytes } = args;
  db.addCollection(bytes, args.start(index), args.end(index), jsonTag, encodings.registered, root);
}
