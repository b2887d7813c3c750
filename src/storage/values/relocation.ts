/**
 * Active defragmentation of values of every type. A large value is moved by a generator, called a
 * walk. The walk yields whenever its work budget is used up, so that commands can run.
 * `memory/relocator.ts` has the rules for walks.
 *
 * (1) The caller must abandon a walk if the value's type or encoding changed during a yield.
 */
import type { Locator, Relocator, Walk } from '../memory/relocator.ts';
import { OrderedTrees } from '../structures/ordered-tree-editor.ts';
import { relocateOrderedTree, relocateQuicklist, relocateTable } from '../structures/relocation.ts';
import { fieldTime, relocateFieldValue } from './fields.ts';
import { formOf, formWords } from './form.ts';
import { relocateStream } from './stream/stream-relocation.ts';
import { fieldsWord, timesWord } from './timed-root.ts';
import { encodingOf, encodings, isTypeTag, rootWord, typeOf, types } from './value.ts';
import type { Values } from './values.ts';
import { zsetRootWords } from './zset/zset-cursor.ts';
import { memberScore } from './zset/zset-member.ts';

export class ValueRelocation {
  readonly #mover: Relocator;
  readonly #values: Values;
  readonly #trees: OrderedTrees;

  constructor(mover: Relocator, values: Values) {
    this.#mover = mover;
    this.#values = values;
    this.#trees = new OrderedTrees(mover.arena);
  }

  /** Moves a value that has only a few blocks. Returns false if the value needs `walk`. */
  moveSmall(ref: number): boolean {
    const mover = this.#mover;
    if (isTypeTag(typeOf(mover.arena, ref))) return false;
    const encoding = encodingOf(mover.arena, ref);
    switch (encoding) {
      case encodings.int:
      case encodings.embstr:
      case encodings.raw:
        return true;
      case encodings.block:
      case encodings.listpack:
      case encodings.intset:
        mover.moveAt(ref, rootWord);
        return true;
      case encodings.timedListpack:
        mover.moveAt(mover.moveAt(ref, rootWord), fieldsWord);
        return true;
      case encodings.form:
        // The hash shares its field names with other hashes through a form (form.ts). The names can
        // move, but the form's own 16-byte block cannot, because all of those hashes point to it.
        mover.moveAt(formOf(mover.arena, mover.moveAt(ref, rootWord)), formWords.names);
        return true;
      default:
        return false;
    }
  }

  /**
   * Moves a large value incrementally. Calling `record` returns the current reference to the key's
   * record (the block that stores the key).
   */
  *walk(record: Locator): Walk {
    const mover = this.#mover;
    const { arena } = mover;
    const root = mover.within(record, rootWord);
    const type = typeOf(arena, record());
    switch (type) {
      case types.string:
        return;
      case types.list:
        return yield* relocateQuicklist(mover, root, this.#values.quicklists);
      case types.set:
        if (encodingOf(arena, record()) === encodings.timedTable) return yield* this.#timed(root);
        return yield* relocateTable(mover, root, (member) => mover.move(member));
      case types.hash:
        if (encodingOf(arena, record()) === encodings.timedTable) return yield* this.#timed(root);
        return yield* relocateTable(mover, root, (field) =>
          relocateFieldValue(mover, mover.move(field)),
        );
      case types.zset:
        return yield* this.#sortedSet(root);
      case types.stream:
        return yield* relocateStream(mover, root);
      default:
        return yield* this.#values.storeOf(record()).defragment(root, mover);
    }
  }

  *#timed(root: Locator): Walk {
    const mover = this.#mover;
    const times = mover.within(root, timesWord);
    yield* relocateTable(mover, mover.within(root, fieldsWord), (field) => {
      const atMs = fieldTime(mover.arena, field);
      const moved = atMs < 0 ? mover.move(field) : this.#moveEntry(times, atMs, field);
      return relocateFieldValue(mover, moved);
    });
    yield* relocateOrderedTree(mover, times);
  }

  *#sortedSet(root: Locator): Walk {
    const mover = this.#mover;
    const tree = mover.within(root, zsetRootWords.tree);
    yield* relocateTable(mover, mover.within(root, zsetRootWords.table), (member) =>
      this.#moveEntry(tree, memberScore(mover.arena, member), member),
    );
    yield* relocateOrderedTree(mover, tree);
  }

  /** Moves a record that is also an entry of an ordered tree. */
  #moveEntry(tree: Locator, score: number, record: number): number {
    const moved = this.#mover.copy(record);
    if (moved === record) return record;
    this.#trees.replace(tree(), score, record, moved);
    this.#mover.arena.free(record);
    return moved;
  }
}
