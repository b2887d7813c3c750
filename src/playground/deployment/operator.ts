/**
 * Sends the visitor's and the scenarios' commands to the nodes, and keeps the latest exchanges. It
 * has one connection to each node, so MULTI and ASKING work, and it does not follow redirections.
 */
import { byteText } from '../../base/byte-text.ts';
import { splitWords } from '../../base/words.ts';
import { Link } from '../../link/link.ts';
import type { Platform } from '../../platform/platform.ts';
import type { Reply } from '../../replies/reply.ts';
import { replyJson } from '../../services/console/json.ts';
import type { SimNode } from '../../testkit/lab/nodes.ts';
import { helpFor } from '../model/help.ts';
import type { Exchange } from '../model/messages.ts';

const exchangesMax = 50;
const limits = { connectMsMax: 2000, replyMsMax: 10_000, replyBytesMax: 1024 * 1024 };

export class Operator {
  /** A new array after each change. */
  exchanges: readonly Exchange[] = [];
  readonly #platform: Platform;
  readonly #links = new Map<SimNode, Link>();
  #count = 0;

  constructor(platform: Platform) {
    this.#platform = platform;
  }

  /** Returns a function that returns the reply once it has arrived. */
  send(node: SimNode, line: string): () => Reply | undefined {
    const sent = { number: ++this.#count, prompt: node.machine.name, line, reply: undefined };
    this.exchanges = [...this.exchanges, sent].slice(-exchangesMax);
    let received: Reply | undefined;
    const replied = (reply: Reply): void => {
      received = reply;
      this.exchanges = this.exchanges.map((one) => (one === sent ? { ...sent, reply } : one));
    };
    const words = splitWords(byteText(line)) ?? [];
    const help = helpFor(words);
    if (words.length === 0) replied({ error: 'Invalid command line' });
    else if (help !== undefined) replied(help);
    else {
      const silence = { error: `No reply from ${sent.prompt}` };
      this.#linkTo(node).send(words, (reply) =>
        replied(reply ? (replyJson(reply) as Reply) : silence),
      );
    }
    return () => received;
  }

  #linkTo(node: SimNode): Link {
    const to = { host: node.host, port: node.port };
    const link =
      this.#links.get(node) ?? new Link({ platform: this.#platform, to, listener: {}, ...limits });
    this.#links.set(node, link);
    link.open();
    return link;
  }
}
