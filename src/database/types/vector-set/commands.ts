/**
 * Vector set commands. VSIM is in search-command.ts.
 *
 * (1) All of these commands run on the main thread. The CAS and NOTHREAD options, which control
 *     threading in Redis, are accepted and ignored.
 */

import { Element } from '../../../storage/structures/element.ts';
import { linksAt, nodeAt, nodeWords } from '../../../storage/structures/vectors/layout.ts';
import { encodings, rootOf } from '../../../storage/values/value.ts';
import { replyElement } from '../../commands/reply-element.ts';
import { lexRange, readLexRange } from '../../commands/sorted-set/sorted-set-arguments.ts';
import { requireRoom } from '../../engine/allocation-guard.ts';
import { family } from '../../engine/command.ts';
import type { Context } from '../../engine/context.ts';
import { fail, wrongArity } from '../../engine/reply-error.ts';
import { checkProjection, type GivenVector, givenVector, projected } from './arguments.ts';
import { type Quantization, quantizations, vectorWords } from './layout.ts';
import { vectorSetRows } from './rows.ts';
import { vsim } from './search-command.ts';
import { vectorSetsOf, vectorSetTag } from './tag.ts';
import { reportedDistance, Vector } from './vector-space.ts';

const degrees = { default: 16, min: 4, max: 4096 } as const;
const efLimits = { default: 200, max: 1_000_000 } as const;
const badCount = 'ERR COUNT value is not an integer';
/** The name of each quantization type in replies, indexed by `Quantization`. */
const quantizationNames = ['f32', 'int8', 'bin'] as const;

const vector = new Vector();
const element = new Element();

interface AddOptions {
  quantization: Quantization;
  degree: number;
  breadth: number;
  /** The index of the JSON argument that follows SETATTR, or 0 if there is none. */
  attribute: number;
}

// Writing.

/**
 * VADD key [REDUCE dim] FP32|VALUES num vector element [CAS] [NOQUANT|Q8|BIN] [EF n] [SETATTR json]
 * [M n]
 */
function vadd(ctx: Context): void {
  const { args, keyspace, reply } = ctx;
  const vectorSets = vectorSetsOf(keyspace.values);
  const given = givenVector(args, 2, true);
  const name = given.next;
  if (name >= args.count) fail(wrongArity('vadd'));
  const options = addOptions(ctx, name + 1);
  let ref = ctx.writeType(1, vectorSetTag);
  if (ref === 0) ref = newVectorSet(ctx, given, options);
  else checkShape(ctx, ref, given, options);
  vector.take(options.quantization, projected(ctx, ref, given.components));
  const start = args.start(name);
  const end = args.end(name);
  const isNew = vectorSets.put(ref, vector, options.breadth, args.bytes, start, end);
  const { attribute } = options;
  if (attribute > 0) {
    const found = vectorSets.find(ref, args.bytes, start, end);
    vectorSets.setAttribute(ref, found, args.bytes, args.start(attribute), args.end(attribute));
  }
  ctx.changed(1, 0, '');
  reply.boolean(isNew);
}

function addOptions({ args }: Context, first: number): AddOptions {
  const options: AddOptions = {
    quantization: quantizations.int8,
    degree: degrees.default,
    breadth: efLimits.default,
    attribute: 0,
  };
  for (let i = first; i < args.count; i++) {
    const hasNext = i + 1 < args.count;
    if (args.is(i, 'noquant')) options.quantization = quantizations.none;
    else if (args.is(i, 'q8')) options.quantization = quantizations.int8;
    else if (args.is(i, 'bin')) options.quantization = quantizations.binary;
    else if (hasNext && args.is(i, 'ef')) {
      options.breadth = args.integerIn(++i, 1, efLimits.max, 'ERR invalid EF');
    } else if (hasNext && args.is(i, 'm')) {
      options.degree = args.integerIn(++i, degrees.min, degrees.max, 'ERR invalid M');
    } else if (hasNext && args.is(i, 'setattr')) options.attribute = ++i;
    else if (!args.is(i, 'cas')) fail('ERR invalid option after element');
  }
  return options;
}

function newVectorSet(ctx: Context, given: GivenVector, options: AddOptions): number {
  const { args, db, keyspace } = ctx;
  const vectorSets = vectorSetsOf(keyspace.values);
  checkProjection(given);
  const { components, reduced } = given;
  // The matrix of 32-bit floats is generated, and then copied into the arena.
  requireRoom(ctx, 2 * 4 * components.length * reduced);
  const { degree, quantization } = options;
  const dimension = reduced || components.length;
  const root = vectorSets.create({ dimension, quantization, degree });
  if (reduced > 0) vectorSets.setProjection(root, components.length);
  return db.addCollection(
    args.bytes,
    args.start(1),
    args.end(1),
    vectorSetTag,
    encodings.registered,
    root,
  );
}

