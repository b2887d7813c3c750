/**
 * Runs the commands that a `SlotCopy` has produced. They run like a primary's replication stream,
 * bypassing the checks that apply to clients.
 */
import { type Carrier, Session } from '../../../engine/session.ts';
import { PrimaryStream } from '../../../replication/replica/stream.ts';
import { ReplyBuffers } from '../../../resp/reply-buffers.ts';
import { ReplyWriter } from '../../../resp/reply-writer.ts';
import type { Server } from '../../server.ts';

export class SlotIntake {
  readonly session: Session;
  readonly stream: PrimaryStream;
  readonly #server: Server;

  constructor(server: Server, carrier: Carrier) {
    const reply = new ReplyWriter(new ReplyBuffers());
    this.#server = server;
    this.session = new Session(
      server.clients.nextId(),
      reply,
      carrier,
      server.engine.keyspace.nowMs,
    );
    this.session.isAuthenticated = true;
    this.session.isPrimary = true;
    this.session.replyMode = 'off';
    this.stream = new PrimaryStream(server.engine, this.session, server.batch, {
      needsAll: true,
      knowsOriginalNames: server.shard !== undefined,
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
    if (engine.memoryLimit.keep() === 'full') return 'Ran out of memory (OOM) during slot import';
    if (engine.writeRefusal !== undefined) return engine.writeRefusal;
    if (replication.applyStream(this.stream, bytes, 0, bytes.length)) return undefined;
    return this.stream.refusal?.text ?? 'The source sent an invalid request';
  }
}
