/**
 * A simulated client with one connection. It pipelines requests, never repeats one, and collects
 * the replies and pushed messages. A test that needs control of the connection can pass a new
 * client to `Network.connect` itself.
 */
import { assert } from '../../common/base/assert.ts';
import { Failure } from '../../common/platform/failure.ts';
import type { Connection, ConnectionHandler } from '../../common/platform/network.ts';
import type { Platform } from '../../common/platform/platform.ts';
import type { Reply } from '../../common/resp/reply.ts';
import { ReplyParser } from '../../common/resp/reply-parser.ts';
import { encodeRequests, type RequestWord } from '../../common/resp/request-writer.ts';
import { type Answer, answerOf } from './answer.ts';
import { serverPort } from './simulation.ts';

export class PipelinedClient implements ConnectionHandler {
  /** The replies and pushed messages that have not been taken. */
  readonly replies: Answer[] = [];
  connection: Connection | undefined;
  isLost = false;
  /** Called after replies have arrived, and when the connection opens or is lost. */
  changed: () => void = () => {};
  readonly #parser = new ReplyParser();

  /** Returns at once. The attempt later sets either `connection` or `isLost`. */
  static open({ network }: Platform, host: string, port = serverPort): PipelinedClient {
    const client = new PipelinedClient();
    network.connect({ host, port }, client, (result) => {
      if (result instanceof Failure) client.isLost = true;
      else if (client.isLost) result.destroy();
      else client.connection = result;
      client.changed();
    });
    return client;
  }

  /** Sends the requests in a single write. */
  send(...requests: readonly (readonly RequestWord[])[]): void {
    const bytes = encodeRequests(requests);
    this.connection?.write(bytes, 0, bytes.length);
  }

  /** Returns the replies that have arrived since the last call. */
  take(): Answer[] {
    return this.replies.splice(0);
  }

  close(): void {
    this.isLost = true;
    this.connection?.destroy();
  }

  received(bytes: Uint8Array, end: number): void {
    for (let at = 0; at < end; at = this.#parser.position) {
      const reply = this.#parser.next(bytes, at, end);
      if (reply === undefined) break;
      assert(reply.is !== 'broken', 'sim client: replies follow the protocol');
      this.replies.push(this.decode(reply));
    }
    this.changed();
  }

  protected decode(reply: Reply): Answer {
    return answerOf(reply);
  }

  drained(): void {}

  closed(): void {
    this.isLost = true;
    this.changed();
  }
}