function checkShape(ctx: Context, ref: number, given: GivenVector, options: AddOptions): void {
  const vectorSets = vectorSetsOf(ctx.keyspace.values);
  const dimension = vectorSets.fact(ref, vectorWords.dimension);
  const inputDimension = vectorSets.fact(ref, vectorWords.inputDimension);
  if (vectorSets.quantization(ref) !== options.quantization) {
    fail('ERR asked quantization mismatch with existing vector set');
  }
  if (vectorSets.fact(ref, vectorWords.degree) !== options.degree) {
    fail('ERR asked M value mismatch with existing vector set');
  }
  // If the set was created with REDUCE, every VADD must specify REDUCE.
  if (dimension !== (inputDimension === 0 ? given.components.length : given.reduced)) {
    fail(`ERR Vector dimension mismatch - got ${given.components.length} but set has ${dimension}`);
  }
  if (given.reduced > 0 && inputDimension === 0) {
    fail('ERR cannot add projection to existing set without projection');
  }
}

/** VREM key element */
function vrem(ctx: Context): void {
  const { args, db, keyspace, reply } = ctx;
  const vectorSets = vectorSetsOf(keyspace.values);
  const ref = ctx.writeType(1, vectorSetTag);
  const isGone = ref !== 0 && vectorSets.remove(ref, args.bytes, args.start(2), args.end(2));
  if (isGone) {
    if (vectorSets.fact(ref, vectorWords.count) === 0) db.delete(ref);
    ctx.changed(1, 0, '');
  }
  reply.boolean(isGone);
}

/** VSETATTR key element json */
function vsetattr(ctx: Context): void {
  const { args, keyspace, reply } = ctx;
  const ref = ctx.writeType(1, vectorSetTag);
  const found = elementAt(ctx, ref);
  if (found !== 0) {
    const vectorSets = vectorSetsOf(keyspace.values);
    vectorSets.setAttribute(ref, found, args.bytes, args.start(3), args.end(3));
    ctx.changed(1, 0, '');
  }
  reply.boolean(found !== 0);
}

// Reading.

/** Returns the element named by argument 2, or 0. `ref` is 0 if the key does not exist. */
function elementAt({ args, keyspace }: Context, ref: number): number {
  if (ref === 0) return 0;
  return vectorSetsOf(keyspace.values).find(ref, args.bytes, args.start(2), args.end(2));
}

/** VCARD key */
function vcard(ctx: Context): void {
  const ref = ctx.readType(1, vectorSetTag);
  const vectorSets = vectorSetsOf(ctx.keyspace.values);
  ctx.reply.integer(ref === 0 ? 0 : vectorSets.fact(ref, vectorWords.count));
}

/** VDIM key */
function vdim(ctx: Context): void {
  const ref = ctx.readType(1, vectorSetTag);
  if (ref === 0) fail('ERR key does not exist');
  ctx.reply.integer(vectorSetsOf(ctx.keyspace.values).fact(ref, vectorWords.dimension));
}

/** VISMEMBER key element */
function vismember(ctx: Context): void {
  ctx.reply.boolean(elementAt(ctx, ctx.readType(1, vectorSetTag)) !== 0);
}

/** VGETATTR key element */
function vgetattr(ctx: Context): void {
  const { keyspace, reply } = ctx;
  const vectorSets = vectorSetsOf(keyspace.values);
  const found = elementAt(ctx, ctx.readType(1, vectorSetTag));
  const attribute = found === 0 ? 0 : vectorSets.attributeOf(found);
  if (attribute === 0) {
    reply.nullBulk();
    return;
  }
  vectorSets.readAttribute(attribute, element);
  replyElement(reply, element);
}

/** VEMB key element [RAW] */
function vemb(ctx: Context): void {
  const { args, keyspace, reply } = ctx;
  const vectorSets = vectorSetsOf(keyspace.values);
  for (let i = 3; i < args.count; i++) if (!args.is(i, 'raw')) fail('ERR invalid option');
  const ref = ctx.readType(1, vectorSetTag);
  const found = elementAt(ctx, ref);
  if (found === 0) {
    reply.nullBulk();
    return;
  }
  const node = vectorSets.nodeOf(found);
  vectorSets.readVector(ref, node, vector);
  if (args.count === 3) {
    reply.array(vector.dimension);
    for (let i = 0; i < vector.dimension; i++) reply.double(vector.component(i));
    return;
  }
  const hasRange = vector.quantization === quantizations.int8;
  reply.array(hasRange ? 4 : 3);
  reply.simple(quantizationNames[vector.quantization]);
  reply.bulk(vector.image.vector, 0, vector.image.vector.length);
  reply.double(vector.length);
  if (hasRange) reply.double(vector.range);
}

