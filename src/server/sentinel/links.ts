/**
 * A Sentinel's connections. It has a command link to each monitored server and to each other
 * Sentinel. It also has a Pub/Sub link to each monitored server, for hello messages.
 */
import { Link } from '../../link/link.ts';
import type { Effect } from '../../sentinel/effects.ts';
import type { Channel, Contact } from '../../sentinel/watched.ts';
import type { SentinelNode } from './node.ts';

type Open = Extract<Effect, { do: 'open' }>;
type Send = Extract<Effect, { do: 'send' }>;

/** The longest reply that a Sentinel requests is INFO, at tens of kilobytes. */
const replyBytesMax = 4 * 1024 * 1024;

export class Links {
  readonly #node: SentinelNode;
  readonly #links = new Map<Contact, Partial<Record<Channel, Link>>>();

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
      this.#forget(contact, channel);
      sentinel.lost(contact, channel);
    };
    const link = new Link({
      platform: node.platform,
      to: from === '' ? place : { ...place, from },
      greeting,
      replyBytesMax,
      event: (work) => node.input(work),
      listener: {
        opened: () => sentinel.opened(contact, channel, link.localHost),
        pushed: (items) => sentinel.messageReceived(contact, items),
        lost,
      },
    });
    this.#links.set(contact, { ...this.#links.get(contact), [channel]: link });
    link.open();
    if (subscription === undefined) return;
    link.subscribe(subscription, (reply) => {
      if (reply?.is !== 'error') return;
      link.close();
      lost();
    });
  }

  send({ about, question, words }: Send): void {
    const { sentinel } = this.#node;
    const link = this.#links.get(about.contact)?.commands;
    link?.send(words, (reply) => sentinel.replied(about, question, reply));
  }

  close(contact: Contact, channel: Channel): void {
    const link = this.#links.get(contact)?.[channel];
    this.#forget(contact, channel);
    link?.close();
  }

  #forget(contact: Contact, channel: Channel): void {
    const links = { ...this.#links.get(contact) };
    delete links[channel];
    if (Object.keys(links).length === 0) this.#links.delete(contact);
    else this.#links.set(contact, links);
  }
}
