/**
 * The client that writes all the time: `SET write:N …`, with a new N every 100 ms. It finds the
 * primary as a client library does, over the simulated network, and does not repeat a failed write.
 */

import type { Endpoint } from '../../../api/testkit/groups/group-host.ts';
import { addressOf } from '../../../api/testkit/groups/state-text.ts';
import { latin1, latin1Bytes } from '../../../common/base/bytes.ts';
import { keySlot } from '../../../common/base/crc16.ts';
import { Link, type Replied } from '../../../common/link/link.ts';
import type { Platform } from '../../../common/platform/platform.ts';
import type { Reply } from '../../../common/resp/reply.ts';
import { type Kind, serviceName } from './setups.ts';

const writeEveryMs = 100;
/** With this many unanswered writes, a node is drawn as stopped before the first one times out. */
const stalledWrites = 3;
const value = '.'.repeat(250);

interface Servers {
  readonly kind: Kind;
  readonly servers: readonly (Endpoint & { readonly isPrimary: boolean })[];
  /** The servers, followed by the Sentinels. */
  readonly members: readonly Endpoint[];
}

/** The node that receives the writes to a range of slots. */
interface Route {
  readonly lastSlot: number;
  readonly address: string;
}

export function keyOfWrite(number: number): string {
  return `write:${number}`;
}

export class Writer {
  readonly acknowledged: number[] = [];
  failed = 0;
  /** Why the latest write failed, or '' if it succeeded. */
  problem = '';
  /** The latest period from a failed write to the next acknowledged one. */
  outageMs = 0;
  #failedUs: number | undefined;
  readonly #platform: Platform;
  readonly #kind: Kind;
  /** The nodes that the client is configured with. */
  readonly #seeds: readonly string[];
  readonly #links = new Map<string, Link>();
  /** The addresses at which the latest write succeeded. */
  readonly #working = new Set<string>();
  #routes: readonly Route[];
  #seedAt = 0;
  #isAsking = false;
  #sent = 0;

  constructor(platform: Platform, { kind, members, servers }: Servers) {
    this.#platform = platform;
    this.#kind = kind;
    this.#seeds = (kind === 'sentinel' ? members.slice(servers.length) : servers).map(addressOf);
    this.#routes = onlyTo(addressOf(servers.find(({ isPrimary }) => isPrimary) ?? servers[0]));
    if (kind === 'cluster') this.#findPrimary();
    this.#writeLater();
  }

  get targets(): { readonly address: string; readonly isUp: boolean }[] {
    const addresses = new Set(this.#routes.map(({ address }) => address));
    return [...addresses].map((address) => ({
      address,
      isUp:
        (this.failed === 0 || this.#working.has(address)) &&
        (this.#links.get(address)?.pendingCount ?? 0) < stalledWrites,
    }));
  }

  #writeLater(): void {
    this.#platform.clock.after(writeEveryMs, () => {
      const key = latin1Bytes(keyOfWrite(++this.#sent));
      const slot = keySlot(key, 0, key.length);
      const route = this.#routes.find(({ lastSlot }) => slot <= lastSlot) ?? this.#routes[0];
      this.#write(this.#sent, route.address, false);
      this.#writeLater();
    });
  }

  #write(number: number, address: string, isRedirected: boolean): void {
    const { clock } = this.#platform;
    const sentUs = clock.monotonicUs();
    this.#send(address, ['SET', keyOfWrite(number), value], (reply) => {
      const error = reply?.is === 'error' ? reply.text : undefined;
      const [, redirection, next] = /^(MOVED|ASK) \d+ (\S+)$/.exec(error ?? '') ?? [];
      if (redirection !== undefined && !isRedirected) {
        if (redirection === 'ASK') this.#send(next, ['ASKING'], () => {});
        else this.#findPrimary();
        this.#write(number, next, true);
      } else if (reply?.is === 'simple') {
        this.acknowledged.push(number);
        this.problem = '';
        if (this.#failedUs !== undefined) this.outageMs = (sentUs - this.#failedUs) / 1000;
        this.#failedUs = undefined;
        this.#working.add(address);
      } else {
        this.failed++;
        this.#failedUs ??= sentUs;
        this.problem = error ?? 'No reply';
        this.#working.delete(address);
        if (this.#routes.some((route) => route.address === address)) this.#findPrimary();
      }
    });
  }

  /** Asks a Sentinel or a cluster node. Elsewhere, the client can only try the next server. */
  #findPrimary(): void {
    if (this.#isAsking) return;
    this.#seedAt = (this.#seedAt + 1) % this.#seeds.length;
    const seed = this.#seeds[this.#seedAt];
    if (this.#kind === 'replicas' || this.#kind === 'raft') {
      this.#routes = onlyTo(seed);
      return;
    }
    const isCluster = this.#kind === 'cluster';
    const words = isCluster ? 'CLUSTER SLOTS' : `SENTINEL GET-MASTER-ADDR-BY-NAME ${serviceName}`;
    this.#isAsking = true;
    this.#send(seed, words.split(' '), (reply) => {
      this.#isAsking = false;
      if (itemsOf(reply).length === 0) return;
      this.#routes = isCluster ? routesOf(reply) : onlyTo(addressIn(reply));
    });
  }

  #send(address: string, words: readonly string[], replied: Replied): void {
    const [host, port] = address.split(':');
    const to = { host, port: Number(port) };
    const link =
      this.#links.get(address) ??
      new Link({ platform: this.#platform, to, listener: {}, connectMsMax: 500, replyMsMax: 1000 });
    this.#links.set(address, link);
    link.open();
    link.send(words, replied);
  }
}

function onlyTo(address: string): Route[] {
  return [{ lastSlot: Number.POSITIVE_INFINITY, address }];
}

/** Reads the reply to CLUSTER SLOTS, whose ranges are in order. */
function routesOf(reply: Reply | undefined): Route[] {
  return itemsOf(reply).map((range) => {
    const [, last, primary] = itemsOf(range);
    return { lastSlot: Number(textOf(last)), address: addressIn(primary) };
  });
}

function addressIn(reply: Reply | undefined): string {
  return itemsOf(reply).slice(0, 2).map(textOf).join(':');
}

function itemsOf(reply: Reply | undefined): readonly Reply[] {
  return reply?.is === 'array' ? reply.items : [];
}

function textOf(reply: Reply): string {
  if (reply.is === 'bulk') return latin1(reply.bytes, 0, reply.bytes.length);
  return reply.is === 'integer' ? String(reply.value) : '';
}
