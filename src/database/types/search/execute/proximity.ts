/**
 * Checks that the parts of a phrase occur close enough together in a document. SLOP and INORDER use
 * the same check. The parts are the children of an intersection (AND) in the query. The slop is the
 * number of other words between the first part and the last. Parts without word positions, such as
 * tags, are ignored.
 */
import type { Deadline } from './deadline.ts';
import type { Matcher } from './matcher.ts';

export class Proximity {
  readonly isOrdered: boolean;
  readonly #slop: number;
  readonly #children: readonly Matcher[];
  readonly #deadline: Deadline;
  /**
   * These three arrays have an element for each part that has positions: the part's list of
   * positions, the length of that list, and the current index into it.
   */
  readonly #lists: Int32Array[];
  readonly #counts: Int32Array;
  readonly #offsets: Int32Array;

  constructor(
    children: readonly Matcher[],
    rule: { readonly slop: number; readonly isOrdered: boolean },
    deadline: Deadline,
  ) {
    this.isOrdered = rule.isOrdered;
    this.#slop = rule.slop < 0 ? 0x3fffffff : Math.min(rule.slop, 0x3fffffff);
    this.#children = children;
    this.#deadline = deadline;
    this.#lists = children.map(({ positions }) => positions);
    this.#counts = new Int32Array(children.length);
    this.#offsets = new Int32Array(children.length);
  }

  /** True if the parts are close enough. All children must be positioned at the same document. */
  holds(): boolean {
    const children = this.#children;
    let parts = 0;
    for (let i = 0; i < children.length; i++) {
      const count = children[i].readPositions();
      if (count === 0) continue;
      this.#lists[parts] = children[i].positions;
      this.#counts[parts] = count;
      this.#offsets[parts++] = 0;
    }
    if (parts < 2) return true;
    return this.isOrdered ? this.#holdsInOrder(parts) : this.#holdsInAnyOrder(parts);
  }

  #holdsInOrder(parts: number): boolean {
    const lists = this.#lists;
    const counts = this.#counts;
    const offsets = this.#offsets;
    for (let start = 0; start < counts[0]; start++) {
      const first = lists[0][start];
      let last = first;
      let part = 1;
      for (; part < parts; part++) {
        const list = lists[part];
        let at = offsets[part];
        while (at < counts[part] && list[at] < last) at++;
        if (at === counts[part]) return false;
        offsets[part] = at;
        last = list[at];
        if (last - first - part > this.#slop) break;
      }
      if (part === parts) return true;
      this.#deadline.spend(part);
    }
    return false;
  }

  /**
   * Slides a window over the document by repeatedly advancing the part whose current position is
   * the lowest.
   */
  #holdsInAnyOrder(parts: number): boolean {
    const lists = this.#lists;
    const offsets = this.#offsets;
    for (;;) {
      let earliest = 0;
      let low = lists[0][offsets[0]];
      let high = low;
      for (let part = 1; part < parts; part++) {
        const position = lists[part][offsets[part]];
        if (position > high) high = position;
        if (position < low) {
          low = position;
          earliest = part;
        }
      }
      if (high > low && high - low - (parts - 1) <= this.#slop) return true;
      if (++offsets[earliest] === this.#counts[earliest]) return false;
      this.#deadline.spend(parts);
    }
  }
}

/**
 * Returns the smallest distance between a position in `left` and a position in `right`. The search
 * stops as soon as it finds a distance of 1 or 0.
 */
export function closestDistance(
  left: Int32Array,
  leftCount: number,
  right: Int32Array,
  rightCount: number,
): number {
  let closest = Math.abs(left[0] - right[0]);
  for (let i = 0, j = 0; closest > 1 && i < leftCount && j < rightCount;) {
    closest = Math.min(closest, Math.abs(left[i] - right[j]));
    if (right[j] > left[i]) i++;
    else j++;
  }
  return closest;
}
