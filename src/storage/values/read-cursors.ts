/** One cursor for each type of collection, for a read that may be interrupted by other commands. */
import { HashCursor } from './hash-cursor.ts';
import { Lists } from './list.ts';
import { SetCursor } from './set-cursor.ts';
import { StreamCursor } from './stream/stream-cursor.ts';
import type { ValueHost } from './value-host.ts';
import type { Values } from './values.ts';
import { ZsetCursor } from './zset/zset-cursor.ts';

export class ReadCursors {
  readonly hash: HashCursor;
  readonly set: SetCursor;
  readonly zset: ZsetCursor;
  readonly stream: StreamCursor;
  /** Only its iterator is used. */
  readonly list: Lists;

  constructor(host: ValueHost & { readonly values: Values }) {
    const { arena, values } = host;
    this.hash = new HashCursor(arena, host);
    this.set = new SetCursor(arena, host);
    this.zset = new ZsetCursor(arena);
    this.stream = new StreamCursor(arena);
    this.list = new Lists(arena, values.listpacks, values.quicklists);
  }
}
