/**
 * The encoder and settings of `cjson`, compatible with lua-cjson 2.1. The decoder is in
 * `json-reader.ts`.
 */
import { formatGeneral } from '../../../common/base/digits/decimal.ts';
import { ByteBuilder } from '../byte-builder.ts';
import { LuaError } from '../error.ts';
import type { Heap } from '../heap.ts';
import { numberText } from '../number-text.ts';
import { LuaTable } from '../table.ts';
import { typeName } from '../type-name.ts';
import { isTrue, type LuaFunction, type LuaValue, nullPointer } from '../value.ts';
import {
  type Args,
  intArg,
  isAbsent,
  type Library,
  large,
  plain,
  resultsMax,
  stringArg,
} from './arguments.ts';
import { arrayMark, JsonReader } from './json-reader.ts';

/** Settings that scripts can change. They persist across scripts until the scripts are flushed. */
export class JsonSettings {
  sparseConvert = false;
  sparseRatio = 2;
  sparseSafe = 10;
  encodeDepthMax = 1000;
  decodeDepthMax = 1000;
  precision = 14;
  keepsBuffer = true;
  encodesInvalid: boolean | 'null' = false;
  decodesInvalid = true;
  /**
   * True to give decoded arrays a metatable, by which an empty one is encoded as an array again.
   */
  marksArrays = false;
}

type Names<T> = {
  [Name in keyof JsonSettings]: JsonSettings[Name] extends T ? Name : never;
}[keyof JsonSettings];

const intMax = 0x7fffffff;
const inheritanceMax = 100;
/** lua-cjson needs this many free slots on Lua's stack to encode a table. */
const spareSlots = 3;

/**
 * Returns a reader and a writer to keep alive, so that V8 does not discard their hidden classes and
 * optimized code. See `Heap.pinnedInstances`.
 */
export function jsonPinnedInstances(settings: JsonSettings, heap: Heap): object[] {
  return [new JsonReader('', settings, heap), new JsonWriter(settings, heap)];
}

/** Creates the `cjson` table. Each instance from `cjson.new` has its own settings. */
export function jsonTable(settings: JsonSettings, heap: Heap): LuaTable {
  const library = jsonLibrary(settings, heap);
  const table = new LuaTable(heap, 0, Object.keys(library).length);
  for (const [name, value] of Object.entries(library)) table.set(name, value);
  table.set('null', nullPointer);
  table.set('_NAME', 'cjson');
  table.set('_VERSION', '2.1.0');
  return table;
}

function jsonLibrary(settings: JsonSettings, heap: Heap): Library {
  const number = (name: Names<number>, min: number, max: number): LuaFunction =>
    plain((...args) =>
      setNumber(settings, name, { args: checkArgumentCount(args, 1), index: 0, min, max }),
    );
  return {
    encode: large((args) => {
      const writer = new JsonWriter(settings, heap);
      writer.write(onlyArgument(args));
      return writer.output.finish();
    }),
    decode: large((args) => {
      onlyArgument(args);
      return new JsonReader(stringArg(args, 0), settings, heap).read();
    }),
    encode_sparse_array: plain((...args) => {
      checkArgumentCount(args, 3);
      return [
        setFlag(settings, 'sparseConvert', args),
        setNumber(settings, 'sparseRatio', { args, index: 1, min: 0, max: intMax }),
        setNumber(settings, 'sparseSafe', { args, index: 2, min: 0, max: intMax }),
      ];
    }),
    decode_array_with_array_mt: plain((...args) =>
      setFlag(settings, 'marksArrays', checkArgumentCount(args, 1)),
    ),
    encode_max_depth: number('encodeDepthMax', 1, intMax),
    decode_max_depth: number('decodeDepthMax', 1, intMax),
    encode_number_precision: number('precision', 1, 14),
    encode_keep_buffer: plain((...args) =>
      setFlag(settings, 'keepsBuffer', checkArgumentCount(args, 1)),
    ),
    encode_invalid_numbers: plain((...args) => setInvalid(settings, checkArgumentCount(args, 1))),
    decode_invalid_numbers: plain((...args) =>
      setFlag(settings, 'decodesInvalid', checkArgumentCount(args, 1)),
    ),
    new: plain(() => jsonTable(new JsonSettings(), heap)),
  };
}

function onlyArgument(args: Args): LuaValue {
  if (args.length !== 1) throw LuaError.argument(1, 'expected 1 argument');
  return args[0];
}

