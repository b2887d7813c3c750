/**
 * Stores a t-digest in the arena, the memory that holds the keyspace. A digest has a root block
 * with a few numbers, and one byte array with the mean and weight of each centroid.
 * probabilistic/layout.ts calls such an array a part.
 *
 * (1) No unmerged observations are stored. Redis buffers observations and merges them when the
 *     digest is read or saved, so its results depend on when that happens. Here the results depend
 *     only on the write commands, which keeps replicas and restored backups identical to the
 *     primary.
 */
import { firstPart, partLength } from '../probabilistic/layout.ts';
import { PartStore } from '../probabilistic/store.ts';
import { Centroids } from './centroids.ts';

/** The positions of the numbers in the root block, counted in doubles. */
export const tDigestFields = { compression: 1, min: 2, max: 3, total: 4, passes: 5 } as const;
export const centroidBytes = 16;
/** The compression is limited because every write takes time proportional to it. */
export const compressionMax = 1_000_000;

export class TDigestStore extends PartStore {
  create(digest: Centroids): number {
    const root = this.addPart(this.createRoot([]), 0);
    this.save(root, digest);
    return root;
  }

  load(root: number): Centroids {
    const { arena } = this;
    const digest = new Centroids(arena.f64(root, tDigestFields.compression));
    digest.min = arena.f64(root, tDigestFields.min);
    digest.max = arena.f64(root, tDigestFields.max);
    digest.total = arena.f64(root, tDigestFields.total);
    digest.passes = arena.f64(root, tDigestFields.passes);
    const cursor = this.cursor.open(root, firstPart);
    for (let i = 0, count = partLength(arena, root, firstPart) / centroidBytes; i < count; i++) {
      digest.means.push(cursor.f64(2 * i));
      digest.weights.push(cursor.f64(2 * i + 1));
    }
    return digest;
  }

  save(root: number, digest: Centroids): void {
    const { arena } = this;
    const { means, weights } = digest;
    arena.setF64(root, tDigestFields.compression, digest.compression);
    arena.setF64(root, tDigestFields.min, digest.min);
    arena.setF64(root, tDigestFields.max, digest.max);
    arena.setF64(root, tDigestFields.total, digest.total);
    arena.setF64(root, tDigestFields.passes, digest.passes);
    this.replacePart(root, firstPart, means.length * centroidBytes);
    const cursor = this.cursor.open(root, firstPart);
    for (let i = 0; i < means.length; i++) {
      cursor.setF64(2 * i, means[i]);
      cursor.setF64(2 * i + 1, weights[i]);
    }
  }
}
