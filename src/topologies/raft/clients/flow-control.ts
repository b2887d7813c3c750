/**
 * Bounds what a member buffers for one client. It stops reading from a client that is ahead of the
 * leader, and makes the leader keep the replies for a client that does not read them.
 */
import type { RoutedConnection } from '../../../database/engine/clients/input-route.ts';
import { commandFlags } from '../../../database/engine/command.ts';
import type { RaftHost } from '../host.ts';
import type { PendingInput } from './pending-input.ts';
import type { BlockedRequest } from './session-state.ts';

/** The socket is not read while this much input is waiting to run or to be committed. */
const waitingBytesMax = 4 * 1024 * 1024;
/** The leader keeps a client's further replies while this many are unsent here. */
export const outputBytesMax = 2 * 1024 * 1024;

export class FlowControl {
  isReadPaused = false;
  isOutputPaused = false;
  readonly #host: RaftHost;
  readonly #connection: RoutedConnection;
  readonly #input: PendingInput;

  constructor(host: RaftHost, connection: RoutedConnection, input: PendingInput) {
    this.#host = host;
    this.#connection = connection;
    this.#input = input;
  }

  /** Pauses or resumes reading. A blocked client is always read, to notice that it has left. */
  limitInput(isDirect: boolean, blocked: BlockedRequest | undefined): void {
    const input = this.#input;
    const { length } = input;
    if (!this.isReadPaused && length <= waitingBytesMax) return;
    const { link, queryBytes, session } = this.#connection;
    const { clients, engine, log } = this.#host;
    if (!isDirect && length > clients.queryBufferMax) {
      const client = engine.describe(session);
      log.write('warning', `Closing client that reached max query buffer length: ${client}`);
      engine.stats.queryLimitDisconnections++;
      this.#connection.close('now');
      return;
    }
    // Keep reading an incomplete request, and from a client that sends everything before it reads.
    const isUnread =
      this.isOutputPaused || (input.endsIncomplete && input.sentBytes < waitingBytesMax);
    const waiting = isDirect ? length - queryBytes : isUnread ? 0 : length;
    const isPaused = waiting > waitingBytesMax && !(blocked && this.#mayBlockForever(blocked));
    if (isPaused === this.isReadPaused) return;
    this.isReadPaused = isPaused;
    if (isPaused) link.pause();
    else link.resume();
  }

  /** Any other command is only postponed, as writes are while a snapshot catches up. */
  #mayBlockForever({ words: [name] }: BlockedRequest): boolean {
    const command = name && this.#host.engine.registry.find(name, 0, name.length);
    return (
      command === undefined || command.has('waits') || (command.flags & commandFlags.blocking) !== 0
    );
  }

  /** Updates `isOutputPaused`. Returns true if it has changed. */
  limitOutput(): boolean {
    const { outputBytes, session } = this.#connection;
    const wasPaused = this.isOutputPaused;
    this.isOutputPaused = outputBytes > outputBytesMax && !session.isClosed;
    return this.isOutputPaused !== wasPaused;
  }
}