function checkArgumentCount(args: Args, max: number): Args {
  if (args.length > max) throw LuaError.argument(max + 1, 'found too many arguments');
  return args;
}

interface NumberOption {
  readonly args: Args;
  readonly index: number;
  readonly min: number;
  readonly max: number;
}

function setNumber(
  settings: JsonSettings,
  name: Names<number>,
  { args, index, min, max }: NumberOption,
): number {
  if (!isAbsent(args, index)) {
    const value = intArg(args, index);
    if (value < min || value > max) {
      throw LuaError.argument(1, `expected integer between ${min} and ${max}`);
    }
    settings[name] = value;
  }
  return settings[name];
}

function setFlag(
  settings: JsonSettings,
  name: 'sparseConvert' | 'keepsBuffer' | 'decodesInvalid' | 'marksArrays',
  args: Args,
): boolean {
  const value = args[0];
  if (typeof value === 'boolean') settings[name] = value;
  else if (value !== undefined) settings[name] = optionOf(args, ['off', 'on']) === 'on';
  return settings[name];
}

function setInvalid(settings: JsonSettings, args: Args): LuaValue {
  const value = args[0];
  if (typeof value === 'boolean') settings.encodesInvalid = value;
  else if (value !== undefined) {
    const option = optionOf(args, ['off', 'on', 'null']);
    settings.encodesInvalid = option === 'null' ? 'null' : option === 'on';
  }
  return settings.encodesInvalid;
}

function optionOf(args: Args, options: readonly string[]): string {
  const option = stringArg(args, 0);
  if (options.includes(option)) return option;
  throw LuaError.argument(1, `invalid option '${option}'`);
}

