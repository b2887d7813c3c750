/** Formats values and replies for the debugger, each on one line. */
import { latin1 } from '../../../common/base/bytes.ts';
import { quote } from '../../engine/config/split-args.ts';
import type { Heap } from '../../lua/heap.ts';
import { describe } from '../../lua/library/base.ts';
import { format } from '../../lua/library/format.ts';
import { LuaTable } from '../../lua/table.ts';
import { type LuaValue, nullPointer } from '../../lua/value.ts';

/** Limits on nesting depth and output length. */
const depthMax = 10;
const lengthMax = 1024 * 1024;

/** Truncates a string to the output limit. */
export function cut(text: string): string {
  return text.length > lengthMax ? text.slice(0, lengthMax) : text;
}

/** Formats a Lua value. A list is shown as {1; 2}, and any other table as {["key"]=value}. */
export function formatValue(value: LuaValue, heap: Heap): string {
  return valueText(value, heap, 0);
}

function valueText(value: LuaValue, heap: Heap, depth: number): string {
  if (depth === depthMax) return '<max recursion level reached! Nested table?>';
  if (typeof value === 'string') return quote(cut(value));
  if (typeof value === 'number') return format(['%g', value], heap);
  if (value === undefined) return 'nil';
  if (typeof value === 'boolean') return String(value);
  if (value instanceof LuaTable) return tableText(value, heap, depth);
  if (value === nullPointer) return '"light-userdata@(nil)"';
  return `"${describe(value, heap).replace(': ', '@')}"`;
}

function tableText(table: LuaTable, heap: Heap, depth: number): string {
  const keys: string[] = [];
  const values: string[] = [];
  let isList = true;
  let length = 0;
  for (
    let position = table.seek(0);
    position >= 0 && length < lengthMax;
    position = table.seek(position + 1)
  ) {
    const key = table.keyAt(position);
    if (key !== values.length + 1) isList = false;
    keys.push(valueText(key, heap, depth + 1));
    values.push(valueText(table.valueAt(position), heap, depth + 1));
    length += keys[keys.length - 1].length + values[values.length - 1].length;
  }
  const items = isList ? values : values.map((value, i) => `[${keys[i]}]=${value}`);
  return `{${items.join('; ')}}`;
}

/** Formats a complete command reply. */
export function formatReply(bytes: Uint8Array): string {
  return new ReplyFormatter(bytes).next();
}

class ReplyFormatter {
  readonly #bytes: Uint8Array;
  #at = 0;

  constructor(bytes: Uint8Array) {
    this.#bytes = bytes;
  }

  next(): string {
    const line = this.#line();
    const rest = line.slice(1);
    switch (line[0]) {
      case ':':
        return rest;
      case '$':
        return this.#bulk(Number(rest));
      case '+':
      case '-':
        return quote(line);
      case '*':
        return rest === '-1' ? 'NULL' : `[${this.#items(Number(rest)).join(',')}]`;
      case '~':
        return `~(${this.#items(Number(rest)).join(',')})`;
      case '%':
        return `{${this.#pairs(Number(rest)).join(',')}}`;
      case '_':
        return '(null)';
      case '#':
        return rest === 't' ? '#true' : '#false';
      case ',':
        return `(double) ${rest}`;
      default:
        // Redis shows nothing for the other reply types.
        return '';
    }
  }

  #line(): string {
    const end = this.#bytes.indexOf(13, this.#at);
    const line = latin1(this.#bytes, this.#at, end);
    this.#at = end + 2;
    return line;
  }

  #bulk(length: number): string {
    if (length < 0) return 'NULL';
    const start = this.#at;
    this.#at += length + 2;
    return quote(latin1(this.#bytes, start, start + Math.min(length, lengthMax)));
  }

  #items(count: number): string[] {
    return Array.from({ length: count }, () => this.next());
  }

  #pairs(count: number): string[] {
    return Array.from({ length: count }, () => `${this.next()} => ${this.next()}`);
  }
}
