/**
 * A Sentinel's connections. It has a command link to each monitored server and to each other
 * Sentinel. It also has a Pub/Sub link to each monitored server, for hello messages.
 *
 * (1) A failover's last commands are sent in the same event that closes their link. Closing the
 *     socket at once would reset the connection, and the server could discard them. The link
 *     therefore drains first. The state machine hears nothing more from it.
 */
import { Link } from '../../common/link/link.ts';
import type { Effect } from '../../topologies/sentinel/effects.ts';
import type { Channel, Contact } from '../../topologies/sentinel/watched.ts';
import type { SentinelNode } from './node.ts';

type Open = Extract<Effect, { do: 'open' }>;
type Close = Extract<Effect, { do: 'close' }>;
type Send = Extract<Effect, { do: 'send' }>;

/** The longest reply that a Sentinel requests is INFO, at tens of kilobytes. */
const replyBytesMax = 4 * 1024 * 1024;
/** The time limit in (1). */
const drainMsMax = 10_000;

export class Links {
  readonly #node: SentinelNode;
  readonly #links = new Map<Contact, Partial<Record<Channel, Link>>>();
  /** The unanswered requests of each link that the state machine still uses. */
  readonly #unanswered = new Map<Link, Set<Send>>();

  constructor(node: SentinelNode) {
    this.#node = node;
  }

  open({ channel, contact, greeting, subscription, to }: Open): void {
    const node = this.#node;
    const { sentinel } = node;
    const from = node.config.text('bind-source-addr');
    const isTls = node.config.bool('tls-replication');
    const place = { host: to.ip || to.host, port: to.port, isTls };
    const lost = (): void => {
      if (!this.#unanswered.delete(link)) return;
      this.#forget(contact, channel);
      sentinel.lost(contact, channel);
    };
    const link: Link = new Link({
      platform: node.platform,
      to: from === '' ? place : { ...place, from },
      greeting,
      replyBytesMax,
      event: (work) => node.input(work),
      listener: {
        opened: () => {
          if (this.#unanswered.has(link)) sentinel.opened(contact, channel, link.localHost);
        },
        pushed: (items) => sentinel.messageReceived(contact, items),
        lost,
      },
    });
    this.#links.set(contact, { ...this.#links.get(contact), [channel]: link });
    this.#unanswered.set(link, new Set());
    link.open();
    if (subscription === undefined) return;
    link.subscribe(subscription, (reply) => {
      if (reply?.is !== 'error') return;
      link.close();
      lost();
    });
  }

  send(request: Send): void {
    const { about, contact, question, words } = request;
    const link = this.#links.get(contact)?.commands;
    if (link === undefined) return;
    this.#unanswered.get(link)?.add(request);
    link.send(words, (reply) => {
      const isAwaited = this.#unanswered.get(link)?.delete(request) === true;
      if (isAwaited) this.#node.sentinel.replied(about, question, reply);
      else if (link.pendingCount === 0) link.close();
    });
  }

  close({ channel, contact, drains }: Close): void {
    const { platform, sentinel } = this.#node;
    const link = this.#links.get(contact)?.[channel];
    if (link === undefined) return;
    const requests = [...(this.#unanswered.get(link) ?? [])];
    this.#unanswered.delete(link);
    this.#forget(contact, channel);
    for (const { about, question } of requests) sentinel.replied(about, question, undefined);
    // The other requests only ask for something, or are repeated periodically.
    const hasOrders = requests.some(
      ({ question }) => question === 'none' || question === 'promotion',
    );
    if (drains && hasOrders) platform.clock.after(drainMsMax, () => link.close());
    else link.close();
  }

  #forget(contact: Contact, channel: Channel): void {
    const links = { ...this.#links.get(contact) };
    delete links[channel];
    if (Object.keys(links).length === 0) this.#links.delete(contact);
    else this.#links.set(contact, links);
  }
}