const escapes: Readonly<Record<string, string>> = {
  '"': '\\"',
  '\\': '\\\\',
  '/': '\\/',
  '\b': '\\b',
  '\t': '\\t',
  '\n': '\\n',
  '\f': '\\f',
  '\r': '\\r',
};
/** The characters that need escaping. Bytes from 0x80 on are not escaped. */
const escaped = /[^ !#-.0-[\]-~\x80-\xff]/g;

function escapeOf(character: string): string {
  const code = character.charCodeAt(0).toString(16).padStart(4, '0');
  return escapes[character] ?? `\\u${code}`;
}

function escapeAll(text: string): string {
  return text.replace(escaped, escapeOf);
}

/** Up to this length, a loop is faster than calling `replace`. */
const shortStringMax = 256;
const quote = 34;
const comma = 44;
const colon = 58;
const openBracket = 91;
const closeBracket = 93;
const openBrace = 123;
const closeBrace = 125;

const needsEscape = Uint8Array.from({ length: 256 }, (_, code) =>
  Number(code < 32 || code === quote || code === 47 || code === 92 || code === 127),
);

/** A table that has been written in part. */
interface Open {
  readonly outer: Open | undefined;
  readonly depth: number;
  /** The slots of Lua's stack that lua-cjson would use up to here, which limit its nesting. */
  readonly slots: number;
  readonly table: LuaTable;
  /** The length of an array, or -1 for an object. */
  readonly length: number;
  /** The number of elements written, or the position after the last entry written. */
  position: number;
}

/** The writer does not recurse, because a script can raise the limit on nesting. */
class JsonWriter {
  readonly output: ByteBuilder;
  readonly #settings: JsonSettings;

  constructor(settings: JsonSettings, heap: Heap) {
    this.#settings = settings;
    this.output = new ByteBuilder(heap);
  }

  write(value: LuaValue): void {
    let open: Open | undefined;
    if (value instanceof LuaTable) open = this.#open(value, undefined);
    else this.#scalar(value);
    while (open !== undefined) {
      const inner: LuaTable | undefined = open.length < 0 ? this.#object(open) : this.#array(open);
      open = inner === undefined ? open.outer : this.#open(inner, open);
    }
  }

  #scalar(value: LuaValue): void {
    const { output } = this;
    if (typeof value === 'string') this.#string(value);
    else if (typeof value === 'number') this.#number(value);
    else if (typeof value === 'boolean') output.add(value ? 'true' : 'false');
    else if (value === undefined || value === nullPointer) output.add('null');
    else fail(value, 'type not supported');
  }

  #string(text: string): void {
    const { output } = this;
    output.byte(quote);
    if (!output.addUnless(text, needsEscape)) this.#escaped(text);
    output.byte(quote);
  }

  #escaped(text: string): void {
    const { output } = this;
    if (text.length > shortStringMax) {
      output.flush().addConverted(text, escapeAll);
      return;
    }
    for (let i = 0; i < text.length; i++) {
      const code = text.charCodeAt(i);
      if (needsEscape[code] === 0) output.byte(code);
      else output.add(escapeOf(text[i]));
    }
  }

  #number(value: number): void {
    if (Number.isFinite(value) && this.#settings.precision === 14) this.output.number(value);
    else this.output.add(this.#numberSlowPath(value));
  }

  #numberSlowPath(value: number): string {
    const { encodesInvalid, precision } = this.#settings;
    if (!Number.isFinite(value)) {
      if (encodesInvalid === 'null') return 'null';
      if (!encodesInvalid) return fail(value, 'must not be NaN or Inf');
      return Number.isNaN(value) ? 'nan' : numberText(value);
    }
    const sign = value < 0 || Object.is(value, -0) ? '-' : '';
    return sign + formatGeneral(Math.abs(value), precision, false);
  }

  #open(table: LuaTable, outer: Open | undefined): Open {
    const depth = (outer?.depth ?? 0) + 1;
    const slots = outer === undefined ? 1 : outer.slots + (outer.length < 0 ? 2 : 1);
    if (depth > this.#settings.encodeDepthMax || slots + spareSlots > resultsMax) {
      throw LuaError.runtime(`Cannot serialise, excessive nesting (${depth})`);
    }
    // An empty table is an object unless it is marked.
    const length = isMarkedArray(table) ? table.length : this.#arrayLength(table) || -1;
    this.output.byte(length < 0 ? openBrace : openBracket);
    return { outer, depth, slots, table, length, position: 0 };
  }

  /** Continues an array up to its end, or up to an element that is a table, which it returns. */
  #array(open: Open): LuaTable | undefined {
    const { length, table } = open;
    for (let i = open.position + 1; i <= length; i++) {
      if (i > 1) this.output.byte(comma);
      const value = table.getNumber(i);
      if (value instanceof LuaTable) {
        open.position = i;
        return value;
      }
      this.#scalar(value);
    }
    this.output.byte(closeBracket);
    return undefined;
  }

  /** Like `#array`, for an object. */
  #object(open: Open): LuaTable | undefined {
    const { output } = this;
    const { table } = open;
    for (let at = table.seek(open.position); at >= 0; at = table.seek(at + 1)) {
      const key = table.keyAt(at);
      if (open.position > 0) output.byte(comma);
      open.position = at + 1;
      if (typeof key === 'string') this.#string(key);
      else if (typeof key === 'number') {
        output.byte(quote);
        this.#number(key);
        output.byte(quote);
      } else fail(key, 'table key must be a number or string');
      output.byte(colon);
      const value = table.valueAt(at);
      if (value instanceof LuaTable) return value;
      this.#scalar(value);
    }
    output.byte(closeBrace);
    return undefined;
  }

  /**
   * Returns the largest key if all keys are positive 32-bit integers. Returns -1 if the table must
   * be encoded as an object.
   */
  #arrayLength(table: LuaTable): number {
    const { sparseConvert, sparseRatio, sparseSafe } = this.#settings;
    let largest = 0;
    let items = 0;
    for (let position = table.seek(0); position >= 0; position = table.seek(position + 1)) {
      const key = table.keyAt(position);
      if (typeof key !== 'number' || key < 1 || (key | 0) !== key) return -1;
      if (key > largest) largest = key;
      items++;
    }
    if (sparseRatio > 0 && largest > items * sparseRatio && largest > sparseSafe) {
      return sparseConvert ? -1 : fail(table, 'excessively sparse array');
    }
    return largest;
  }
}

/** The mark can also be inherited through `__index` tables. */
function isMarkedArray(table: LuaTable): boolean {
  let holder: LuaValue = table.meta;
  for (let i = 0; i < inheritanceMax && holder instanceof LuaTable; i++) {
    const mark = holder.get(arrayMark);
    if (mark !== undefined) return isTrue(mark);
    holder = holder.meta?.get('__index');
  }
  return false;
}

function fail(value: LuaValue, reason: string): never {
  throw LuaError.runtime(`Cannot serialise ${typeName(value)}: ${reason}`);
}
