/**
 * The RDB encoding of a t-digest. It has these items, in order:
 *
 *   3 doubles     the compression, the minimum and the maximum
 *   4 integers    the capacity, merged centroid count, unmerged centroid count and merge pass count
 *   2 doubles     the total merged weight and the total unmerged weight
 *   doubles       the means of all merged centroids, and then their weights
 */
import type { View } from '../../../storage/memory/view.ts';
import type { ModuleOutput } from '../../persistence/rdb/module-codec.ts';
import { firstPart, pageBytes, pageOf, partLength } from '../probabilistic/layout.ts';
import type { Decoding, Encoding, SketchReader } from '../probabilistic/rdb.ts';
import { Centroids, capacityOf } from './centroids.ts';
import { centroidBytes, compressionMax, type TDigestStore, tDigestFields } from './store.ts';

export function* decode(reader: SketchReader<TDigestStore>): Decoding {
  const invalid = 'Invalid t-digest';
  const compression = yield* reader.double();
  const min = yield* reader.double();
  const max = yield* reader.double();
  const [, count, unmerged, passes] = yield* reader.integers(4);
  yield* reader.double();
  const unmergedWeight = yield* reader.double();
  yield* reader.check(
    Number.isInteger(compression) && compression >= 1 && Number.isSafeInteger(passes),
    invalid,
  );
  yield* reader.check(
    compression <= compressionMax,
    `The compression of a t-digest exceeds the limit of ${compressionMax}`,
  );
  yield* reader.check(count <= capacityOf(compression), invalid);
  const digest = new Centroids(compression);
  const { means, weights } = digest;
  while (means.length < count) means.push(yield* reader.double());
  while (weights.length < count) weights.push(yield* reader.double());
  // If a digest has only one observation, Redis does not merge it into a centroid. The value is
  // then saved only as the minimum and maximum.
  if (count === 0 && unmerged === 1) {
    means.push(min);
    weights.push(unmergedWeight);
  }
  digest.total = weights.reduce((sum, weight) => sum + weight, 0);
  digest.passes = passes;
  if (means.length > 0) {
    // Rounding in Redis can leave a mean slightly outside the extremes, or out of order.
    for (let i = 1; i < means.length; i++) if (means[i] < means[i - 1]) means[i] = means[i - 1];
    digest.min = Math.min(min, means[0]);
    digest.max = Math.max(max, means[means.length - 1]);
  }
  const hasValidWeights =
    [digest.total, ...weights].every(Number.isSafeInteger) &&
    weights.every((weight) => weight >= 1);
  yield* reader.check(
    hasValidWeights && [digest.min, digest.max, ...means].every(Number.isFinite),
    invalid,
  );
  reader.create(reader.store.create(digest));
}

export function* encode(view: View, root: number, output: ModuleOutput): Encoding {
  const compression = view.f64(root, tDigestFields.compression);
  const length = partLength(view, root, firstPart);
  output.double(compression);
  output.double(view.f64(root, tDigestFields.min));
  output.double(view.f64(root, tDigestFields.max));
  output.unsigned(capacityOf(compression));
  output.unsigned(length / centroidBytes);
  output.unsigned(0);
  output.unsigned(view.f64(root, tDigestFields.passes));
  output.double(view.f64(root, tDigestFields.total));
  output.double(0);
  for (const offset of [0, 8]) {
    for (let at = offset; at < length; at += centroidBytes) {
      if (at >= pageBytes && at % pageBytes === offset) yield;
      const pageRef = pageOf(view, root, firstPart, Math.floor(at / pageBytes));
      output.double(view.f64(pageRef, (at % pageBytes) / 8));
    }
  }
}
