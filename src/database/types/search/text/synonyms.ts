/** The synonym groups of an index. */
import { foldCase } from './case-folding.ts';

const noGroups: readonly string[] = [];
/** The estimated heap size of a map entry with its array. */
const entryBytes = 120;
const searchedGroupsMax = 64;

export class Synonyms {
  /** The group IDs of each case-folded term. */
  readonly groups = new Map<string, string[]>();
  bytes = 0;
  /** The number of pairs of a term and a group. */
  count = 0;
  /**
   * For terms with many groups, the group IDs are also stored in a set. This speeds up the check
   * for duplicates, so that loading the groups takes linear time.
   */
  readonly #sets = new Map<string, Set<string>>();

  groupsOf(term: string): readonly string[] {
    return this.groups.size === 0 ? noGroups : (this.groups.get(term) ?? noGroups);
  }

  add(word: string, group: string): void {
    const term = foldCase(word);
    let groups = this.groups.get(term) ?? [];
    const set = this.#sets.get(term);
    if (set?.has(group) ?? groups.includes(group)) return;
    // `push` would reserve room for 16 more groups, which most terms never get.
    if (groups.length === 0) groups = [group];
    else groups.push(group);
    if (set !== undefined) set.add(group);
    else if (groups.length > searchedGroupsMax) this.#sets.set(term, new Set(groups));
    this.groups.set(term, groups);
    this.count++;
    this.bytes += entryBytes + term.length + group.length;
  }
}
