/**
 * A connection on which a node sends more than replies: that of SUBSCRIBE or of MONITOR. It passes
 * on everything that arrives, and does not match replies to requests.
 */
import { Failure } from '../../../common/platform/failure.ts';
import type {
  Connecting,
  Connection,
  ConnectTo,
  Network,
} from '../../../common/platform/network.ts';
import type { Reply } from '../../../common/resp/reply.ts';
import { ReplyParser } from '../../../common/resp/reply-parser.ts';
import { encodeRequest } from '../../../common/resp/request-writer.ts';

export class Feed {
  isClosed = false;
  /** The number of requests that were sent. */
  requests = 0;
  readonly #connecting: Connecting;
  #connection: Connection | undefined;
  readonly #unsent: Uint8Array[] = [];

  /** `received` gets undefined if the node closes or refuses the connection. */
  constructor(network: Network, to: ConnectTo, received: (reply: Reply | undefined) => void) {
    const parser = new ReplyParser();
    const lost = (): void => {
      if (this.isClosed) return;
      this.close();
      received(undefined);
    };
    const handler = {
      received: (bytes: Uint8Array, end: number) => {
        for (let at = 0; at < end && !this.isClosed; at = parser.position) {
          const reply = parser.next(bytes, at, end);
          if (reply?.is === 'broken') lost();
          else if (reply !== undefined) received(reply);
        }
      },
      drained() {},
      closed: lost,
    };
    this.#connecting = network.connect(to, handler, (result) => {
      if (result instanceof Failure) return lost();
      this.#connection = result;
      if (this.isClosed) result.destroy();
      else for (const bytes of this.#unsent.splice(0)) result.write(bytes, 0, bytes.length);
    });
  }

  send(words: readonly string[]): void {
    this.requests++;
    const bytes = encodeRequest(words);
    if (this.#connection === undefined) this.#unsent.push(bytes);
    else this.#connection.write(bytes, 0, bytes.length);
  }

  close(): void {
    this.isClosed = true;
    this.#connecting.cancel();
    this.#connection?.destroy();
  }
}
