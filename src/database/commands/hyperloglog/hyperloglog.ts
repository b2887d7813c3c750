/**
 * The HyperLogLog commands. The values are strings (values/hyperloglog.ts) that any string command
 * can modify, so each HyperLogLog command first validates the value. A `ref` refers to the key's
 * record (its keyspace entry), and is 0 if the key does not exist.
 *
 * A dense value is modified in place. A sparse value is loaded into a working buffer, called the
 * editor, and is written back in full if it changed.
 */
import { hiOf, loOf } from '../../../common/base/number.ts';
import { eventClasses } from '../../../storage/keyspace/events.ts';
import { Element } from '../../../storage/structures/element.ts';
import {
  countAt,
  denseRegister,
  describeRuns,
  estimate,
  type HllEncoding,
  HllUnion,
  hashElement,
  headBytes,
  hllEncoding,
  hllEncodings,
  keptCount,
  registerCount,
  registerIndexOf,
  registerValueOf,
  staleAt,
  staleFlag,
} from '../../../storage/values/hyperloglog.ts';
import { densePair } from '../../../storage/values/hyperloglog-editor.ts';
import { encodingOf, encodings, types } from '../../../storage/values/value.ts';
import { family } from '../../engine/command.ts';
import { untilNul } from '../../engine/config/c-text.ts';
import type { Context } from '../../engine/context.ts';
import { fail } from '../../engine/reply-error.ts';
import { editString } from '../string/string-edit.ts';
import { pfselftest } from './hyperloglog-self-test.ts';
import { hyperloglogRows } from './rows.ts';

const notHyperloglog = 'WRONGTYPE Key is not a valid HyperLogLog string value.';
const corrupt = 'INVALIDOBJ Corrupted HLL object detected';

/** The string that the most recent call of `open` read. */
const value = new Element();
const union = new HllUnion();

export const hyperloglogCommands = family(hyperloglogRows, {
  pfadd,
  pfcount,
  pfdebug,
  pfmerge,
  pfselftest,
});

/** Points `value` at the record's string, validates it and returns its HyperLogLog encoding. */
function open({ keyspace }: Context, ref: number): HllEncoding {
  keyspace.records.readString(ref, value);
  return hllEncoding(value.bytes, value.start, value.end) ?? fail(notHyperloglog);
}

/** PFADD key [element ...] */
function pfadd(ctx: Context): void {
  const ref = ctx.writeType(1, types.string);
  const isDense = ref !== 0 && open(ctx, ref) === hllEncodings.dense;
  const raised = isDense ? addToDense(ctx, ref) : addToSparse(ctx, ref);
  if (raised > 0) {
    ctx.changed(1, eventClasses.string, 'pfadd');
    ctx.dirty(raised - 1);
  }
  ctx.reply.integer(raised > 0 ? 1 : 0);
}

/** Adds the elements to the dense value that `open` read. Returns how many registers increased. */
function addToDense({ args, keyspace }: Context, ref: number): number {
  const { arena, records } = keyspace;
  const { bytes, start } = value;
  const block = records.stringBlock(ref);
  const stringAt = records.stringAt(ref);
  let raised = 0;
  for (let i = 2; i < args.count; i++) {
    const place = hashElement(args.bytes, args.start(i), args.end(i));
    const index = registerIndexOf(place);
    if (denseRegister(bytes, start, index) >= registerValueOf(place)) continue;
    const at = headBytes + ((index * 6) >>> 3);
    const had = bytes[start + at] | (bytes[start + at + 1] << 8);
    const pair = densePair(had, index, registerValueOf(place));
    arena.setU8(block, stringAt + at, pair & 255);
    // Write the second byte only if the register extends into it. The last register has no second
    // byte, so that write would be past the end of the value.
    if (((index * 6) & 7) > 2) arena.setU8(block, stringAt + at + 1, pair >>> 8);
    raised++;
  }
  if (raised > 0) arena.setU8(block, stringAt + staleAt, bytes[start + staleAt] | staleFlag);
  return raised;
}

/**
 * Like `addToDense`, but for a sparse value. If `ref` is 0, the value is created. The creation is a
 * change too, so it adds 1 to the returned count.
 */
function addToSparse(ctx: Context, ref: number): number {
  const { args, keyspace } = ctx;
  const editor = keyspace.values.hllEditor;
  if (ref === 0) editor.create();
  else if (!editor.load(value.bytes, value.start, value.end)) fail(corrupt);
  const stored = ref === 0 ? 0 : unshare(ctx, ref);
  let raised = ref === 0 ? 1 : 0;
  for (let i = 2; i < args.count; i++) {
    const place = hashElement(args.bytes, args.start(i), args.end(i));
    const outcome = editor.raise(registerIndexOf(place), registerValueOf(place));
    if (outcome === 'corrupt') fail(corrupt);
    if (outcome === 'raised') raised++;
  }
  if (raised > 0) storeEdited(ctx, stored);
  return raised;
}

/** Stores the editor's contents in the key at argument 1. `ref` is that key's record, or 0. */
function storeEdited(ctx: Context, ref: number): void {
  const { db, keyspace } = ctx;
  const { arena, records } = keyspace;
  const editor = keyspace.values.hllEditor;
  const { bytes, length } = editor;
  editor.markStale();
  // A dense value never grows, so allocate no spare capacity.
  if (ref !== 0 && editor.isDense) {
    db.setText(ref, bytes, 0, length);
    return;
  }
  const edited = editString(ctx, ref, length);
  db.sizes.stringResized(records.stringLength(edited), length);
  records.shortenString(edited, length);
  arena.copyIn(records.stringBlock(edited), records.stringAt(edited), bytes, 0, length);
}

