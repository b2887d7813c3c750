/**
 * Runs the commands that a `SlotCopy` has produced. They run like a primary's replication stream,
 * bypassing the checks that apply to clients.
 */

import { ReplyBuffers } from '../../common/resp/reply-buffers.ts';
import { ReplyWriter } from '../../common/resp/reply-writer.ts';
import { noCarrier } from '../../database/engine/no-carrier.ts';
import { type Carrier, Session } from '../../database/engine/session.ts';
import type { ReplicationHost } from './host.ts';
import { PrimaryStream } from './replica/stream.ts';

export class SlotIntake {
  readonly session: Session;
  readonly stream: PrimaryStream;
  readonly #server: ReplicationHost;

  constructor(server: ReplicationHost, carrier?: Carrier) {
    this.#server = server;
    this.session = primarySession(server, carrier);
    this.stream = new PrimaryStream(server.engine, this.session, server.batch, {
      needsAll: true,
      knowsOriginalNames: server.engine.mode.movesSlots,
      applied() {},
      reportError: (line) => server.log.write('warning', line),
    });
  }

  /**
   * Returns an error message on failure. The migration must then be aborted, or the source would go
   * on to delete data that this node does not have.
   */
  run(bytes: Uint8Array): string | undefined {
    const { engine, replication } = this.#server;
    if (engine.memoryLimit.isFull()) return 'Ran out of memory (OOM) during slot import';
    if (engine.writeRefusal !== undefined) return engine.writeRefusal;
    if (replication.applyStream(this.stream, bytes, 0, bytes.length)) return undefined;
    return this.stream.refusal?.text ?? 'The source sent an invalid request';
  }
}

/** Returns a session that runs another server's writes, and replies to none. */
export function primarySession({ clients, engine }: ReplicationHost, carrier = noCarrier): Session {
  const reply = new ReplyWriter(new ReplyBuffers());
  const session = new Session(clients.nextId(), reply, carrier, engine.keyspace.nowMs);
  session.isAuthenticated = true;
  session.isPrimary = true;
  session.replyMode = 'off';
  return session;
}
