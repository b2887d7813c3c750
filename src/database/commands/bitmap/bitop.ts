/**
 * BITOP: bitwise operations on whole strings. Shorter strings are padded with zeros.
 *
 * The sources are processed in chunks, called windows. Each window is copied into one of two
 * private buffers, and the buffers are combined word by word. The copy is needed because a string
 * in shared memory can start at any address, whereas the buffers are word-aligned.
 */

import { asciiUpper } from '../../../common/base/ascii.ts';
import { andWords, notWords, orWords, xorWords } from '../../../common/base/bits.ts';
import { kernelsFor } from '../../../common/base/kernels/kernels.ts';
import { copyShared } from '../../../common/base/shared-copy.ts';
import { eventClasses } from '../../../storage/keyspace/events.ts';
import { Element } from '../../../storage/structures/element.ts';
import { types } from '../../../storage/values/value.ts';
import type { Args } from '../../engine/args.ts';
import type { Context } from '../../engine/context.ts';
import { fail, replyErrors } from '../../engine/reply-error.ts';

const plainOperations = ['and', 'or', 'xor', 'not'] as const;
/** These combine the first source with the OR of all the others. */
const pairOperations = ['diff', 'diff1', 'andor'] as const;
const operations = [...plainOperations, ...pairOperations, 'one'] as const;

type PairOperation = (typeof pairOperations)[number];
type Operation = (typeof operations)[number];

/** At this size, the buffers `result` and `operand` together fit in the L1 cache. */
const windowBytes = 16_384;

const result = new Uint8Array(windowBytes);
const resultWords = new Int32Array(result.buffer);
const operand = new Uint8Array(windowBytes);
const operandWords = new Int32Array(operand.buffer);
/**
 * Holds the OR of all sources after the first. For ONE, it holds the bits that are set in more than
 * one source.
 */
const gatheredWords = new Int32Array(windowBytes / 4);

/** BITOP AND | OR | XOR | NOT | DIFF | DIFF1 | ANDOR | ONE target key [key …] */
export function bitop(ctx: Context): void {
  const { args, keyspace, reply } = ctx;
  const operation = operationOf(args);
  if (operation === 'not' && args.count !== 4) {
    fail('ERR BITOP NOT must be called with a single source key.');
  }
  if (isPair(operation) && args.count < 5) {
    const name = asciiUpper(operation);
    fail(`ERR BITOP ${name} must be called with at least two source keys.`);
  }
  const refs: number[] = [];
  for (let i = 3; i < args.count; i++) refs.push(ctx.readType(i, types.string));
  let length = 0;
  for (const ref of refs) {
    if (ref !== 0) length = Math.max(length, keyspace.records.readableLength(ref));
  }
  if (length === 0) removeTarget(ctx);
  else storeResult(ctx, operation, refs, length);
  // Older servers and tools do not know the newer operations, so propagate their result instead.
  const isPlain = (plainOperations as readonly string[]).includes(operation);
  if (ctx.isFed && (!isPlain || ctx.command.name !== 'bitop')) propagateResult(ctx, length);
  reply.integer(length);
}

function propagateResult(ctx: Context, length: number): void {
  const { args, db, keyspace } = ctx;
  if (length === 0) {
    ctx.propagateAs('DEL', args.slice(2));
    return;
  }
  const element = new Element();
  keyspace.records.readString(db.find(args.bytes, args.start(2), args.end(2)), element);
  const value = new Uint8Array(length);
  copyShared(element.bytes, element.start, element.end, value, 0);
  ctx.propagateAs('SET', args.slice(2), value);
}

function isPair(operation: Operation): operation is PairOperation {
  return (pairOperations as readonly Operation[]).includes(operation);
}

function operationOf(args: Args): Operation {
  return operations.find((word) => args.is(1, word)) ?? fail(replyErrors.syntax);
}

