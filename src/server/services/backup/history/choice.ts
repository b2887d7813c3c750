/**
 * Chooses among the histories of a backup directory. An operator's choice is a suffix of the
 * backup's location, as in `s3://bucket/shop@3f9a61c0`. A cluster may need several IDs, separated
 * by commas.
 */
import type { History, HistoryTree } from './tree.ts';

export interface HistoryWish {
  readonly ids: readonly string[];
  /** The second to restore; undefined for the latest data. */
  readonly second?: number | undefined;
  /** True if an ID stands for the history that an earlier restore with that ID has begun. */
  readonly followsHeirs?: boolean | undefined;
}

export function splitLocation(location: string): { path: string; suffix: string; ids: string[] } {
  const [, path = location, suffix = ''] =
    /^(.+?)\/*(@[0-9a-f]{8}(?:,[0-9a-f]{8})*)\/*$/.exec(location) ?? [];
  return { path, suffix, ids: suffix === '' ? [] : suffix.slice(1).split(',') };
}

/** Returns the histories that fit the wish. Several of one shard make a restore ambiguous. */
export function chooseHistories(
  tree: HistoryTree,
  { followsHeirs, ids, second }: HistoryWish,
): History[] {
  const heads = tree.heads();
  const lines = heads.map((head) => tree.succession(head));
  const heirsOf = (history: History): History[] =>
    lines.filter((line) => line.includes(history)).map(([head]) => head);
  const named = tree.stored.filter(({ id }) => ids.includes(id));
  const chosen = named.flatMap((one) => {
    const isChoice = (heir: History): boolean =>
      heir.kind === 'chosen' && tree.succession(heir)[1] === one;
    // The choice does not settle a fork that came after it.
    const followed = followsHeirs ? heads.filter((head) => tree.lineage(head).some(isChoice)) : [];
    return followed.length > 0 ? followed : one;
  });
  const begun = second === undefined ? heads : tree.heads((second + 1) * 1000);
  // An heir has the files of the history that it replaced, and tells where the backup resumes.
  const extended = begun.map((one) => (heirsOf(one).length === 1 ? heirsOf(one)[0] : one));
  const later = heads.filter(({ shard }) => !extended.some((one) => one.shard === shard));
  const rest = [...extended, ...later].filter(
    ({ shard }) => !named.some((one) => one.shard === shard),
  );
  return [...new Set([...chosen, ...rest])];
}
