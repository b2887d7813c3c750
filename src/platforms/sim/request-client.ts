/** A client that sends requests to any server. It opens one connection per host, on demand. */
import { Link, type Words } from '../../common/link/link.ts';
import type { Platform } from '../../common/platform/platform.ts';
import type { Reply } from '../../common/resp/reply.ts';
import { serverPort } from './simulation.ts';

export interface Timeouts {
  readonly connectMsMax: number;
  readonly replyMsMax: number;
}

const usualTimeouts: Timeouts = { connectMsMax: 3000, replyMsMax: 3000 };

export class RequestClient {
  readonly platform: Platform;
  readonly #timeouts: Timeouts;
  readonly #links = new Map<string, Link>();

  constructor(platform: Platform, timeouts = usualTimeouts) {
    this.platform = platform;
    this.#timeouts = timeouts;
  }

  /** Sends a request. An undefined reply means that the outcome is unknown. */
  ask(host: string, words: Words, replied: (reply: Reply | undefined) => void): void {
    let link = this.#links.get(host);
    if (link === undefined || link.isClosed) {
      const to = { host, port: serverPort };
      link = new Link({ platform: this.platform, to, listener: {}, ...this.#timeouts });
      this.#links.set(host, link);
      link.open();
    }
    link.send(words, replied);
  }

  /** Gives up the connection to a host, as a TCP keepalive would after a power failure. */
  forget(host: string): void {
    this.#links.get(host)?.close();
  }
}
