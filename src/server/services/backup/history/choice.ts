/**
 * Chooses among the histories of a backup directory. An operator's choice is a suffix of the
 * backup's location, as in `s3://bucket/shop@3f9a61c0`. A cluster may need several IDs, separated
 * by commas.
 */
import { type Done, Failure } from '../../../../common/platform/failure.ts';
import { forEachParallel } from '../../../../common/platform/parallel.ts';
import { type BackupDirectory, listAll } from '../listing.ts';
import { Records } from './records.ts';
import { type History, HistoryTree } from './tree.ts';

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

/** Sets aside every history that a restore could mean instead of `own`, and yields their IDs. */
export function recordChoice(
  where: BackupDirectory,
  own: Pick<History, 'id' | 'shard'>,
  done: Done<readonly string[]>,
): void {
  listAll(where, (stored) => {
    if (stored instanceof Failure) {
      done(stored);
      return;
    }
    const choices = new Map<string, string>();
    let records = new Records(stored);
    // If a history is set aside, the one that it had replaced takes its place.
    for (;;) {
      const heads = new HistoryTree(records).add(stored).heads();
      const other = heads.find(({ id, shard }) => id !== own.id && shard === own.shard);
      if (other === undefined || choices.has(other.id)) break;
      const name = records.choiceName(own.id, other.id);
      choices.set(other.id, name);
      records = new Records([...records.files, { name, sizeBytes: 0 }]);
    }
    const run = (name: string, next: Done<undefined>): void =>
      where.store.put(where.directory, name, new Uint8Array(0), next);
    forEachParallel([...choices.values()], { atOnce: 1, run }, (failed) =>
      done(failed ?? [...choices.keys()]),
    );
  });
}
