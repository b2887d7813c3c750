/**
 * Stores the last bytes of the replication stream in a file next to the RDB file. With these bytes,
 * lagging replicas can resync partially after this server restarts, and this server can still find
 * any writes that a new primary lacks. The file format is in `stream-tail.ts`.
 *
 *   at shutdown, after the RDB file is saved ──▶ the tail file is written
 *   at start-up                              ──▶ it is read, and kept until the stream grows
 *
 * (1) If the tail file exists, the RDB file is complete: the server accepted no write after saving
 *     the RDB file.
 */

import { Failure } from '../../../common/platform/failure.ts';
import { streamTailName } from '../../../database/persistence/directory/names.ts';
import type { ReplicationHost } from '../host.ts';
import type { StreamPosition } from '../lost-writes/lost-writes.ts';
import { readTail, type StreamTail, tailText } from './stream-tail.ts';

export class TailFile {
  /** The offset at start-up, while a tail file that was found then still exists. */
  #loadedOffset: number | undefined;
  readonly #server: ReplicationHost;

  constructor(server: ReplicationHost) {
    this.#server = server;
  }

  /** Called after the final save, when the data can no longer change. */
  save(): void {
    const { aof, log, platform, replication } = this.#server;
    const { history, ledger } = replication;
    replication.producer.flush();
    // With the AOF on, the next start does not load the RDB file, and writes that a new primary
    // lacks are looked up in the AOF.
    if (history.backlog === undefined || aof.log.state !== 'off' || replication.isRaftMember)
      return;
    const { backlog, id } = history;
    const { formerNames: names, landmarks, ownSince } = ledger;
    const text = tailText({ backlog, id, landmarks, names, ownSince });
    const failed = platform.disk.replaceTextNow(this.#path, text);
    if (failed === undefined) return;
    log.write('warning', `The end of the replication stream cannot be saved: ${failed.message}`);
  }

  /** Returns the saved tail, or undefined if there is none that ends at this position. */
  load({ id, offset }: StreamPosition): StreamTail | undefined {
    const text = this.#server.platform.disk.loadTextNow(this.#path);
    if (text instanceof Failure) return undefined;
    this.#loadedOffset = offset;
    const tail = readTail(text);
    return tail?.end.id === id && tail.end.offset === offset ? tail : undefined;
  }

  /** Removes the file once the stream has moved past its end; see (1). */
  streamChanged(): void {
    const loadedOffset = this.#loadedOffset;
    if (loadedOffset === undefined || loadedOffset === this.#server.replication.offset) return;
    this.#loadedOffset = undefined;
    this.#server.platform.disk.unlinkNow(this.#path);
  }

  get #path(): string {
    return this.#server.directory.pathOf(streamTailName);
  }
}
