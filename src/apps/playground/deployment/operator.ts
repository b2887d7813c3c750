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
import { Link, type LinkListener } from '../../../common/link/link.ts';
import type { Platform } from '../../../common/platform/platform.ts';
import { errorOf, type Reply } from '../../../common/replies/reply.ts';
import type { Reply as WireReply } from '../../../common/resp/reply.ts';
import { replyJson } from '../../../server/services/console/json.ts';
import { withEntry } from '../../console/model/transcript.ts';
import { helpFor } from '../model/help.ts';
import type { Exchange } from '../model/messages.ts';

type Sender = 'visitor' | 'guide';

const limits = { connectMsMax: 2000, replyMsMax: 10_000, replyBytesMax: 1024 * 1024 };
const feedCommands = { subscriptions: /^[ps]?(?:un)?subscribe$/i, MONITOR: /^monitor$/i };
const closed = (purpose: string): Reply => ({ error: `The connection for ${purpose} was closed` });

export class Operator {
  /** A new array after each change. */
  exchanges: readonly Exchange[] = [];
  readonly #platform: Platform;
  /** Both are keyed by the node's name and the connection's purpose. */
  readonly #links = new Map<string, Link>();
  readonly #feeds = new Map<string, Link>();
  #count = 0;

  constructor(platform: Platform) {
    this.#platform = platform;
  }

  get isWaiting(): boolean {
    return this.exchanges.findLast(({ line }) => line !== '')?.reply === undefined;
  }

  get isListening(): boolean {
    return [...this.#feeds.values()].some((feed) => !feed.isClosed);
  }

  /** Returns a function that returns the reply once it has arrived. */
  send(node: SimNode, line: string, sender: Sender): () => Reply | undefined {
    const sent = this.#add(node, line, undefined);
    let received: Reply | undefined;
    const replied = (reply: Reply): void => {
      received = reply;
      this.exchanges = withEntry(this.exchanges, { ...sent, reply });
    };
    const words = splitWords(byteText(line)) ?? [];
    const help = helpFor(words);
    const [purpose] = Object.entries(feedCommands).find(([, it]) => it.test(words[0])) ?? [];
    if (words.length === 0) replied({ error: 'Invalid command line' });
    else if (help !== undefined) replied(help);
    else if (purpose !== undefined) {
      const feed = this.#feedOf(node, purpose);
      const wasOpen = !feed.isClosed;
      feed.open();
      // Redis does not reply to a second MONITOR.
      if (purpose === 'MONITOR' && wasOpen) replied({ status: 'OK' });
      else feed.subscribe(words, (reply) => replied(jsonOf(reply, closed(purpose))));
    } else {
      if (/^(?:reset|quit)$/i.test(words[0])) this.#closeFeeds(node);
      const silence = { error: `No reply from ${sent.prompt}` };
      this.#linkTo(node, sender).send(words, (reply) => replied(jsonOf(reply, silence)));
    }
    return () => received;
  }

  /** Call it when a node starts. After a power failure, nothing has closed the old connections. */
  disconnect(node: SimNode): void {
    const { name } = node.machine;
    for (const [id, link] of this.#links) if (id.startsWith(`${name} `)) link.close();
    for (const purpose of Object.keys(feedCommands)) {
      if (this.#feeds.get(`${name} ${purpose}`)?.isOpen) this.#add(node, '', closed(purpose));
    }
    this.#closeFeeds(node);
  }

  #add({ machine }: SimNode, line: string, reply: Reply | undefined): Exchange {
    const exchange = { number: ++this.#count, prompt: machine.name, line, reply };
    this.exchanges = withEntry(this.exchanges, exchange);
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

  /** A connection on which the node sends more than replies. */
  #feedOf(node: SimNode, purpose: string): Link {
    const { host, machine, port } = node;
    const id = `${machine.name} ${purpose}`;
    const show = (reply?: WireReply): unknown =>
      this.#add(node, '', jsonOf(reply, closed(purpose)));
    const listener: LinkListener = {
      pushed: (items) => show({ is: 'array', items }),
      unrequested: show,
      // A request that was waiting has already shown the error.
      lost: () => errorOf(this.exchanges.at(-1)?.reply) === errorOf(closed(purpose)) || show(),
    };
    const feed =
      this.#feeds.get(id) ?? new Link({ platform: this.#platform, to: { host, port }, listener });
    this.#feeds.set(id, feed);
    return feed;
  }

  #closeFeeds({ machine }: SimNode): void {
    for (const purpose of Object.keys(feedCommands)) {
      this.#feeds.get(`${machine.name} ${purpose}`)?.close();
    }
  }
}

function jsonOf(reply: WireReply | undefined, otherwise: Reply): Reply {
  return reply === undefined ? otherwise : (replyJson(reply) as Reply);
}
