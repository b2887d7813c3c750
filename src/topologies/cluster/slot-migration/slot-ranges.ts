/** Slot ranges as [first, last] pairs, in the order in which a command gave them. */
import { slotCount } from '../../../common/base/crc16.ts';

export type SlotRanges = readonly (readonly [number, number])[];

export function isInRanges(ranges: SlotRanges, slot: number): boolean {
  return ranges.some(([first, last]) => slot >= first && slot <= last);
}

export function slotsOfRanges(ranges: SlotRanges): number[] {
  const slots: number[] = [];
  for (const [first, last] of ranges) for (let slot = first; slot <= last; slot++) slots.push(slot);
  return slots;
}

/** Merges sorted slots into ranges. */
export function rangesOfSlots(slots: readonly number[]): SlotRanges {
  const ranges: [number, number][] = [];
  for (const slot of slots) {
    const latest = ranges.at(-1);
    if (latest !== undefined && latest[1] === slot - 1) latest[1] = slot;
    else ranges.push([slot, slot]);
  }
  return ranges;
}

/** Formats ranges as Valkey does: `0-5 7-7`. */
export function slotRangesText(ranges: SlotRanges): string {
  return ranges.map(([first, last]) => `${first}-${last}`).join(' ');
}

/** Parses the output of `slotRangesText`. Returns undefined if `text` is invalid. */
export function readSlotRanges(text: string): SlotRanges | undefined {
  const ranges: [number, number][] = [];
  for (const word of text.split(' ')) {
    const match = /^(\d{1,5})-(\d{1,5})$/.exec(word);
    const [first, last] = [Number(match?.[1]), Number(match?.[2])];
    if (!(first <= last && last < slotCount)) return undefined;
    ranges.push([first, last]);
  }
  return ranges;
}

/** Formats sorted slots for the log: `0-5,7`. */
export function compactRangesText(slots: readonly number[]): string {
  const ranges = rangesOfSlots(slots);
  return ranges.map(([first, last]) => (first === last ? first : `${first}-${last}`)).join(',');
}