function removeTarget(ctx: Context): void {
  const { args, db, keyspace } = ctx;
  const ref = db.find(args.bytes, args.start(2), args.end(2));
  if (ref === 0) return;
  keyspace.remove(db, ref, keyspace.settings.lazyServerDel);
  ctx.changed(2, eventClasses.generic, 'del');
}

interface Sources {
  readonly length: number;
  /** The result is valid until the next call. */
  at(index: number): Element;
}

function storeResult(
  ctx: Context,
  operation: Operation,
  refs: readonly number[],
  length: number,
): void {
  const { args, db, keyspace } = ctx;
  const { arena, records } = keyspace;
  // Build the result outside the database, because the target may be one of the sources.
  const made = records.createUnfilled(args.bytes, args.start(2), args.end(2), length);
  const source = new Element();
  const sources: Sources = {
    length: refs.length,
    at(index) {
      records.readString(refs[index], source);
      return source;
    },
  };
  const block = records.stringBlock(made);
  const start = records.stringAt(made);
  for (let at = 0; at < length; at += windowBytes) {
    const size = Math.min(windowBytes, length - at);
    const fast = combineByKernel(operation, sources, at, size);
    if (fast === undefined) combine(operation, sources, at, size);
    arena.copyIn(block, start + at, fast ?? result, 0, size);
  }
  keyspace.put(db, made);
  ctx.changed(2, eventClasses.string, 'set');
}

/** Like `combine`, but returns the bytes, or undefined if no kernel applies. */
function combineByKernel(
  operation: Operation,
  sources: Sources,
  at: number,
  size: number,
): Uint8Array | undefined {
  if (operation !== 'and' && operation !== 'or' && operation !== 'xor') return undefined;
  const kernels = kernelsFor(size);
  if (kernels === undefined) return undefined;
  copyWindow(sources.at(0), at, size, kernels.window);
  for (let i = 1; i < sources.length; i++) {
    copyWindow(sources.at(i), at, size, kernels.input);
    kernels.exports[operation](size);
  }
  return kernels.window;
}

/** Computes bytes [at, at + size) of the result. */
function combine(operation: Operation, sources: Sources, at: number, size: number): void {
  const words = (size + 3) >>> 2;
  copyWindow(sources.at(0), at, size, result);
  if (operation === 'not') notWords(resultWords, words);
  else gatheredWords.fill(0, 0, words);
  for (let i = 1; i < sources.length; i++) {
    copyWindow(sources.at(i), at, size, operand);
    if (operation === 'and') andWords(resultWords, operandWords, words);
    else if (operation === 'or') orWords(resultWords, operandWords, words);
    else if (operation === 'xor') xorWords(resultWords, operandWords, words);
    else if (operation === 'one') gatherRepeated(words);
    else orWords(gatheredWords, operandWords, words);
  }
  if (operation === 'one') {
    for (let i = 0; i < words; i++) resultWords[i] &= ~gatheredWords[i];
  } else if (isPair(operation)) {
    combinePair(operation, words);
  }
}

/**
 * Implements the operation ONE for one more source. Bits that are set in both the result and the
 * operand are added to `gatheredWords`. The operand is then ORed into the result.
 */
function gatherRepeated(words: number): void {
  for (let i = 0; i < words; i++) {
    gatheredWords[i] |= resultWords[i] & operandWords[i];
    resultWords[i] |= operandWords[i];
  }
}

function combinePair(operation: PairOperation, words: number): void {
  for (let i = 0; i < words; i++) {
    const first = resultWords[i];
    const others = gatheredWords[i];
    if (operation === 'diff') resultWords[i] = first & ~others;
    else if (operation === 'diff1') resultWords[i] = others & ~first;
    else resultWords[i] = first & others;
  }
}

/** Copies bytes [at, at + size) of the string, padding with zeros past its end. */
function copyWindow(source: Element, at: number, size: number, target: Uint8Array): void {
  const from = Math.min(source.start + at, source.end);
  const end = Math.min(from + size, source.end);
  if (from < end) copyShared(source.bytes, from, end, target, 0);
  if (end - from < size) target.fill(0, end - from, size);
}
