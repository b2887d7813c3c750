/**
 * Generates the Redis 8.8 commands that restore two parts of a stream: its idempotent producer
 * (IDMP) state, and the pending entries that XNACK released.
 */
import { latin1 } from '../../../common/base/bytes.ts';
import { bigintOf } from '../../../common/base/number.ts';
import type { View } from '../../../storage/memory/view.ts';
import { Element } from '../../../storage/structures/element.ts';
import { Id } from '../../../storage/structures/id.ts';
import { IdCursor } from '../../../storage/structures/id-tree.ts';
import { blockCount, blockIn, readName } from '../../../storage/values/named-blocks.ts';
import { streamWords } from '../../../storage/values/stream/stream-cursor.ts';
import { pendingWords } from '../../../storage/values/stream/stream-deliveries.ts';
import { groupWords, releasedIds } from '../../../storage/values/stream/stream-groups.ts';
import { streamIdText } from '../../../storage/values/stream/stream-id.ts';
import {
  memoryWords,
  messageWords,
  producerStats,
} from '../../../storage/values/stream/stream-producers.ts';

/** A command's name and arguments, without the key. Each character stands for one byte. */
export type StateCommand = readonly string[];

export function* stateCommands(view: View, root: number): Generator<StateCommand> {
  const cursor = new IdCursor(view);
  const groups = view.i32(root, streamWords.groups);
  for (let i = 0; i < blockCount(view, groups); i++) {
    const group = blockIn(view, groups, i);
    for (const id of releasedIds(view, group)) {
      cursor.find(view.i32(group, groupWords.pending), id);
      const { deliveries } = pendingWords;
      const count = bigintOf(cursor.word(deliveries), cursor.word(deliveries + 1));
      const options = ['RETRYCOUNT', `${count}`, 'FORCE'];
      yield ['XNACK', nameOf(view, group), 'FAIL', 'IDS', '1', streamIdText(id), ...options];
    }
  }
  const memory = view.i32(root, streamWords.producers);
  if (memory === 0) return;
  const { most, seconds } = producerStats(view, memory);
  yield ['XCFGSET', 'IDMP-DURATION', `${seconds}`, 'IDMP-MAXSIZE', `${most}`];
  let isMore = cursor.first(view.i32(memory, memoryWords.messages));
  for (; isMore; isMore = cursor.next()) {
    const message = cursor.word(0);
    const producer = nameOf(view, view.i32(message, messageWords.producer));
    yield ['XIDMPRECORD', producer, nameOf(view, message), streamIdText(cursor.readId(new Id()))];
  }
}

function nameOf(view: View, block: number): string {
  const name = new Element();
  readName(view, block, name);
  return latin1(name.bytes, name.start, name.end);
}
