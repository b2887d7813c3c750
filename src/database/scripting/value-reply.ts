/** Converts a script's return value to a reply. `reply-value.ts` does the reverse. */

import type { ReplyWriter } from '../../common/resp/reply-writer.ts';
import { LuaTable } from '../lua/table.ts';
import type { LuaValue } from '../lua/value.ts';

/** Limits the recursion into tables that contain themselves. */
const depthMax = 1000;

export interface ReplyTarget {
  readonly reply: ReplyWriter;
  /** The protocol version that the script selected with `redis.setresp`. */
  readonly scriptResp: 2 | 3;
  /** Replies with an error. `isCounted` is true if the statistics already include the error. */
  error(text: string, isCounted: boolean): void;
}

export function replyValue(target: ReplyTarget, value: LuaValue): void {
  write(target, value, 0);
}

function write(target: ReplyTarget, value: LuaValue, depth: number): void {
  const { reply, scriptResp } = target;
  // Stop once the reply has exceeded the output limit. Even small tables can expand to a reply of
  // any size if they refer to the same subtables many times.
  if (reply.isOverflown) return;
  if (depth > depthMax) {
    target.error('ERR reached lua stack limit', false);
    return;
  }
  if (typeof value === 'string') reply.bulkText(value);
  else if (typeof value === 'number') writeInteger(reply, value);
  else if (typeof value === 'boolean') {
    if (scriptResp === 3) reply.boolean(value);
    else if (value) reply.integer(1);
    else reply.nullBulk();
  } else if (value instanceof LuaTable) writeTable(target, value, depth);
  else reply.nullBulk();
}

/** Writes a Lua number as an integer, converted in the same way as by a C cast to int64. */
function writeInteger(reply: ReplyWriter, value: number): void {
  const whole = Math.trunc(value);
  if (Number.isSafeInteger(whole)) reply.integer(whole === 0 ? 0 : whole);
  else reply.bigint(Math.abs(value) < 2 ** 63 ? BigInt(whole) : -(2n ** 63n));
}

function writeTable(target: ReplyTarget, table: LuaTable, depth: number): void {
  if (!table.hasHashPart) {
    writeList(target, table, depth);
    return;
  }
  const { reply } = target;
  const error = table.get('err');
  if (typeof error === 'string') {
    target.error(error, table.get('ignore_error_stats_update') === true);
    return;
  }
  const status = table.get('ok');
  if (typeof status === 'string') {
    reply.simple(status);
    return;
  }
  const double = table.get('double');
  if (typeof double === 'number') {
    reply.double(double);
    return;
  }
  const bigNumber = table.get('big_number');
  if (typeof bigNumber === 'string') {
    reply.bigNumber(bigNumber.replace(/[\r\n]/g, ' '));
    return;
  }
  if (writeVerbatim(reply, table.get('verbatim_string'))) return;
  const map = table.get('map');
  const set = table.get('set');
  if (map instanceof LuaTable) writePairs(target, map, depth);
  else if (set instanceof LuaTable) writeKeys(target, set, depth);
  else writeList(target, table, depth);
}

function writeVerbatim(reply: ReplyWriter, parts: LuaValue): boolean {
  if (!(parts instanceof LuaTable)) return false;
  const format = parts.get('format');
  const text = parts.get('string');
  if (typeof format !== 'string' || typeof text !== 'string') return false;
  reply.verbatim(format.slice(0, 3).padEnd(3), text);
  return true;
}

function sizeOf(table: LuaTable): number {
  let count = 0;
  for (let position = table.seek(0); position >= 0; position = table.seek(position + 1)) count++;
  return count;
}

function writePairs(target: ReplyTarget, map: LuaTable, depth: number): void {
  target.reply.map(sizeOf(map));
  for (let position = map.seek(0); position >= 0; position = map.seek(position + 1)) {
    write(target, map.keyAt(position), depth + 1);
    write(target, map.valueAt(position), depth + 1);
  }
}

function writeKeys(target: ReplyTarget, set: LuaTable, depth: number): void {
  target.reply.set(sizeOf(set));
  for (let position = set.seek(0); position >= 0; position = set.seek(position + 1)) {
    write(target, set.keyAt(position), depth + 1);
  }
}

/** Writes a table as an array, which ends before the table's first nil element. */
function writeList(target: ReplyTarget, list: LuaTable, depth: number): void {
  let count = 0;
  while (list.getNumber(count + 1) !== undefined) count++;
  target.reply.array(count);
  for (let i = 1; i <= count; i++) write(target, list.getNumber(i), depth + 1);
}
