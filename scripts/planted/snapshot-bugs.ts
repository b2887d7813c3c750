/** Bugs that make a snapshot differ from the data set at its start. See bugs.ts. */
import type { PlantedBug } from './bugs.ts';

const about = 'a snapshot is an exact image of one instant';
const test = 'storage/memory/snapshot-view.property.test.ts';
const pages = 'storage/memory/pages.ts';
const passed = 'storage/memory/passed-blocks.ts';

export const plantedSnapshotBugs: readonly PlantedBug[] = [
  {
    name: 'snapshot: only the first line of a write is copied',
    about,
    file: pages,
    text: 'line <= last >>> lineShift',
    by: 'line <= start >>> lineShift',
    test,
  },
  {
    name: 'snapshot: a page that was freed meanwhile counts as unused',
    about,
    file: pages,
    text: 'copyOf[page] < this.#firstCopy - 1',
    by: 'copyOf[page] < this.#firstCopy',
    test,
  },
  {
    name: "snapshot: an index keeps the previous snapshot's entries",
    about,
    file: pages,
    text: 'area[at + i] = 0;',
    by: 'area[at + i] |= 0;',
    test,
  },
  {
    name: "snapshot: the previous snapshot's blocks stay passed",
    about,
    file: passed,
    text: 'byteOffset, byteOffset + bitmapBytes',
    by: 'byteOffset, byteOffset',
    test,
  },
  {
    name: 'snapshot: passing a block passes its neighbor',
    about,
    file: passed,
    text: 'bits[last >>> 5] |= mask & ~(-2 << (last & 31));',
    by: 'bits[last >>> 5] |= mask;',
    test,
  },
];
