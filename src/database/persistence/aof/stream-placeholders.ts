/**
 * No command makes an entry pending that is not in its stream. Pending entries that were deleted or
 * trimmed are therefore added as *placeholders*, claimed like the others, and removed again.
 */
import type { View } from '../../../storage/memory/view.ts';
import { Id } from '../../../storage/structures/id.ts';
import { IdCursor } from '../../../storage/structures/id-tree.ts';
import { blockCount, blockIn } from '../../../storage/values/named-blocks.ts';
import {
  StreamCursor,
  streamLength,
  streamWords,
} from '../../../storage/values/stream/stream-cursor.ts';
import { groupWords } from '../../../storage/values/stream/stream-groups.ts';
import { streamIdText } from '../../../storage/values/stream/stream-id.ts';
import type { StateCommand } from './stream-state-commands.ts';

type Ids = Generator<Id, undefined>;

export class Placeholders {
  count = 0;
  readonly last = new Id();
  readonly #view: View;
  readonly #root: number;
  readonly #pending: Ids;
  #next: Id | undefined;
  #firstEntry: Id | undefined;

  constructor(view: View, root: number) {
    this.#view = view;
    this.#root = root;
    this.#pending = this.#pendingIds();
    this.#next = this.#pending.next().value;
  }

  /** Returns the next placeholder before an entry, or before the end. Call it for every entry. */
  takeBefore(entry: Id | undefined): Id | undefined {
    const id = this.#next;
    if (id === undefined) return undefined;
    this.#firstEntry ??= entry && new Id().copy(entry);
    const order = entry === undefined ? -1 : id.compare(entry);
    if (order <= 0) this.#next = this.#pending.next().value;
    if (order >= 0) return undefined;
    this.count++;
    return this.last.copy(id);
  }

  /**
   * Yields the commands that remove the placeholders, and an empty one for any other step. Leading
   * ones are trimmed, because XSETID cannot reset `max-deleted-entry-id` to 0 after an XDEL.
   */
  *removals(): Generator<StateCommand> {
    const entries = new StreamCursor(this.#view);
    const first = this.#firstEntry ?? this.last;
    for (const id of this.last.compare(first) > 0 ? this.#pendingIds() : []) {
      entries.begin(this.#root, id, id, true);
      yield id.compare(first) < 0 || entries.next() ? [] : ['XDEL', streamIdText(id)];
    }
    yield ['XTRIM', 'MAXLEN', `${streamLength(this.#view, this.#root)}`];
  }

  #pendingIds(): Ids {
    const groups = this.#view.i32(this.#root, streamWords.groups);
    return this.#merged(groups, 0, blockCount(this.#view, groups));
  }

  /** Yields the IDs that are pending in a range of the groups, in order and once each. */
  *#merged(groups: number, from: number, to: number): Ids {
    const view = this.#view;
    if (to - from === 1) {
      const cursor = new IdCursor(view);
      let isMore = cursor.first(view.i32(blockIn(view, groups, from), groupWords.pending));
      for (; isMore; isMore = cursor.next()) {
        const id = cursor.readId(new Id());
        // Only RESTORE can make 0-0 pending, and XADD would refuse it.
        if (!id.isZero) yield id;
      }
    } else if (to > from) {
      const middle = (from + to) >> 1;
      const [left, right] = [this.#merged(groups, from, middle), this.#merged(groups, middle, to)];
      for (let a = left.next().value, b = right.next().value; a || b;) {
        const order = a && b ? a.compare(b) : a ? -1 : 1;
        yield (order <= 0 ? a : b) as Id;
        if (order <= 0) a = left.next().value;
        if (order >= 0) b = right.next().value;
      }
    }
  }
}
