/**
 * Merges the results of a KNN query in a cluster. Each shard finds its own K nearest neighbors, and
 * the result is the K nearest among all of those.
 */
import type { Query } from '../execute/query.ts';

export interface Knn {
  readonly k: number;
  /**
   * The index of the KNN distance in `Query.yields`, the list of the names under which distances
   * are returned.
   */
  readonly number: number;
}

export function knnOf({ tree, yields }: Query): Knn | undefined {
  if (tree.kind !== 'knn') return undefined;
  return { k: tree.limit, number: yields.indexOf(tree.alias as string) };
}

/** Returns the K nearest rows, the nearest first. */
export function nearest<Row>(
  rows: readonly Row[],
  { k }: Knn,
  distanceOf: (row: Row) => number,
): Row[] {
  return rows.toSorted((a, b) => distanceOf(a) - distanceOf(b) || 0).slice(0, k);
}
