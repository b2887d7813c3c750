/** The JSON commands that change numbers, strings and booleans. */
import { power } from '../../../../common/base/portable-math/power.ts';
import type { ReplyWriter } from '../../../../common/resp/reply-writer.ts';
import { requireRoom } from '../../../engine/allocation-guard.ts';
import type { Context } from '../../../engine/context.ts';
import { fail } from '../../../engine/reply-error.ts';
import { exactInteger, isNumeric } from '../comparison.ts';
import { sizeOf, textOf } from '../editor.ts';
import { floatText, roundFloat } from '../floats.ts';
import { editEach, Locations } from '../locations.ts';
import { JsonNode } from '../node.ts';
import type { Matches } from '../selection.ts';
import { chars, decodeString, type JsonText } from '../text.ts';
import { TextBuffer } from '../text-buffer.ts';
import { createsPaths, planCreation } from './missing-paths.ts';
import {
  changed,
  checkGrowth,
  isPacked,
  jsonAt,
  jsonErrors,
  lastResult,
  legacyRoot,
  pathAt,
  propagateDocument,
  replyEach,
  replyIntegers,
  shownTargetsOf,
  storeOf,
  targetsOf,
} from './support.ts';

/** A bigint is a signed or unsigned 64-bit integer, and a number is a float. */
type Operand = bigint | number;

interface Arithmetic {
  readonly event: string;
  /** Returns undefined if the result is not an integer or is far too large. */
  integers(a: bigint, b: bigint): bigint | undefined;
  floats(a: number, b: number): number;
  /** Set if another server might compute a different last bit. */
  readonly propagatesFloats?: true;
  /** Set if a missing number can be created. */
  readonly startsAtZero?: true;
}

/** The maximum length of a number when it is written as text. */
const numberBytesMax = 24;
const trueText = textOf('true');
const falseText = textOf('false');

export const numincrby = arithmetic({
  event: 'json.numincrby',
  integers: (a, b) => a + b,
  floats: (a, b) => a + b,
  startsAtZero: true,
});

export const nummultby = arithmetic({
  event: 'json.nummultby',
  integers: (a, b) => a * b,
  floats: (a, b) => a * b,
});

const powers: Arithmetic = {
  event: 'json.numpowby',
  integers: (a, b) => (b < 0n || (b > 63n && a * a > 1n) ? undefined : a ** b),
  floats: power,
};
const raise = arithmetic({ ...powers, propagatesFloats: true });
const raiseAsLogged = arithmetic({ ...powers, floats: (a, b) => a ** b });

/** Only earlier releases have logged the command for floats, and they computed with `**`. */
export function numpowby(ctx: Context): void {
  (ctx.session.repeats ? raiseAsLogged : raise)(ctx);
}

function arithmetic(operation: Arithmetic): (ctx: Context) => void {
  return (ctx) => {
    const { reply } = ctx;
    const { editor, matches, path } = shownTargetsOf(ctx, pathAt(ctx, 2));
    const isNumber = (node: JsonNode) => isNumeric(node.kind);
    let results: (Operand | undefined)[] = new Array(matches.length).fill(undefined);
    const initial = () => ({ ...textOf(numberText(addedToZero(operandAt(ctx)))), depth: 0 });
    const creates = operation.startsAtZero && createsPaths(ctx);
    const creation = creates ? planCreation(ctx, { editor, path }, initial) : undefined;
    if (creation !== undefined || matches.map(isNumber).includes(true)) {
      const operand = operandAt(ctx);
      results = calculateAll(matches, operation, operand);
      checkGrowth(ctx, editor, matches.length * numberBytesMax + (creation?.growth ?? 0));
      const isSettable = matches.only !== undefined && !matches.only.parent?.floatFormat;
      const store = (node: JsonNode, match: number): void => {
        const result = results[match]!;
        if (node.parent?.floatFormat) editor.replaceFloat(node, Number(result));
        else editor.replace(node, textOf(numberText(result)));
      };
      editEach(editor, matches, isNumber, store, creation?.create);
      results = creation?.results(results, addedToZero(operand)) ?? results;
      creation?.propagate();
      if (operation.propagatesFloats && results.some((one) => typeof one === 'number'))
        propagateResult(ctx, isSettable ? results[0] : undefined);
      changed(ctx, operation.event);
    }
    if (reply.resp === 3) replyEach(ctx, results, (result) => replyNumber(reply, result));
    else if (path.isLegacy)
      reply.bulkText(numberText(lastResult(results) ?? fail(jsonErrors.notNumber)));
    else reply.bulkText(`[${results.map(numberText).join()}]`);
  };
}

/** JSON.SET takes only one value and would widen a float array. Such documents are sent whole. */
function propagateResult(ctx: Context, only: Operand | undefined): void {
  const { args } = ctx;
  if (only === undefined) propagateDocument(ctx, 1);
  else ctx.propagateAs('JSON.SET', args.slice(1), args.slice(2), numberText(only));
}

function operandAt(ctx: Context): Operand {
  const argument = JsonNode.ofText(storeOf(ctx).host, jsonAt(ctx, 3, 'ERR '));
  return isNumeric(argument.kind) ? operandOf(argument) : fail('bad input number');
}

