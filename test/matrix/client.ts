/** A simulated client that keeps whole replies, and keeps pushed messages apart from them. */
import { Failure } from '../../src/common/platform/failure.ts';
import type { Connection, ConnectionHandler, Network } from '../../src/common/platform/network.ts';
import type { Reply } from '../../src/common/resp/reply.ts';
import { ReplyParser } from '../../src/common/resp/reply-parser.ts';
import { encodeRequests } from '../../src/common/resp/request-writer.ts';
import { serverPort } from '../../src/platforms/sim/simulation.ts';
import type { Words } from '../compat/differential/wire.ts';

export class Client implements ConnectionHandler {
  readonly replies: Reply[] = [];
  readonly pushes: Reply[] = [];
  /** True if the connection was closed before the last reply. */
  isLost = false;
  readonly #expected: number;
  readonly #parser = new ReplyParser();
  #connection: Connection | undefined;

  /** Connects and sends the commands as one pipeline. */
  constructor(network: Network, host: string, commands: readonly Words[]) {
    this.#expected = commands.length;
    network.connect({ host, port: serverPort }, this, (result) => {
      if (result instanceof Failure) return this.closed();
      const bytes = encodeRequests(commands);
      this.#connection = result;
      result.write(bytes, 0, bytes.length);
    });
  }

  get isDone(): boolean {
    return this.isLost || this.replies.length + this.pushes.length >= this.#expected;
  }

  close(): void {
    this.#connection?.destroy();
  }

  received(bytes: Uint8Array, end: number): void {
    for (let at = 0; at < end; at = this.#parser.position) {
      const reply = this.#parser.next(bytes, at, end);
      if (reply === undefined) return;
      if (reply.is === 'broken') throw new Error(`invalid reply: ${reply.reason}`);
      (reply.is === 'push' ? this.pushes : this.replies).push(reply);
    }
  }

  drained(): void {}

  closed(): void {
    if (!this.isDone) this.isLost = true;
  }
}
