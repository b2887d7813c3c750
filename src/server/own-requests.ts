/**
 * Runs commands on behalf of the server itself. The server makes a change this way if the change
 * must be propagated to replicas and the AOF.
 */
import { latin1Bytes } from '../common/base/bytes.ts';
import { execute } from '../database/engine/execute.ts';
import type { Session } from '../database/engine/session.ts';
import { fakeSession } from '../database/persistence/aof/fake-session.ts';
import type { Server } from './server.ts';

export type RequestPart = string | Uint8Array | number;

export class OwnRequests {
  readonly #server: Server;
  readonly #session: Session;

  constructor(server: Server) {
    this.#server = server;
    this.#session = fakeSession(server.engine.keyspace.nowMs);
  }

  /**
   * Runs a request. Must be called within a server event (`server.event`). Strings are encoded as
   * Latin-1. An error reply is thrown as an Error.
   */
  run(...parts: readonly RequestPart[]): void {
    const { engine } = this.#server;
    const pieces = parts.map((part) =>
      part instanceof Uint8Array ? part : latin1Bytes(String(part)),
    );
    const bytes = new Uint8Array(pieces.reduce((sum, { length }) => sum + length, 0));
    const bounds = new Int32Array(2 * pieces.length);
    let at = 0;
    for (const [i, piece] of pieces.entries()) {
      bytes.set(piece, at);
      bounds[2 * i] = at;
      at += piece.length;
      bounds[2 * i + 1] = at;
    }
    const errorsBefore = engine.stats.errorReplies;
    engine.context.args.set(bytes, bounds, pieces.length);
    execute(engine, this.#session, undefined);
    if (engine.stats.errorReplies > errorsBefore) throw new Error(engine.stats.latestError);
  }
}