function addedToZero(operand: Operand): Operand {
  return typeof operand === 'bigint' && isSigned(operand) ? operand : 0 + Number(operand);
}

/**
 * Calculates all results before any is stored, so that an overflow changes nothing. As in Redis,
 * integers from 2^63 to 2^64 - 1 are exact in an array of only integers. Elsewhere, such an operand
 * is treated as a float, and such a result is an overflow.
 */
function calculateAll(
  matches: Matches,
  operation: Arithmetic,
  operand: Operand,
): (Operand | undefined)[] {
  // If the path matches the same number twice, the operation is applied to that number twice.
  const locations = matches.length > 1 ? new Locations(matches) : undefined;
  const latest = locations && new Array<Operand | undefined>(locations.count);
  let packed: WeakMap<JsonNode, boolean> | undefined;
  const allowsUnsigned = ({ isMember, parent }: JsonNode): boolean => {
    if (parent === undefined || isMember) return false;
    packed ??= new WeakMap();
    if (!packed.has(parent)) packed.set(parent, isPacked(parent));
    return packed.get(parent)!;
  };
  return matches.map((node, match) => {
    const fits = (n: bigint) =>
      isSigned(n) || (BigInt.asUintN(64, n) === n && allowsUnsigned(node));
    if (!isNumeric(node.kind)) return undefined;
    const value = latest?.[locations!.ofMatches[match]] ?? operandOf(node);
    let result: Operand | undefined;
    if (typeof value === 'bigint' && typeof operand === 'bigint' && fits(value) && fits(operand)) {
      result = operation.integers(value, operand);
      if (result === undefined || !fits(result)) fail('ERR numeric overflow');
    } else {
      const exact = operation.floats(Number(value), Number(operand));
      result = roundFloat(exact, node.parent?.floatFormat ?? 0);
      if (!Number.isFinite(result)) fail('ERR result is not a number');
    }
    if (latest !== undefined) latest[locations!.ofMatches[match]] = result;
    return result;
  });
}

function operandOf(node: JsonNode): Operand {
  const value = node.number();
  if (node.kind === 'number') return value;
  return Number.isSafeInteger(value) ? BigInt(value) : exactInteger(node);
}

function isSigned(value: bigint): boolean {
  return BigInt.asIntN(64, value) === value;
}

function numberText(value: Operand | undefined): string {
  return typeof value === 'number' ? floatText(value) : String(value ?? null);
}

function replyNumber(reply: ReplyWriter, value: Operand): void {
  if (typeof value === 'bigint' && isSigned(value)) reply.bigint(value);
  else reply.double(Number(value));
}

export function toggle(ctx: Context): void {
  const { editor, matches, path } = shownTargetsOf(ctx, pathAt(ctx, 2));
  const isBoolean = (node: JsonNode) => node.kind === 'boolean';
  checkGrowth(ctx, editor, matches.length);
  const results = editEach(editor, matches, isBoolean, (node) => {
    const value = !node.boolean();
    editor.replace(node, value ? trueText : falseText);
    return value;
  });
  const last = lastResult(results);
  if (last !== undefined) changed(ctx, 'json.toggle');
  if (path.isLegacy) ctx.reply.bulkText(String(last ?? fail(jsonErrors.notBoolean)));
  else replyEach(ctx, results, (value) => ctx.reply.integer(Number(value)));
}

export function strappend(ctx: Context): void {
  const hasPath = ctx.args.count > 3;
  const { editor, matches, path } = targetsOf(ctx, hasPath ? pathAt(ctx, 2) : legacyRoot);
  const isString = (node: JsonNode) => node.kind === 'string';
  let strings = 0;
  let longest = 0;
  matches.visit((match) => {
    if (!isString(match)) return;
    strings++;
    longest = Math.max(longest, match.textBytes);
  });
  let results: (number | undefined)[] = new Array(matches.length).fill(undefined);
  const argument = () => jsonAt(ctx, hasPath ? 3 : 2, 'ERR ');
  const creation = createsPaths(ctx) ? planCreation(ctx, { editor, path }, argument) : undefined;
  if (strings > 0 || creation !== undefined) {
    const suffix = creation?.value ?? argument();
    if (suffix.bytes[suffix.start] !== chars.quote) fail(jsonErrors.expectedString);
    checkGrowth(ctx, editor, strings * sizeOf(suffix) + (creation?.growth ?? 0));
    // Each string is rebuilt.
    requireRoom(ctx, 3 * longest);
    const append = (node: JsonNode): number => {
      const out = new TextBuffer(node.textBytes + sizeOf(suffix) + numberBytesMax);
      out.append(node.bytes, node.start, node.end - 1);
      out.append(suffix.bytes, suffix.start + 1, suffix.end);
      const text = out.take();
      editor.replace(node, text);
      return stringLength(text);
    };
    results = editEach(editor, matches, isString, append, creation?.create);
    results = creation?.results(results, stringLength(suffix)) ?? results;
    creation?.propagate();
    changed(ctx, 'json.strappend');
  }
  replyIntegers(ctx, path, results, jsonErrors.notString);
}

function stringLength({ bytes, end, start }: JsonText): number {
  return decodeString(bytes, start, end).length;
}
