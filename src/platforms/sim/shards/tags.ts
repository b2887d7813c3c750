/** The hash tags of the simulated clients. Nearly every full batch of a move has one of them. */
import { latin1Bytes } from '../../../common/base/bytes.ts';
import { keySlot, slotCount } from '../../../common/base/crc16.ts';
import {
  isInRanges,
  type SlotRanges,
} from '../../../topologies/cluster/slot-migration/slot-ranges.ts';
import { keyIn } from './cluster.ts';

const spacing = 1024;

const slots = new Map(
  Array.from({ length: slotCount / spacing }, (_, i) => {
    const first = i * spacing + spacing / 2;
    const name = keyIn(first, first + 31, 't');
    return [`{${name}}`, keySlot(latin1Bytes(name), 0, name.length)];
  }),
);

/** With their braces, to be put in front of a key. */
export const tags = [...slots.keys()];

export function tagsIn(ranges: SlotRanges): string[] {
  return tags.filter((tag) => isInRanges(ranges, slots.get(tag) as number));
}
