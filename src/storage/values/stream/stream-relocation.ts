/**
 * Defragments streams by moving their memory blocks, following the rules in `memory/relocator.ts`.
 *
 * The generators here yield so that commands can run, and must not keep a block reference across a
 * yield. They keep a `Locator` instead, which is a function that finds the block again. Groups,
 * consumers, idempotent producers (XADD with IDMP) and the producers' messages are stored in lists.
 * The locator of such a block finds it by its index in the list.
 */
import { assert } from '../../../common/base/assert.ts';
import type { Locator, Relocator, Walk } from '../../memory/relocator.ts';
import { Id } from '../../structures/id.ts';
import { IdCursor, count as idCount } from '../../structures/id-tree.ts';
import { relocateIdTree } from '../../structures/relocation.ts';
import { blockCount, blockIn, wordOf } from '../named-blocks.ts';
import { streamWords } from './stream-cursor.ts';
import { pendingWords } from './stream-deliveries.ts';
import { consumerWords, groupWords, referrersOf, setReferrers } from './stream-groups.ts';
import { memoryWords, messageWords, producerWords } from './stream-producers.ts';
import { countWords, referrerWords } from './stream-referrers.ts';
import { idAt } from './stream-words.ts';

/**
 * A group, consumer or producer is not moved if more entries or messages than this refer to it,
 * because all of those references would have to be updated without yielding.
 */
const referrersMax = 512;

export function* relocateStream(mover: Relocator, root: Locator): Walk {
  yield* relocateIdTree(mover, mover.within(root, streamWords.nodes), (leaf, word) => {
    mover.moveAt(leaf, word);
    return true;
  });
  const groups = mover.within(root, streamWords.groups);
  for (const group of blocksOf(mover, groups, (block) => moveGroup(mover, block))) {
    yield* relocateGroup(mover, group);
  }
  const referrers = (): number => moveReferrers(mover, groups());
  yield* relocateIdTree(mover, mover.within(referrers, referrerWords.counts));
  const memory = mover.within(root, streamWords.producers);
  const messages = mover.within(memory, memoryWords.messages);
  yield* relocateIdTree(mover, messages);
  const producers = mover.within(memory, memoryWords.producers);
  for (const producer of blocksOf(mover, producers, (block) => moveProducer(mover, block))) {
    yield* relocateProducer(mover, producer, messages);
  }
}

function* relocateGroup(mover: Relocator, group: Locator): Walk {
  const pending = mover.within(group, groupWords.pending);
  yield* relocateIdTree(mover, pending);
  yield* relocateIdTree(mover, mover.within(group, groupWords.order));
  const consumers = mover.within(group, groupWords.consumers);
  const move = (consumer: number): number => moveConsumer(mover, consumer, pending());
  for (const consumer of blocksOf(mover, consumers, move)) {
    yield* relocateIdTree(mover, mover.within(consumer, consumerWords.pending));
    if (mover.isSpent) yield;
  }
  if (mover.isSpent) yield;
}

function* relocateProducer(mover: Relocator, producer: Locator, all: Locator): Walk {
  const own = mover.within(producer, producerWords.order);
  yield* relocateIdTree(mover, own);
  const move = (message: number): number => moveMessage(mover, message, [own(), all()]);
  for (const message of blocksOf(mover, mover.within(producer, producerWords.messages), move)) {
    message();
    if (mover.isSpent) yield;
  }
}

/**
 * Yields a locator for each block in a list of groups, consumers, producers or messages. Each call
 * of a locator passes the block to `move` and stores the resulting reference in the list.
 */
function* blocksOf(
  mover: Relocator,
  list: Locator,
  move = (block: number): number => mover.move(block),
): Generator<Locator> {
  const { arena } = mover;
  const count = blockCount(arena, list());
  for (let index = 0; index < Math.min(count, blockCount(arena, list())); index++) {
    yield () => {
      const holder = list();
      if (index >= blockCount(arena, holder)) return 0;
      const moved = move(blockIn(arena, holder, index));
      arena.setI32(holder, wordOf(arena, holder, index), moved);
      return moved;
    };
  }
}

function moveReferrers(mover: Relocator, groups: number): number {
  const index = referrersOf(mover.arena, groups);
  const moved = mover.move(index);
  if (moved !== index) setReferrers(mover.arena, groups, moved);
  return moved;
}

function moveGroup(mover: Relocator, group: number): number {
  const { arena } = mover;
  const index = arena.i32(group, groupWords.referrers);
  const own = arena.i32(group, groupWords.pending);
  if (index !== 0 && idCount(arena, own) > referrersMax) return group;
  const moved = mover.move(group);
  if (moved === group || index === 0) return moved;
  const ids = new IdCursor(arena);
  const id = new Id();
  for (let isMore = ids.first(own); isMore; isMore = ids.next()) {
    const entry = entryOf(mover, arena.i32(index, referrerWords.counts), ids.readId(id));
    const groups = entry.word(countWords.groups) ^ group ^ moved;
    arena.setI32(entry.leaf, entry.wordsAt + countWords.groups, groups);
  }
  return moved;
}

function moveConsumer(mover: Relocator, consumer: number, pending: number): number {
  const { arena } = mover;
  const own = arena.i32(consumer, consumerWords.pending);
  if (idCount(arena, own) > referrersMax) return consumer;
  const moved = mover.move(consumer);
  if (moved === consumer) return consumer;
  const ids = new IdCursor(arena);
  const id = new Id();
  for (let isMore = ids.first(own); isMore; isMore = ids.next()) {
    setEntryWord(mover, pending, ids.readId(id), pendingWords.consumer, moved);
  }
  return moved;
}

function moveProducer(mover: Relocator, producer: number): number {
  const { arena } = mover;
  const messages = arena.i32(producer, producerWords.messages);
  const count = blockCount(arena, messages);
  if (count > referrersMax) return producer;
  const moved = mover.move(producer);
  if (moved === producer) return producer;
  for (let i = 0; i < count; i++) {
    arena.setI32(blockIn(arena, messages, i), messageWords.producer, moved);
  }
  return moved;
}

function moveMessage(mover: Relocator, message: number, trees: readonly number[]): number {
  const moved = mover.move(message);
  if (moved === message) return message;
  const entry = idAt(mover.arena, moved, messageWords.entry, new Id());
  for (const tree of trees) setEntryWord(mover, tree, entry, 0, moved);
  return moved;
}

function setEntryWord(mover: Relocator, tree: number, id: Id, word: number, value: number): void {
  const entry = entryOf(mover, tree, id);
  mover.arena.setI32(entry.leaf, entry.wordsAt + word, value);
}

function entryOf(mover: Relocator, tree: number, id: Id): IdCursor {
  const cursor = new IdCursor(mover.arena);
  assert(cursor.find(tree, id), 'stream: the tree has the entry that refers to a moved block');
  mover.workLeft--;
  return cursor;
}
