/**
 * Reads the RDB opcode with which Valkey records a slot import that was in progress when the data
 * set was saved.
 */
import { latin1 } from '../../../common/base/bytes.ts';
import { slotCount } from '../../../common/base/crc16.ts';
import type { RdbInput, RdbString } from './rdb-input.ts';
import { slotImportField } from './types.ts';
import { more } from './value-builder.ts';

const wrongRange = 'Invalid slot import range in RDB';

/**
 * Reads the opcode's data and passes it to `aux` as the equivalent aux field, whose value has the
 * form `name first-last …`.
 */
export function takeSlotImport(
  input: RdbInput,
  name: RdbString,
  aux: ((name: string, value: string) => void) | undefined,
): number {
  const outcome = input.string(name);
  if (outcome < 0) return outcome;
  const count = input.length();
  if (count < 0) return count;
  if (count > slotCount) return input.fail(wrongRange);
  let text = latin1(name.bytes, name.start, name.end);
  for (let i = 0; i < count; i++) {
    const first = input.length();
    if (first < 0) return first;
    const last = input.length();
    if (last < 0) return last;
    if (first > last || last >= slotCount) return input.fail(wrongRange);
    text += ` ${first}-${last}`;
  }
  aux?.(slotImportField, text);
  return more;
}