/** VLINKS key element [WITHSCORES] */
function vlinks(ctx: Context): void {
  const { args, keyspace, reply } = ctx;
  const { arena, values } = keyspace;
  const vectorSets = vectorSetsOf(values);
  const withScores = args.count === 4 && args.is(3, 'withscores');
  if (args.count > 3 && !withScores) fail(wrongArity('vlinks'));
  const ref = ctx.readType(1, vectorSetTag);
  const found = elementAt(ctx, ref);
  if (found === 0) {
    reply.nullBulk();
    return;
  }
  const node = vectorSets.nodeOf(found);
  const top = arena.i32(node, nodeWords.top);
  vectorSets.readVector(ref, node, vector);
  const root = rootOf(arena, ref);
  const { distances } = vectorSets.search.of(root);
  distances.fromNode(node);
  reply.array(top + 1);
  for (let layer = top; layer >= 0; layer--) {
    const word = linksAt(arena, root, node, layer);
    const links = arena.i32(node, word) & 0xffff;
    if (withScores) reply.map(links);
    else reply.array(links);
    for (let i = 1; i <= links; i++) {
      const other = arena.i32(node, word + i);
      vectorSets.readName(other, element);
      replyElement(reply, element);
      if (withScores) {
        reply.double(Math.fround(1 - reportedDistance(vector, distances.to(other)) / 2));
      }
    }
  }
}

/** VINFO key */
function vinfo(ctx: Context): void {
  const { keyspace, reply } = ctx;
  const vectorSets = vectorSetsOf(keyspace.values);
  const ref = ctx.readType(1, vectorSetTag);
  if (ref === 0) {
    reply.nullArray();
    return;
  }
  const fact = (word: number) => vectorSets.fact(ref, word);
  const facts: readonly (readonly [string, number])[] = [
    ['hnsw-m', fact(vectorWords.degree)],
    ['vector-dim', fact(vectorWords.dimension)],
    ['projection-input-dim', fact(vectorWords.inputDimension)],
    ['size', fact(vectorWords.count)],
    ['max-level', fact(vectorWords.top)],
    ['attributes-count', fact(vectorWords.attributes)],
    ['vset-uid', fact(vectorWords.id)],
    ['hnsw-max-node-uid', vectorSets.added(ref)],
  ];
  reply.map(1 + facts.length);
  reply.simple('quant-type');
  reply.simple(quantizationNames[vectorSets.quantization(ref)]);
  for (const [name, value] of facts) {
    reply.simple(name);
    reply.integer(value);
  }
}

/** VRANDMEMBER key [count] */
function vrandmember(ctx: Context): void {
  const { args, keyspace, reply } = ctx;
  const { arena, random, values } = keyspace;
  if (args.count > 3) fail(wrongArity('vrandmember'));
  const hasCount = args.count === 3;
  const count = hasCount ? args.integer(2, badCount) : -1;
  if (count === 0) {
    // Like Redis, reply without looking up the key.
    reply.array(0);
    return;
  }
  const ref = ctx.readType(1, vectorSetTag);
  if (ref === 0) {
    if (hasCount) reply.array(0);
    else reply.nullBulk();
    return;
  }
  const root = rootOf(arena, ref);
  const size = arena.i32(root, vectorWords.count);
  const replyNode = (index: number) => {
    vectorSetsOf(values).readName(nodeAt(arena, root, index), element);
    replyElement(reply, element);
  };
  if (count < 0) {
    if (hasCount) reply.array(-count);
    for (let i = 0; i < -count && !reply.isOverflown; i++) replyNode(random.below(size));
    return;
  }
  reply.array(Math.min(count, size));
  // Floyd's sampling algorithm: every subset of this size is equally likely.
  const chosen = count * denseShareMin < size ? new Set<number>() : flagSet(size);
  for (let last = Math.max(0, size - count); last < size; last++) {
    const index = random.below(last + 1);
    const taken = chosen.has(index) ? last : index;
    chosen.add(taken);
    replyNode(taken);
  }
}

/** A sample of at least one in this many elements is faster to track with a flag for each. */
const denseShareMin = 64;

function flagSet(size: number): { has(index: number): boolean; add(index: number): void } {
  const flags = new Uint8Array(size);
  return {
    has: (index) => flags[index] === 1,
    add(index) {
      flags[index] = 1;
    },
  };
}

/** VRANGE key start end [count] */
function vrange(ctx: Context): void {
  const { args, keyspace, reply } = ctx;
  const vectorSets = vectorSetsOf(keyspace.values);
  if (args.count > 5) fail(wrongArity('vrange'));
  readLexRange(args, 2, 3);
  const count = args.count === 5 ? args.integer(4) : -1;
  const ref = ctx.readType(1, vectorSetTag);
  const most = count < 0 ? Number.POSITIVE_INFINITY : count;
  const found = ref === 0 ? [] : vectorSets.range(ref, lexRange, most);
  reply.array(found.length);
  for (const record of found) {
    vectorSets.readName(vectorSets.nodeOf(record), element);
    replyElement(reply, element);
  }
}

export const vectorSetCommands = family(vectorSetRows, {
  vadd,
  vcard,
  vdim,
  vemb,
  vgetattr,
  vinfo,
  vismember,
  vlinks,
  vrandmember,
  vrange,
  vrem,
  vsetattr,
  vsim,
});
