/**
 * The RDB encoding of a count-min sketch: width, depth, total and the counters. Version 1 (Redis
 * 8.12) has the size of a counter before the counters.
 */
import type { View } from '../../../storage/memory/view.ts';
import type { ModuleOutput } from '../../persistence/rdb/module-codec.ts';
import { depthMax, firstPart, sketchBytesMax } from '../probabilistic/layout.ts';
import {
  type Decoding,
  type Encoding,
  type SketchReader,
  writePart,
} from '../probabilistic/rdb.ts';
import {
  type CountMinStore,
  cellBytes,
  cellSizes,
  countMinFields,
  usualCellBytes,
} from './store.ts';

export function* decode(reader: SketchReader<CountMinStore>): Decoding {
  const [width, depth] = yield* reader.integers(3);
  const { high, low } = reader.input.input;
  const [size] = reader.version === 0 ? [usualCellBytes] : yield* reader.integers(1);
  const bytes = width * depth * size;
  yield* reader.check(bytes > 0 && cellSizes.includes(size), 'Invalid count-min sketch');
  yield* reader.check(
    bytes <= sketchBytesMax && depth <= depthMax,
    'A count-min sketch exceeds the limit of 500 MiB or 65536 rows',
  );
  reader.create(reader.store.createRoot([width, depth, low, high, size - usualCellBytes]));
  yield* reader.part(bytes);
}

/** Uses the older version if it can hold the sketch, so that older servers can load it. */
export function versionOf(view: View, root: number): number {
  return cellBytes(view, root) === usualCellBytes ? 0 : 1;
}

export function* encode(view: View, root: number, output: ModuleOutput): Encoding {
  output.unsigned(view.f64(root, countMinFields.width));
  output.unsigned(view.f64(root, countMinFields.depth));
  output.unsigned64(view.f64(root, countMinFields.totalLo), view.f64(root, countMinFields.totalHi));
  if (versionOf(view, root) > 0) output.unsigned(cellBytes(view, root));
  yield* writePart(view, root, firstPart, output);
}