/**
 * Converts an `embstr` value to the raw encoding and returns its record. The value is converted
 * even if the HyperLogLog in it is corrupt.
 */
function unshare(ctx: Context, ref: number): number {
  const isShort = encodingOf(ctx.keyspace.arena, ref) === encodings.embstr;
  return isShort ? editString(ctx, ref, 0) : ref;
}

/** PFCOUNT key [key ...] */
function pfcount(ctx: Context): void {
  const { args, reply } = ctx;
  if (args.count > 2) {
    union.clear();
    for (let i = 1; i < args.count; i++) addToUnion(ctx, i);
    reply.integer(union.estimate());
    return;
  }
  const ref = ctx.readType(1, types.string);
  if (ref === 0) {
    reply.integer(0);
    return;
  }
  open(ctx, ref);
  const kept = keptCount(value.bytes, value.start);
  if (typeof kept === 'bigint') reply.bigint(kept);
  else reply.integer(kept ?? computeCount(ctx, ref));
  if (kept !== undefined) unshare(ctx, ref);
}

/**
 * Computes the cardinality of the value that `open` read, and caches it inside that value. Caching
 * modifies the key, so it counts as a write.
 */
function computeCount(ctx: Context, ref: number): number {
  const { args, db, engine, keyspace } = ctx;
  const { arena, records } = keyspace;
  const count = estimate(value.bytes, value.start, value.end);
  const edited = unshare(ctx, ref);
  if (Number.isNaN(count)) fail(corrupt);
  const block = records.stringBlock(edited);
  const at = records.stringAt(edited) + countAt;
  arena.setU32(block, at, loOf(count));
  arena.setU32(block, at + 4, hiOf(count));
  engine.changed(db.index, args.bytes, args.start(1), args.end(1));
  ctx.dirty(1);
  return count;
}

/**
 * Merges the HyperLogLog at argument `index` into `union`. Returns the HyperLogLog's encoding, or
 * undefined if the key does not exist.
 */
function addToUnion(ctx: Context, index: number): HllEncoding | undefined {
  const ref = ctx.readType(index, types.string);
  if (ref === 0) return undefined;
  const encoding = open(ctx, ref);
  if (!union.add(value.bytes, value.start, value.end)) fail(corrupt);
  return encoding;
}

/** PFMERGE destkey [sourcekey ...] */
function pfmerge(ctx: Context): void {
  const { args, keyspace, reply } = ctx;
  const editor = keyspace.values.hllEditor;
  let isDense = false;
  union.clear();
  for (let i = 1; i < args.count; i++) {
    if (addToUnion(ctx, i) === hllEncodings.dense) isDense = true;
  }
  const ref = ctx.write(1);
  if (ref === 0) {
    editor.create();
  } else {
    open(ctx, ref);
    if (!editor.load(value.bytes, value.start, value.end)) fail(corrupt);
  }
  if (isDense && !editor.toDense()) fail(corrupt);
  // The union includes the destination.
  const isPacked = isDense && union.packInto(editor.bytes);
  if (!isPacked && !editor.raiseAll(union.registers)) fail(corrupt);
  storeEdited(ctx, ref);
  ctx.changed(1, eventClasses.string, 'pfadd');
  reply.ok();
}

/** PFDEBUG GETREG | DECODE | ENCODING | TODENSE key */
function pfdebug(ctx: Context): void {
  const { args, reply } = ctx;
  const found = ctx.write(2);
  if (found === 0) fail('ERR The specified key does not exist');
  ctx.writeType(2, types.string);
  open(ctx, found);
  const ref = unshare(ctx, found);
  const isSparse = open(ctx, ref) === hllEncodings.sparse;
  if (args.is(1, 'getreg')) {
    open(ctx, isSparse ? makeDense(ctx, ref) : ref);
    reply.array(registerCount);
    for (let i = 0; i < registerCount; i++) {
      reply.integer(denseRegister(value.bytes, value.start, i));
    }
  } else if (args.is(1, 'decode')) {
    if (!isSparse) fail('ERR HLL encoding is not sparse');
    reply.bulkText(describeRuns(value.bytes, value.start, value.end));
  } else if (args.is(1, 'encoding')) {
    reply.simple(isSparse ? 'sparse' : 'dense');
  } else if (args.is(1, 'todense')) {
    if (isSparse) makeDense(ctx, ref);
    reply.integer(isSparse ? 1 : 0);
  } else {
    fail(`ERR Unknown PFDEBUG subcommand '${untilNul(args.text(1))}'`);
  }
}

/**
 * Converts the sparse value that `open` read to the dense encoding, and returns its record. It
 * increments the dirty counter so that the command is propagated.
 */
function makeDense(ctx: Context, ref: number): number {
  const { db, keyspace } = ctx;
  const editor = keyspace.values.hllEditor;
  const isLoaded = editor.load(value.bytes, value.start, value.end);
  if (!isLoaded || !editor.toDense()) fail(corrupt);
  ctx.dirty(1);
  return db.setText(ref, editor.bytes, 0, editor.length);
}
