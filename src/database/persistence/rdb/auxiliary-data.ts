/**
 * Reads and writes the auxiliary data of modules in RDB files. Auxiliary data is state that is not
 * stored in keys. The data of an unknown module is skipped instead of rejected, because Redis Stack
 * writes such data for every module that it has loaded, even for an unused one.
 */

import { latin1, latin1Bytes } from '../../../common/base/bytes.ts';
import {
  auxiliaryKind,
  type ModuleItem,
  type SavedAuxiliary,
} from '../../../storage/keyspace/auxiliary.ts';
import type { Element } from '../../../storage/structures/element.ts';
import { ModuleInput, ModuleOutput, readModuleId } from './module-codec.ts';
import type { RdbInput } from './rdb-input.ts';
import { RdbOutput } from './rdb-output.ts';
import { opcodes } from './types.ts';
import { more, whole } from './value-builder.ts';

/** `REDISMODULE_AUX_BEFORE_RDB`. */
const beforeKeys = 1;
const privatePrefix = 'starling-state-';

/** Encodes the states as RDB records, in a byte string that can be sent to the saving thread. */
export function encodeAuxiliary(states: readonly SavedAuxiliary[]): string {
  if (states.length === 0) return '';
  let encoded = '';
  const sink = {
    write(bytes: Uint8Array, start: number, end: number): void {
      encoded += latin1(bytes, start, end);
    },
  };
  const output = new RdbOutput(sink, { compresses: true, sums: false });
  const items = new ModuleOutput(output);
  for (const saved of states) {
    if (auxiliaryKind(saved.name)?.isPrivate === true) {
      for (const item of saved.items) writePrivate(output, saved.name, item as Uint8Array);
      continue;
    }
    output.byte(opcodes.moduleAux);
    items.id(saved);
    items.unsigned(beforeKeys);
    for (const item of saved.items) items.item(item);
    items.end();
  }
  output.flush();
  return encoded;
}

/**
 * Writes an item of private auxiliary state, which is state that belongs to no Redis module. The
 * item is stored in an RDB aux field. It can be large, so it is written without compression.
 */
export function writePrivate(output: RdbOutput, name: string, item: Uint8Array): void {
  const field = latin1Bytes(privatePrefix + name);
  output.byte(opcodes.aux);
  output.plainString(field, 0, field.length);
  output.plainString(item, 0, item.length);
}

/** Returns the state in an aux field, or undefined if `writePrivate` did not write the field. */
export function privateAuxiliary(
  field: string,
  value: Pick<Element, 'bytes' | 'end' | 'start'>,
): SavedAuxiliary | undefined {
  const kind = field.startsWith(privatePrefix)
    ? auxiliaryKind(field.slice(privatePrefix.length))
    : undefined;
  if (kind?.isPrivate !== true) return undefined;
  const item = new Uint8Array(value.bytes.subarray(value.start, value.end));
  return { name: kind.name, version: kind.version, items: [item] };
}

export class AuxiliaryReader {
  isKnown = false;
  /**
   * The data that was read. It is complete once `step` has returned `whole`, and has no items if
   * the module is unknown.
   */
  saved: SavedAuxiliary = { name: '', version: 0, items: [] };
  readonly #input: ModuleInput;
  #items: ModuleItem[] = [];

  constructor(input: RdbInput) {
    this.#input = new ModuleInput(input);
  }

  /** Reads the module ID and the flag that says whether the data precedes or follows the keys. */
  begin(): number {
    const id = readModuleId(this.#input.input);
    if (typeof id === 'number') return id;
    const when = this.#input.unsigned();
    if (when < 0) return when;
    this.isKnown = auxiliaryKind(id.name) !== undefined;
    this.#items = [];
    this.saved = { ...id, items: this.#items };
    return more;
  }

  /**
   * Reads one item. Returns `more` after an item, `whole` at the end tag, `missing` if the bytes
   * have not arrived yet, or `broken` if they are invalid.
   */
  step(): number {
    const outcome = this.#input.item();
    if (outcome < 0) return outcome;
    const item = this.#input.lastItem;
    if (item === undefined) return whole;
    if (this.isKnown) this.#items.push(item instanceof Uint8Array ? new Uint8Array(item) : item);
    return more;
  }
}
