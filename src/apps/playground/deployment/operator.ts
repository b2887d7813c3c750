/**
 * Sends the visitor's and the scenarios' commands to the nodes, and keeps the latest exchanges. It
 * does not follow redirections.
 *
 * (1) The visitor and the guide each keep a connection to each node, so MULTI and ASKING work, and
 *     the state of one's connection does not affect the other's commands.
 * (2) Subscriptions and MONITOR get further connections, so the visitor can still send commands,
 *     such as PUBLISH, to the same node. RESET and QUIT close those.
 */

import type { SimNode } from '../../../api/testkit/lab/nodes.ts';
import { byteText } from '../../../common/base/byte-text.ts';
import { splitWords } from '../../../common/base/words.ts';
import { Link } from '../../../common/link/link.ts';
import type { Platform } from '../../../common/platform/platform.ts';
import type { Reply } from '../../../common/replies/reply.ts';
import { replyJson } from '../../../server/services/console/json.ts';
import { helpFor } from '../model/help.ts';
import type { Exchange } from '../model/messages.ts';
import { Feed } from './feed.ts';

type Sender = 'visitor' | 'guide';

const exchangesMax = 100;
const limits = { connectMsMax: 2000, replyMsMax: 10_000, replyBytesMax: 1024 * 1024 };
const feedCommands = { subscriptions: /^[ps]?(?:un)?subscribe$/i, MONITOR: /^monitor$/i };

export class Operator {
  /** A new array after each change. */
  exchanges: readonly Exchange[] = [];
  readonly #platform: Platform;
  /** Both are keyed by the node's name and the connection's purpose. */
  readonly #links = new Map<string, Link>();
  readonly #feeds = new Map<string, { feed: Feed; waiting: ((reply: Reply) => void)[] }>();
  #count = 0;

  constructor(platform: Platform) {
    this.#platform = platform;
  }

  get isWaiting(): boolean {
    return this.exchanges.findLast(({ line }) => line !== '')?.reply === undefined;
  }

  get isListening(): boolean {
    return [...this.#feeds.values()].some(({ feed }) => !feed.isClosed);
  }

  /** Returns a function that returns the reply once it has arrived. */
  send(node: SimNode, line: string, sender: Sender): () => Reply | undefined {
    const sent = this.#add(node, line, undefined);
    let received: Reply | undefined;
    const replied = (reply: Reply): void => {
      received = reply;
      this.exchanges = this.exchanges.map((one) => (one === sent ? { ...sent, reply } : one));
    };
    const words = splitWords(byteText(line)) ?? [];
    const help = helpFor(words);
    const [purpose] = Object.entries(feedCommands).find(([, it]) => it.test(words[0])) ?? [];
    if (words.length === 0) replied({ error: 'Invalid command line' });
    else if (help !== undefined) replied(help);
    else if (purpose !== undefined) {
      const { feed, waiting } = this.#feedOf(node, purpose);
      // Redis does not reply to a second MONITOR.
      if (purpose === 'MONITOR' && feed.requests > 0) replied({ status: 'OK' });
      else waiting.push(replied);
      feed.send(words);
    } else {
      if (/^(?:reset|quit)$/i.test(words[0])) this.#closeFeeds(node);
      const silence = { error: `No reply from ${sent.prompt}` };
      this.#linkTo(node, sender).send(words, (reply) =>
        replied(reply ? (replyJson(reply) as Reply) : silence),
      );
    }
    return () => received;
  }

  #add({ machine }: SimNode, line: string, reply: Reply | undefined): Exchange {
    const exchange = { number: ++this.#count, prompt: machine.name, line, reply };
    this.exchanges = [...this.exchanges, exchange].slice(-exchangesMax);
    return exchange;
  }

  #linkTo(node: SimNode, sender: Sender): Link {
    const id = `${node.machine.name} ${sender}`;
    const to = { host: node.host, port: node.port };
    const link =
      this.#links.get(id) ?? new Link({ platform: this.#platform, to, listener: {}, ...limits });
    this.#links.set(id, link);
    link.open();
    return link;
  }

  #feedOf(node: SimNode, purpose: string): { feed: Feed; waiting: ((reply: Reply) => void)[] } {
    const { host, machine, port } = node;
    const id = `${machine.name} ${purpose}`;
    const known = this.#feeds.get(id);
    if (known !== undefined && !known.feed.isClosed) return known;
    const waiting: ((reply: Reply) => void)[] = [];
    const show = (reply: Reply): unknown => this.#add(node, '', reply);
    const feed = new Feed(this.#platform.network, { host, port }, (reply) => {
      if (reply !== undefined) (waiting.shift() ?? show)(replyJson(reply) as Reply);
      else {
        const error = `The connection for ${purpose} was closed`;
        for (const replied of waiting.length === 0 ? [show] : waiting) replied({ error });
      }
    });
    this.#feeds.set(id, { feed, waiting });
    return { feed, waiting };
  }

  #closeFeeds({ machine }: SimNode): void {
    for (const purpose of Object.keys(feedCommands)) {
      this.#feeds.get(`${machine.name} ${purpose}`)?.feed.close();
    }
  }
}
